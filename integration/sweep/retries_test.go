//go:build unix

package sweep_test

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestDependencyBlocked has services whose rows exist before the input is handled.
func TestDependencyBlocked(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	for _, design := range []string{"sql-updates", "sql-flags", "sql-withdraws"} {
		t.Run(design, func(t *testing.T) {
			t.Parallel()
			flags := []string{"--input", "orders=" + ordersFile(t), "--dependency", "DATABASE_URL=" + newDatabase(t, postgres.Get(t), "retries.sql"), "--forbid", "blocked"}
			stops := pair{design, "retries-bad-record", "garbage", flags, problem{outcome: cell.Blocked, forbiddenBy: "blocked"}, cell.ExactlyOnce}
			stops.check(t)
			t.Run("a dropped record is not exactly once", func(t *testing.T) {
				t.Parallel()
				if c := stops.sweep(t, "drops-next").Cells[0]; c.Outcome != cell.Undecided && c.Outcome != cell.Lost {
					t.Errorf("the cell is %s:\n%s", c.Outcome, c.Report)
				}
			})
			t.Run("a missing commit proves nothing", func(t *testing.T) {
				t.Parallel()
				r := stops.sweep(t, "holds-commit")
				wantCells(t, r, 1, cell.ExactlyOnce)
				wantState(t, r, result.Passed)
			})
		})
	}
}

func TestDependencySigtermInOutage(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	flags := dependencyFlags(t, nil, "payments")
	pair{"payments-patient", "commits-at-shutdown", "sigterm-in-outage", flags, problem{outcome: cell.Lost, mistake: cause.CommitsAtShutdown}, cell.ExactlyOnce}.check(t)
	t.Run("a kill after the grace time is no bug", func(t *testing.T) {
		t.Parallel()
		flags := append(dependencyFlags(t, postgres.Get(t), "sql-patient"), "--only", "sigterm-in-outage", "--strict")
		command := append([]string{"--", "sh", "-c", `trap '' TERM; exec "$@"`, "sh"}, service(t, "sql-patient", "")[1:]...)
		wantCells(t, sweepCommand(t, nil, flags, command), 1, cell.ExactlyOnce)
	})
}

func TestServiceThatReadsOnAfterAbort(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	pair{"txn-aborts", "reads-on", "produce/before/fatal", flagsOf(t, "txn"), problem{outcome: cell.Lost, mistake: cause.CommitsPastFailure}, cell.ExactlyOnce}.check(t)
}

func TestServiceWithRejectedCommit(t *testing.T) {
	t.Parallel()
	wantCells(t, sweepService(t, nil, "txn", "", "--only", "end_txn/before/error", "--strict"), 1, cell.ExactlyOnce)
}

func TestServiceWithMovedInput(t *testing.T) {
	t.Parallel()
	r := sweepService(t, nil, "ledger", "", "--brokers", "3", "--only", "move")
	wantCells(t, r, 2, cell.ExactlyOnce)
	if len(r.Tried) != 2 { // a coordinator, and a leader
		t.Errorf("tried: %q", r.Tried)
	}
}
