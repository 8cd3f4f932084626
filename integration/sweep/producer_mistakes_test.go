//go:build unix

package sweep_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// TestLateCommit has programs whose commit times out although it has worked.
func TestLateCommit(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		bug     string
		flags   []string
		outcome string
		breaks  bool
	}{
		"it retries the commit":          {"", nil, "exactly once", false},
		"it exits":                       {"exits", nil, "program failed", false},
		"it repeats the transaction":     {"repeats", nil, "committed twice", true},
		"it promises only at least once": {"repeats", []string{"--expect", "at-least-once"}, "committed twice", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			args := []string{"sweep", "--quick", "--output", "json", "--only", "end_txn/after/delay"}
			code, p := commandtest.Run(t, slices.Concat(args, c.flags, service(t, "transfer", c.bug))...)
			var result struct{ Cells []sweepCell }
			if err := json.Unmarshal([]byte(p.Stdout.String()), &result); err != nil || len(result.Cells) != 1 {
				t.Fatalf("exit code %d, %d cells and %v; want one cell", code, len(result.Cells), err)
			}
			if got := result.Cells[0]; got.Outcome != c.outcome || got.Breaks != c.breaks || (code != 0) != c.breaks {
				t.Errorf("exit code %d and %+v, want %q and breaks %v", code, got, c.outcome, c.breaks)
			}
		})
	}
}

// TestProducesNothing wants the reason why a program produces nothing, in a sweep and in a single run.
func TestProducesNothing(t *testing.T) {
	t.Parallel()
	const flush, topic = verdict.NoFlush, "--topic"
	for bug, c := range map[string]struct{ want, not string }{"no-flush": {flush, topic}, "no-topic": {topic, flush}} {
		for mode, args := range map[string][]string{"sweep": {"sweep"}, "single run": nil} {
			t.Run(bug+" in a "+mode, func(t *testing.T) {
				t.Parallel()
				code, p := commandtest.Run(t, slices.Concat(args, service(t, "unsent", bug))...)
				if out := p.Stderr.String(); code == 0 || !strings.Contains(out, c.want) || strings.Contains(out, c.not) {
					t.Errorf("exit code %d, want a failure with %q and without %q", code, c.want, c.not)
				}
			})
		}
	}
}

func TestOnlyWithoutCell(t *testing.T) {
	t.Parallel()
	args := []string{"--only", "produce/after/disconnect/first", "--only", "offset_commit"}
	code, r, _ := sweepWithReports(t, nil, append(args, service(t, "transfer", "")...)...)
	if code != 2 || len(r.Cells) > 0 || !strings.Contains(r.Error, "--only offset_commit") {
		t.Errorf("exit code %d after %d cells, with the error %q", code, len(r.Cells), r.Error)
	}
}
