//go:build unix

package sweep_test

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

func TestErrorBeforeFirstRecord(t *testing.T) {
	t.Parallel()
	for flag, want := range map[string]int{"--strict=false": 0, "--strict": 1} {
		code, r, texts := sweepWithReports(t, nil, append([]string{"--only", "init_producer_id/before/disconnect", flag}, service(t, "one-record", "")...)...)
		if wantCells(t, r, 1, cell.ProgramFailed); code != want || r.Broken != want {
			t.Errorf("%s: exit code %d, and %d cells break; want %d for both", flag, code, r.Broken, want)
		}
		out := texts["standard output"]
		if !strings.Contains(out, "kgo.AlwaysRetryEOF()") || strings.Contains(out, string(verdict.NotExactlyOnce)) {
			t.Errorf("%s: want the client's setting, and no verdict:\n%s", flag, out)
		}
	}
}

// TestWaitForResponse has clients that wait for longer than the default limit of a run.
func TestWaitForResponse(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	const first = "produce/after/drop/first"
	for name, c := range map[string]struct {
		timeout, afterwards string
		flags               []string
		want                cell.Outcome
	}{
		"each of many batches":   {"70000", "true", []string{"--only", "produce/after/drop/each"}, cell.ExactlyOnce},
		"a long delay":           {"70000", "true", []string{"--only", "produce/after/delay/each", "--delay", "75s"}, cell.ExactlyOnce},
		"an explicit limit":      {"70000", "true", []string{"--only", first, "--timeout", "20s"}, cell.Hung},
		"a hang after the fault": {"2000", "[ $FENCEPOST_CELL = none ] || tail -f /dev/null", []string{"--only", first}, cell.Hung},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			writer := commandtest.Writer(t, "confluent-kafka", "20", "each", "enable.idempotence=true", "socket.timeout.ms="+c.timeout)
			r := sweepCommand(t, nil, append(c.flags, "--repeat", "1"), append([]string{"--", "sh", "-c", `"$@"; ` + c.afterwards, "sh"}, writer...))
			if len(r.Cells) != 1 || r.Cells[0].Outcome != c.want || hasUntried(r, "--delay") {
				t.Errorf("got %+v, want %q; not tried are %v", r.Cells, c.want, r.NotTried)
			}
		})
	}
}
