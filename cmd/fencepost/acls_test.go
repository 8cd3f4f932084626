package main

import (
	"os"
	"strings"
	"testing"

	configs "github.com/fencepostmq/fencepost/internal/broker/config"
)

const withAuthorizer = "--broker-config=authorizer.class.name=" + configs.StandardAuthorizer

func TestNothingProducedAfterDenial(t *testing.T) {
	for _, command := range []string{"--topic out", "--records out=1", "sweep --confine=false"} {
		got := printedBy(t, append(strings.Fields(command), withAuthorizer, "--", os.Args[0], "careless")...)
		if !strings.Contains(got, `the ACLs have denied Metadata for the topic "out"`) || strings.Contains(got, "flush") {
			t.Errorf("%s:\n%s", command, got)
		}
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
