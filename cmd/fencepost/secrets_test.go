package main

import (
	"os"
	"strings"
	"testing"
)

// TestSingleRunHidesSecrets has a program that writes a secret of the shell twice, so that the verdict quotes it.
func TestSingleRunHidesSecrets(t *testing.T) {
	const token = "made-up-7Qx41"
	t.Setenv("PAYMENTS_TOKEN", token)
	t.Setenv("APP_SECRET", "invoices")
	for _, flags := range []string{"--output text", "--output json", "--env A=b"} {
		args := append(strings.Fields(flags), "--identity", "value", "--", os.Args[0], "leaker")
		code, _, report := runCommand(t, args...)
		if code != exitFailed || strings.Contains(report, token) || !strings.Contains(report, "***") || !strings.Contains(report, "invoices") {
			t.Errorf("%s: exit code %d: %s", flags, code, report)
		}
	}
}
