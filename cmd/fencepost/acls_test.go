package main

import (
	"os"
	"regexp"
	"strings"
	"testing"

	configs "github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

const withAuthorizer = "--broker-config=authorizer.class.name=" + configs.StandardAuthorizer

func TestNothingProducedAfterDenial(t *testing.T) {
	for _, command := range []string{"--topic out", "--records out=1", "sweep --confine=false"} {
		got := printedBy(t, append(strings.Fields(command), withAuthorizer, "--", os.Args[0], "careless")...)
		denial := regexp.MustCompile(`.*\bMetadata\b.*\bout\b.*`).FindAllString(got, -1)
		if denial == nil || strings.Contains(got, verdict.NoFlush) {
			t.Fatalf("%s:\n%s", command, got)
		}
		savedtext.Check(t, command, regexp.MustCompile(`127\.0\.0\.1:\d+`).ReplaceAllString(denial[len(denial)-1], "ADDRESS"))
	}
}

func TestSuperusersWithoutAuthorizer(t *testing.T) {
	for command, want := range map[string]int{"": 1, "sweep --confine=false --list": 1, withAuthorizer: 0} {
		got := printedBy(t, append(strings.Fields(command), "--broker-config=super.users=User:ANONYMOUS", "--", os.Args[0], "producer")...)
		if n := strings.Count(got, "ACLs are off"); n != want {
			t.Errorf("%q: %d warnings, want %d:\n%s", command, n, want, got)
		}
	}
}
