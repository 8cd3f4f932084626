//go:build unix

package sweep_test

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestDependencyBlocked has services whose rows exist before the input is handled.
func TestDependencyBlocked(t *testing.T) {
	t.Parallel()
	for _, design := range []string{"sql-updates", "sql-flags", "sql-withdraws"} {
		t.Run(design, func(t *testing.T) {
			if design != "sql-updates" {
				tier.Need(t, tier.Full)
			}
			t.Parallel()
			flags := []string{"--input", "orders=" + ordersFile(t), "--dependency", "DATABASE_URL=" + newDatabase(t, postgres.Get(t), "retries.sql"), "--forbid", "blocked"}
			stops := pair{design, "retries-bad-record", "garbage", flags, "blocks its partition\n  this fails because of --forbid blocked\n  to do: set aside", cell.ExactlyOnce}
			stops.check(t)
			t.Run("a dropped record is not exactly once", func(t *testing.T) {
				t.Parallel()
				if outcome, _, out := stops.sweep(t, "drops-next"); outcome != cell.Undecided && outcome != cell.Lost {
					t.Errorf("the cell is %s:\n%s", outcome, out)
				}
			})
			t.Run("a missing commit proves nothing", func(t *testing.T) {
				t.Parallel()
				if outcome, code, out := stops.sweep(t, "holds-commit"); code != 0 || outcome != cell.ExactlyOnce {
					t.Errorf("exit code %d and %s:\n%s", code, outcome, out)
				}
			})
		})
	}
}

func TestDependencySigtermInOutage(t *testing.T) {
	t.Parallel()
	flags := dependencyFlags(t, nil, "payments")
	pair{"payments-patient", "commits-at-shutdown", "sigterm-in-outage", flags, "when a shutdown ends the retries", cell.ExactlyOnce}.check(t)
	t.Run("a kill after the grace time is no bug", func(t *testing.T) {
		tier.Need(t, tier.Full)
		t.Parallel()
		flags := append(dependencyFlags(t, postgres.Get(t), "sql-patient"), "--only", "sigterm-in-outage", "--strict")
		command := append([]string{"--", "sh", "-c", `trap '' TERM; exec "$@"`, "sh"}, service(t, "sql-patient", "")[1:]...)
		wantCells(t, sweepCommand(t, nil, flags, command), 1, cell.ExactlyOnce)
	})
}

func TestServiceThatReadsOnAfterAbort(t *testing.T) {
	t.Parallel()
	pair{"txn-aborts", "reads-on", "produce/before/fatal", flagsOf(t, "txn"), "seek back to the committed offsets", cell.ExactlyOnce}.check(t)
}

func TestServiceWithRejectedCommit(t *testing.T) {
	t.Parallel()
	wantCells(t, sweepService(t, nil, "txn", "", "--only", "end_txn/before/error", "--strict"), 1, cell.ExactlyOnce)
}

func TestServiceWithMovedInput(t *testing.T) {
	t.Parallel()
	r := sweepService(t, nil, "ledger", "", "--brokers", "3", "--only", "move")
	wantCells(t, r, 2, cell.ExactlyOnce)
	if len(r.Tried) != 2 || r.Tried[0] != "coordinators that move" || r.Tried[1] != "leaders that move" {
		t.Errorf("tried: %q", r.Tried)
	}
}
