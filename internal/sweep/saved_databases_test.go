package sweep_test

import (
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
)

// This file has saved sweeps of services with a database. The outcomes are those that integration/sweep wants of the same programs.

const (
	billing = "schema.sql"
	loader  = "schema.sql loader.sql"
	model   = "read_model.sql"
)

// fullBatches never writes the last of its nine records.
var fullBatches = recordedSweep{
	design: "full-batches", input: "prices.jsonl", schema: model, only: list{"offset_commit/before/kill/first"}, outcome: cell.ExactlyOnce,
}

func TestSavedDatabaseLosses(t *testing.T) {
	t.Parallel()
	checkSweeps(t, each(cell.Lost, []recordedSweep{
		{design: "sql-inbox", bug: "swallows-errors", schema: billing, only: list{"DATABASE_URL/before/cut/2"}, bugs: mistakes{cause.CommitsPastFailure}, mentions: list{"o-02"}},
		{design: "sql-outbox", bug: "no-outbox", schema: billing, with: invoicesMayRepeat, only: list{"DATABASE_URL/after/cut/5"}, bugs: mistakes{cause.MarksBeforeWork}, mentions: list{"o-02", "invoices"}},
		{design: "sql-patient", bug: "gives-up", schema: billing, only: list{"outage"}, bugs: mistakes{cause.CommitsPastFailure}, mentions: list{"o-02"}},
		{design: "sql-repeats", bug: "drops-rejected", schema: billing, only: list{"deadlock"}, bugs: mistakes{cause.CommitsPastFailure}},
		{design: "recreates", schema: billing, only: list{"offset_commit/after/kill"}, bugs: mistakes{cause.WipesTables}, mentions: list{"DROP TABLE IF EXISTS parcels"}},
		{design: "loader", bug: "skips-after-restart", schema: loader, only: list{"tombstone"}, bugs: mistakes{cause.CommitsEarly}, mentions: list{"o-01"}},
		{design: "sql-expiry", bug: "deletes-the-ledger", schema: loader, only: list{"offset_commit/after/kill"}, bugs: mistakes{cause.WipesTables}, mentions: list{"DELETE FROM ledger"}},
		{design: "read-model", bug: "continues", input: "amounts.jsonl", schema: model, only: list{"DATABASE_URL/before/cut"}, bugs: mistakes{cause.CommitsPastFailure}},
		{design: "read-model", bug: "commits-first", input: "amounts.jsonl", schema: model, only: list{"offset_commit/after/kill/first@orders-2"}, bugs: mistakes{cause.CommitsEarly}},
		{
			design: "sql-retries", bug: "side-by-side", input: "orders-12.jsonl", schema: billing, broker: topic("later", 1), only: list{"DATABASE_URL/before/cut/3", "DATABASE_URL/before/retry-*"},
			others: map[string]cell.Outcome{"cut": cell.ExactlyOnce}, bugs: mistakes{cause.CommitsRetryEarly}, mentions: list{"o-02"},
		},
	}))
}

func TestSavedDatabases(t *testing.T) {
	t.Parallel()
	checkSweeps(t, []recordedSweep{
		{design: "sql-inbox", bug: "two-transactions", schema: billing, only: list{"DATABASE_URL/after/cut/2"}, outcome: cell.Duplicated, bugs: mistakes{cause.RepeatsWork}, mentions: list{"o-02", "INSERT INTO ledger"}},
		{design: "sql-inbox", bug: "checks-first", schema: billing, only: list{"DATABASE_URL/before/pause/2"}, outcome: cell.Duplicated, bugs: mistakes{cause.RepeatsWork}, mentions: list{"o-02", "ledger"}},
		{design: "sql-balance", bug: "retries-commit", schema: billing, only: list{"DATABASE_URL/after/cut/5"}, outcome: cell.WrongValue, bugs: mistakes{cause.RetriesWork}, mentions: list{"o-02"}},
		{design: "sql-balance", bug: "no-inbox", schema: billing, only: list{"DATABASE_URL/after/kill/1"}, outcome: cell.WrongValue, bugs: mistakes{cause.RepeatsWork}, mentions: list{"FAILED", "accounts.balance", "o-02"}},
		{design: "sql-balance", bug: "charges-a-fee", schema: billing, only: list{"DATABASE_URL/after/cut/4"}, outcome: cell.WrongValue, bugs: mistakes{cause.RepeatsWork}},
		{design: "sql-transfer", bug: "two-statements", schema: billing, only: list{"DATABASE_URL/before/cut/6"}, outcome: cell.WrongValue, bugs: mistakes{cause.MarksBeforeWork}},
		{design: "sql-latest", bug: "overwrites", schema: billing, only: list{"DATABASE_URL/before/pause/1"}, outcome: cell.Lost, bugs: mistakes{cause.Overwrites}, cellsMean: "cents of cem is 2 and not 5, because a paused instance wrote late"},
		{design: "loader", schema: loader, only: list{"tombstone"}, outcome: cell.Blocked},
		{design: "loader", bug: "lists-its-loads", input: "orders-12.jsonl", schema: loader, only: list{"fetch/after/sigterm"}, outcome: cell.Undecided, mentions: list{"--ignore loads"}},
		{design: "charges-or-fails", schema: "api.sql", with: paysAtStub, only: list{"PAYMENTS_URL/before/outage"}, outcome: cell.GivenUp, mentions: list{"FAILED"}},
		{design: "sql-balance", schema: billing, only: list{"DATABASE_URL/after/cut/4"}, outcome: cell.ExactlyOnce},
		{design: "sql-outbox", schema: billing, with: invoicesMayRepeat, only: list{"produce/before/kill", "fatal"}, outcome: cell.ExactlyOnce},
		fullBatches,
		{design: "read-model", input: "amounts.jsonl", schema: model, only: list{"DATABASE_URL/before/cut", "late-retry"}, outcome: cell.ExactlyOnce},
		{
			design: "sql-events", bug: "no-inbox", input: "events.jsonl", schema: billing, only: list{"DATABASE_URL/after/kill/1@orders-5"}, outcome: cell.Duplicated,
			bugs: mistakes{cause.RepeatsWork}, mentions: list{"type=refunded"},
		},
	})
}

// An array with times, or in batches of any size, differs in each run. So only its elements show a repeat.
func TestRepeatInArray(t *testing.T) {
	t.Parallel()
	checkSweeps(t, each(cell.Duplicated, []recordedSweep{
		{design: "histories", schema: "arrays.sql", only: list{"offset_commit/before/kill/first"}, bugs: mistakes{cause.RepeatsWork}, mentions: list{"FAILED", "histories"}},
		{design: "digests", only: list{"offset_commit/before/kill/first"}, bugs: mistakes{cause.RepeatsWork}, mentions: list{"FAILED", "invoices"}},
	}))
}

// The events of an order share its id and its amount, so only the snapshots show which of them is lost.
func TestLossAmongEventsOfOneOrder(t *testing.T) {
	t.Parallel()
	checkSweeps(t, []recordedSweep{{
		design: "sql-events", bug: "swallows-errors", input: "events.jsonl", schema: billing, only: list{"DATABASE_URL/before/cut/2@orders-3"}, outcome: cell.Lost,
		bugs: mistakes{cause.CommitsPastFailure}, mentions: list{"type=amended"},
	}})
}

// The service also uses its retry topic without faults. After a failed call, one more order takes that way, and is booked once.
func TestExtraRecordInRetryTopic(t *testing.T) {
	t.Parallel()
	checkSweeps(t, []recordedSweep{{
		design: "sql-defers", schema: billing, broker: topic("later", 1), only: list{"DATABASE_URL/before/cut/3"}, outcome: cell.ExactlyOnce,
		mentions: list{"PASSED"},
	}})
}

// The first two runs always fill the service's batches. Only a record that comes alone shows the timer of two seconds.
func TestDelayOfPartialBatch(t *testing.T) {
	t.Parallel()
	saved := recordedSweep{design: "batched-model", schema: model, only: list{"DATABASE_URL/before/cut"}, outcome: cell.ExactlyOnce}
	checkSweeps(t, []recordedSweep{saved})
	t.Cleanup(func() { // after the sweep, which -record saves
		program, runs := saved.load(t)
		b, err := sweep.Calibrate(program, withoutFaults(runs))
		if err != nil {
			t.Fatal(err)
		}
		if first := max(runs[0].Survey.Pace.Silence, runs[1].Survey.Pace.Silence); first > time.Second || b.Pace.Silence < 1500*time.Millisecond {
			t.Errorf("the first runs were silent for %v, and cells expect %v; want them to wait for the timer", first, b.Pace.Silence)
		}
	})
}
