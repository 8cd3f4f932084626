//go:build unix

// These tests give real errors to the handlers for failures that the manual advises. Those of Spring need drivers/install.
package handlers_test

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

const (
	python = "../../.cache/orm/bin/python"
	spring = "../../examples/billing/spring"
)

func TestMain(m *testing.M) { os.Exit(commandtest.Main(m, runtime.GOMAXPROCS(0))) }

// java compiles the Spring example and the probe with the libraries of ../drivers. It returns the command for a class, without that name.
func java(t *testing.T) []string {
	tier.Need(t, tier.Weekly)
	const jars = "../../.cache/drivers/spring/jars/*"
	dependOn(t, spring+"/src")
	sources, err := filepath.Glob(spring + "/src/main/java/billing/*.java")
	if err != nil {
		t.Fatal(err)
	}
	classes := t.TempDir()
	javac := commandtest.Start(t, nil, "", "javac", append([]string{"-proc:none", "-cp", jars, "-d", classes, "Probe.java"}, sources...)...)
	if javac.Wait(t) != 0 {
		t.Fatalf("javac has failed; has integration/drivers/install run?\n%s", javac.Stderr.String())
	}
	return []string{"java", "-XX:TieredStopAtLevel=1", "-cp", jars + ":" + classes + ":" + spring + "/src/main/resources"}
}

func dependOn(t *testing.T, paths ...string) {
	if err := fixture.DependOn(paths...); err != nil {
		t.Fatal(err)
	}
}
