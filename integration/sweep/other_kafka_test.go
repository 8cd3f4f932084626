//go:build linux

package sweep_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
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
		process string // "" if it has no name
	}{
		{"a service", slices.Concat([]string{"--list"}, ledger, service(t, "mirror", "")), 0, ""},
		{"only after a fault", slices.Concat([]string{"--only", "garbage"}, ledger, service(t, "mirror", "only-bad")), 0, ""},
		{"an application", api, 1, "api"},
		{"no other effect", slices.Concat([]string{"--input", "orders=" + ordersFile(t)}, service(t, "mirror", "")), 2, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			_, other := commandtest.Serve(t)
			code, r, texts := sweepWithReports(t, nil, append([]string{"--env", "OTHER_KAFKA=" + other, "--may-connect", other}, c.args...)...)
			if code != c.code {
				t.Errorf("exit code %d, want %d", code, c.code)
			}
			want := data{other, "{brokers}"}
			if c.process != "" {
				want = append(want, c.process)
			}
			if c.code == 2 {
				if !want.in(r.Error) {
					t.Errorf("the error does not have %q", want)
				}
				return
			}
			if wantNote(t, r, note.Bypass, want...); !want.in(texts["standard output"]) {
				t.Errorf("the short report does not have the note with %q", want)
			}
			if hasUntried(r, other) {
				t.Error("the report advises --dependency for a broker")
			}
		})
	}
}
