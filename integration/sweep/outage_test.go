//go:build unix

package sweep_test

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

func TestDependencyOutage(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	testDependencyOutage(t, postgres.Get(t))
}

func testDependencyOutage(t *testing.T, server sqlServer) {
	t.Run("it gives up", func(t *testing.T) {
		t.Parallel()
		r := sweepCommand(t, nil, append(dependencyFlags(t, server, "sql-patient"), "--only", "outage"), service(t, "sql-patient", "gives-up"))
		wantCellsWith(t, r, 1, problem{outcome: cell.Lost, mistake: cause.CommitsPastFailure, name: "o-02"})
	})
	for _, design := range []string{"sql-patient", "sql-inbox"} { // one waits, and the other exits
		t.Run(design, func(t *testing.T) {
			tier.Need(t, tier.Full)
			t.Parallel()
			wantCells(t, sweepCommand(t, nil, append(dependencyFlags(t, server, design), "--only", "outage"), service(t, design, "")), 1, cell.ExactlyOnce)
		})
	}
	t.Run("a status needs no flag", func(t *testing.T) {
		tier.Need(t, tier.Full)
		t.Parallel()
		flags := append(dependencyFlags(t, nil, "payments"), "--dependency", "DATABASE_URL="+newDatabase(t, server, "api.sql"), "--only", "PAYMENTS_URL/before/outage")
		wantCellsWith(t, sweepCommand(t, nil, flags, service(t, "charges-or-fails", "")), 1, problem{outcome: cell.GivenUp, data: data{"FAILED"}})
	})
	t.Run("a dead letter is not forbidden", func(t *testing.T) {
		skipOnMySQL(t, server)
		tier.Need(t, tier.Full)
		t.Parallel()
		r := sweepCommand(t, nil, append(dependencyFlags(t, nil, "payments"), "--only", "PAYMENTS_URL/before/outage", "--forbid", "moved"), service(t, "reconnect", ""))
		if wantCells(t, r, 1, cell.Moved); !r.Passed() {
			t.Errorf("the sweep fails, with the notes %v", r.Notes)
		}
	})
}

func TestServiceWithUnknownCommit(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	pair{"txn", "repeats-transaction", "end_txn/after/error", flagsOf(t, "txn"), problem{outcome: cell.Duplicated, mistake: cause.RepeatsWork}, cell.ExactlyOnce}.check(t)
	t.Run("a lost response", func(t *testing.T) {
		t.Parallel()
		wantCells(t, sweepService(t, nil, "txn", "", "--only", "end_txn/after/disconnect"), 1, cell.ExactlyOnce)
	})
}

// TestDependencyExpiringMarks wants a long downtime under "not tried", but only for a service that deletes rows by their age.
func TestDependencyExpiringMarks(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	server := postgres.Get(t)
	for design, want := range map[string]bool{"sql-expiry": true, "sql-outbox": false} {
		r := sweepCommand(t, nil, append(dependencyFlags(t, server, design), "--list"), service(t, design, ""))
		if got := hasUntried(r, "inbox") || hasUntried(r, "outbox"); got != want {
			t.Errorf("%s: not tried: %v", design, r.NotTried)
		}
	}
}
