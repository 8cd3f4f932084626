//go:build unix

package stage

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/google/go-cmp/cmp"
)

func TestTemplateStaysExecutable(t *testing.T) {
	for mode, runs := range map[os.FileMode]bool{0o700: true, 0o555: true, 0o644: false} {
		path := filepath.Join(t.TempDir(), "start.sh")
		if err := os.WriteFile(path, []byte("#!/bin/sh\r\nprintf {run}\r\n"), mode); err != nil {
			t.Fatal(err)
		}
		all, err := spec.ReadTemplates([]string{path})
		if err != nil {
			t.Fatal(err)
		}
		v := &Variables{config: &Config{Managed: true, Name: "r1"}, dir: t.TempDir()}
		if err := v.writeTemplate(all[0], 1); err != nil {
			t.Fatal(err)
		}
		if out, err := exec.Command(filepath.Join(v.dir, "start.sh")).Output(); (string(out) == "r1") != runs {
			t.Errorf("mode %o: the script prints %q, error %v", mode, out, err)
		}
	}
}

func TestNearMisses(t *testing.T) {
	c := &Config{
		Managed: true, Servers: []*dependency.Server{dependency.Local("DB", nil)},
		Members: []spec.Member{{Args: []string{"billing", "{broker}", "{brokers}", "{DB}", "{DB.port}", "{DB.password}"}}}, Env: []string{"USER={DB.user}"},
		Templates: []spec.Template{{Text: "{DB.hots} {DB.hots} {registry} ${broker} ${DB.hots} /{post}/{id}/{db} {dir} {port:web} {other.host}"}},
	}
	all := c.nearMisses(false)
	if len(all) != 4 {
		t.Fatalf("got %q, want one warning each for {DB.user}, {broker}, {DB.hots} and {registry}", all)
	}
	savedtext.Check(t, "means: none is replaced, and each names the right placeholder or the missing flag", strings.Join(all, "\n"))
	if diff := cmp.Diff(all[:3], c.nearMisses(true)); diff != "" {
		t.Errorf("with a registry (-want +got):\n%s", diff)
	}
}
