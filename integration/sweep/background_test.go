//go:build unix

package sweep_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestApplicationWithBackground has an API that also takes orders of its own, with the same statements and the same topic.
func TestApplicationWithBackground(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	testApplicationWithBackground(t, postgres.Get(t))
}

func testApplicationWithBackground(t *testing.T, server sqlServer) {
	a := application{"api-timer", "orders.http"}
	t.Run("right", func(t *testing.T) {
		t.Parallel()
		r := sweepCommand(t, nil, []string{"--only", "kill", "--only", "cut"}, a.args(t, server, ""))
		wantNote(t, r, note.Background, "orders")
		if wantNote(t, r, note.Background, "outbox"); hasNote(r, note.Background, "orders", "outbox") {
			t.Errorf("the outbox is judged as the orders are: %v", r.Notes)
		}
		isAtCommit := func(c result.CellResult) bool {
			return strings.EqualFold(c.Call, "commit") && c.Outcome == cell.ExactlyOnce
		}
		if !r.Passed() || r.Undecided > 0 || !slices.ContainsFunc(r.Cells, isAtCommit) {
			t.Errorf("want a pass, with a cell at the commit of a request: %+v", r.Cells)
		}
	})
	t.Run("commits-first", func(t *testing.T) {
		t.Parallel()
		r := sweepCommand(t, nil, []string{"--only", "DATABASE_URL/after/kill"}, a.args(t, server, "commits-first"))
		wantFinding(t, r, problem{outcome: cell.HalfDone, sink: "orders"})
	})
}

// TestServiceWithBackground has a service without a dependency, so only the time limit shows that it is never quiet.
func TestServiceWithBackground(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	flags := []string{"--only", "kill", "--timeout", "20s"}
	t.Run("right", func(t *testing.T) {
		t.Parallel()
		r := sweepService(t, nil, "relay-timer", "", append(flags, "--expect", "at-least-once")...)
		wantNote(t, r, note.Background, "invoices")
		if !r.Passed() || r.Undecided > 0 {
			t.Errorf("want a pass: %+v", r.Cells)
		}
	})
	t.Run("a timer that leaves it quiet", func(t *testing.T) {
		t.Parallel()
		wantNote(t, sweepService(t, []string{"EVERY=3s"}, "relay-timer", "", "--list"), note.Background, "invoices")
	})
	t.Run("it repeats", func(t *testing.T) {
		t.Parallel()
		wantFinding(t, sweepService(t, nil, "relay-timer", "", flags...), problem{outcome: cell.Duplicated, mistake: cause.RepeatsWork, sink: "invoices"})
	})
}
