//go:build linux

package sweep_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
)

// TestOtherKafka has programs with a producer whose address is its own.
func TestOtherKafka(t *testing.T) {
	t.Parallel()
	ledger := flagsOf(t, "ledger")
	api := []string{"--list", "--forbid", "bypass", "--requests", "../testdata/orders.http", "--env", "PORT={port:web}", "--process", "api=" + strings.Join(service(t, "api-mirror", "")[1:], " ")}
	for _, c := range []struct {
		name    string
		args    []string
		code    int
		process string
	}{
		{"a service", slices.Concat([]string{"--list"}, ledger, service(t, "mirror", "")), 0, "the program"},
		{"only after a fault", slices.Concat([]string{"--only", "garbage"}, ledger, service(t, "mirror", "only-bad")), 0, "the program"},
		{"an application", api, 1, "api"},
		{"no other effect", slices.Concat([]string{"--input", "orders=" + ordersFile(t)}, service(t, "mirror", "")), 2, "the program"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			_, other := commandtest.Serve(t)
			code, p := commandtest.Run(t, slices.Concat([]string{"sweep", "--env", "OTHER_KAFKA=" + other, "--may-connect", other}, c.args)...)
			if code != c.code {
				t.Errorf("exit code %d, want %d", code, c.code)
			}
			want, report := c.process+" connects to another Kafka at "+other+". The records there are not judged", p.Stdout.String()
			if c.code == 2 {
				if !strings.Contains(p.Stderr.String(), want) {
					t.Errorf("the error does not have %q", want)
				}
				return
			}
			aboveResult := regexp.MustCompile(`  (WARNING|forbidden) +` + regexp.QuoteMeta(want) + `.* --forbid bypass\)\n\n(PASSED|FAILED|.* runs without faults)`)
			if !aboveResult.MatchString(report) {
				t.Errorf("the report does not have the note %q above its result", want)
			}
			if strings.Contains(report, other+", to which it connects") {
				t.Error("the report advises --dependency for a broker")
			}
		})
	}
}
