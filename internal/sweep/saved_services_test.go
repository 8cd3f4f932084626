package sweep_test

import (
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// This file has saved sweeps of services without a database. The outcomes are those that integration/sweep wants of the same programs.

// list shortens the tables of saved sweeps.
type list = []string

var (
	atLeastOnce  = []kafkatest.Option{kafkatest.Expect("at-least-once")}
	threeBrokers = []kafkatest.Option{kafkatest.Brokers(3)}
	badRecords   = map[string]cell.Outcome{"tombstone": cell.Blocked, "garbage": cell.Blocked}
)

func topic(name string, partitions int) []kafkatest.Option {
	return []kafkatest.Option{kafkatest.Topic(name, partitions)}
}

func disturbs(p *spec.Program) { p.Disturb = "touch {dir}/down; sleep 2; rm {dir}/down" }

func waits(d time.Duration) func(*spec.Program) { return func(p *spec.Program) { p.Wait = d } }

func paysAtStub(p *spec.Program) {
	p.Dependencies, p.Calls = append(p.Dependencies, "PAYMENTS_URL=stub"), list{"POST /charges"}
}

func getsRejection(p *spec.Program) {
	paysAtStub(p)
	p.Responses = list{"PAYMENTS_URL=testdata/rejected.json"}
}

func invoicesMayRepeat(p *spec.Program) { p.Promises = list{"invoices=at-least-once"} }

func TestSavedLosses(t *testing.T) {
	t.Parallel()
	checkSweeps(t, each(cell.Lost, []recordedSweep{
		{design: "ledger", bug: "filters-and-commits-first", effects: true, only: list{"offset_commit/after/kill/first"}, bugs: mistakes{cause.CommitsEarly}, mentions: list{"o-03"}},
		{design: "ledger", bug: "skips-failures", effects: true, with: disturbs, only: list{"input/before/disturb/first"}, bugs: mistakes{cause.CommitsPastFailure}},
		{design: "token", bug: "skips-without-token", effects: true, with: disturbs, only: list{"start/before/disturb/first"}, bugs: mistakes{cause.CommitsPastFailure}, mentions: list{"o-01"}},
		{design: "relay", bug: "forgets-audit", only: list{"produce/before/fatal/first-in-audit"}, bugs: mistakes{cause.CommitsPastFailure}, mentions: list{"o-01"}},
		{design: "relay", bug: "does-not-wait", only: list{"produce/before/kill/first"}, bugs: mistakes{cause.CommitsEarly}, mentions: list{"o-01"}},
		{design: "position", bug: "ignores-errors", effects: true, with: waits(time.Second), only: list{"produce/before/fatal/first"}, bugs: mistakes{cause.CommitsPastFailure}, mentions: list{"o-01"}},
		{design: "queue", bug: "pool", effects: true, only: list{"share_acknowledge/after/kill/first"}, bugs: mistakes{cause.CommitsEarly}, mentions: list{"o-01"}},
		{design: "queue", bug: "rejects-retries", effects: true, only: list{"share_acknowledge/before/kill/first"}, bugs: mistakes{cause.RejectsRecord}},
		{design: "txn", bug: "no-rewind", only: list{"produce/before/fatal/first"}, bugs: mistakes{cause.CommitsPastFailure}, mentions: list{"o-01"}},
		{design: "txn-renews", bug: "reads-on", only: list{"transaction-timeout"}, bugs: mistakes{cause.IgnoresFencing}, mentions: list{"o-01", "FAILED"}},
		{design: "cooperative", bug: "forgets-late", input: "orders-12.jsonl", effects: true, broker: topic("orders", 2), only: list{"fetch/after/handover/first"}, bugs: mistakes{cause.CommitsEarly}},
		{design: "batch", bug: "skips-the-rest", as: "batch-skips-at-tombstone", effects: true, only: list{"tombstone"}, bugs: mistakes{cause.DropsBatch}, mentions: list{"o-02"}},
		{design: "batches", bug: "only-when-full", effects: true, only: list{"alone"}, bugs: mistakes{cause.ForgetsState}, mentions: list{"o-01"}},
		{design: "dead-letters", bug: "only-counts", effects: true, only: list{"dead-letter"}, bugs: mistakes{cause.DropsDeadLetter}, mentions: list{"orders.DLT"}},
		{design: "reminder", bug: "timers-in-memory", effects: true, with: waits(5 * time.Second), only: list{"offset_commit/after/kill/first"}, bugs: mistakes{cause.CommitsEarly}, mentions: list{"o-01"}},
		{design: "no-acks", broker: topic("invoices", 1), only: list{"produce/before/fatal/first"}, bugs: mistakes{cause.WeakAcks}, mentions: list{"acks=all"}},
		{
			design: "rewrites", with: func(p *spec.Program) { p.Effects, p.Setup = "cat {dir}/ledger", "touch {dir}/ledger" }, only: list{"fetch/after/pause"},
			bugs: mistakes{cause.Overwrites},
		},
		{design: "payments", bug: "swallows-503", with: paysAtStub, only: list{"PAYMENTS_URL/before/503/1"}, bugs: mistakes{cause.CommitsPastFailure}, mentions: list{"o-02", "503"}},
		{design: "payments", bug: "ignores-body", with: getsRejection, only: list{"response"}, bugs: mistakes{cause.CommitsPastFailure}},
		{
			design: "outbox", bug: "marks-first", processes: list{"relay=outbox marks-first", "billing=ledger"}, with: invoicesMayRepeat, only: list{"produce/before/kill"},
			bugs: mistakes{""}, mentions: list{"o-01"},
		},
	}))
}

func TestSavedDuplicates(t *testing.T) {
	t.Parallel()
	checkSweeps(t, each(cell.Duplicated, []recordedSweep{
		{design: "relay", only: list{"produce/after/kill/first", "produce/before/pause/first"}, bugs: mistakes{cause.RepeatsWork}, mentions: list{"FAILED", "--expect at-least-once"}, cellsMean: "the paused instance needs the group's generation in the transaction"},
		{design: "relay", as: "relay-at-least-once", broker: atLeastOnce, only: list{"produce/after/kill/first"}, mentions: list{"PASSED"}},
		{design: "relay", bug: "resends", only: list{"produce/before/outage/first"}, bugs: mistakes{cause.Resends}, mentions: list{"o-01"}},
		{design: "relay", bug: "acks-1", broker: topic("invoices", 1), only: list{"produce/after/disconnect/first"}, bugs: mistakes{cause.Resends}, mentions: list{"kgo.DisableIdempotentWrite", "kgo.RequiredAcks"}},
		{design: "guarded", bug: "no-idempotence", broker: threeBrokers, only: list{"produce/after/crash/first"}, bugs: mistakes{cause.Resends}, mentions: list{"o-01", "kgo.DisableIdempotentWrite"}},
		{design: "txn", bug: "output-outside", only: list{"txn_offset_commit/before/kill/first", "end_txn/before/kill/first"}, bugs: mistakes{cause.RepeatsWork}, mentions: list{"o-01"}},
		{design: "txn", bug: "offsets-outside", only: list{"end_txn/after/kill/first"}, bugs: mistakes{cause.RepeatsWork}, mentions: list{"o-01"}},
		{design: "txn", bug: "repeats-transaction", only: list{"end_txn/after/error"}, bugs: mistakes{cause.RepeatsWork}},
		{design: "buffer", bug: "keeps-revoked", input: "orders-12.jsonl", effects: true, only: list{"fetch/after/rebalance/first"}, bugs: mistakes{cause.RepeatsWork}, mentions: list{"o-01"}},
		{design: "buffer", bug: "no-shutdown-hook", input: "orders-12.jsonl", effects: true, only: list{"fetch/after/sigterm/first"}, bugs: mistakes{cause.RepeatsWork}, mentions: list{"o-01"}},
		{design: "inbox", bug: "checks-first", effects: true, only: list{"fetch/after/pause/first"}, bugs: mistakes{cause.RepeatsWork}, mentions: list{"o-01"}},
		{design: "bulk", bug: "repeats-all", broker: topic("invoices", 2), only: list{"one-partition"}, bugs: mistakes{cause.Resends}},
		{design: "drains", bug: "discards-offsets", input: "orders-12.jsonl", effects: true, broker: topic("orders", 2), only: list{"join"}, bugs: mistakes{cause.RepeatsWork}},
		{design: "payments", bug: "new-key", with: paysAtStub, only: list{"PAYMENTS_URL/after/cut/1"}, bugs: mistakes{cause.RetriesWork}, mentions: list{"o-02", "POST /charges"}},
	}))
}

func TestSavedOtherOutcomes(t *testing.T) {
	t.Parallel()
	fatal := list{"fatal"}
	checkSweeps(t, []recordedSweep{
		{design: "ledger", bug: "reads-aborted", effects: true, only: list{"input/before/aborted/first"}, outcome: cell.Unexpected, bugs: mistakes{cause.ReadsAborted}, mentions: list{"read_committed"}},
		{design: "relay", bug: "stalls", only: fatal, outcome: cell.Stalled, mentions: list{"UNDECIDED"}},
		{design: "tracker", bug: "counts-offsets", effects: true, only: list{"gaps"}, outcome: cell.Stalled, bugs: mistakes{""}, mentions: list{"FAILED"}},
		{design: "forward", bug: "retries-without-amount", only: fatal, outcome: cell.WrongValue, bugs: mistakes{cause.GoesOnWrongly}, mentions: list{"--ignore invoices.value.cents"}},
		{design: "forward", bug: "gives-up", only: fatal, outcome: cell.Undecided, mentions: list{"--given-up results"}},
		{
			design: "forward", bug: "retries-later", as: "forward-overwrites", last: "invoices=cents", with: func(p *spec.Program) { p.InputKey = "customer" }, only: list{"produce/before/fatal/first"},
			outcome: cell.WrongValue, bugs: mistakes{cause.RetriesLate},
		},
		{design: "workers", bug: "any-worker", input: "orders-12.jsonl", ordered: true, only: list{"order"}, outcome: cell.Reordered, bugs: mistakes{cause.SharesKey}},
		{design: "reconnect", bug: "stays-broken", with: paysAtStub, only: list{"PAYMENTS_URL/before/cut/1"}, outcome: cell.Undecided},
		{design: "guarded", only: fatal, outcome: cell.Moved, mentions: list{"PASSED"}},
	})
}

func TestSavedRightServices(t *testing.T) {
	t.Parallel()
	checkSweeps(t, each(cell.ExactlyOnce, []recordedSweep{
		{design: "ledger", effects: true, only: list{"offset_commit/*/kill/first", "aborted", "tombstone", "garbage", "backlog", "sigterm"}, others: badRecords},
		{design: "position", effects: true, only: list{"kill", "garbage"}, others: badRecords},
		{design: "queue", effects: true, only: list{"share_acknowledge/*/kill/first", "garbage"}, others: badRecords},
		{design: "totals", last: "totals", only: list{"produce/*/kill/first"}},
		{design: "batch", effects: true, only: list{"tombstone", "garbage"}},
		{design: "dead-letters", effects: true, only: list{"dead-letter"}},
		{design: "workers", ordered: true, only: list{"order"}},
		{design: "txn", bug: "new-transactional-id", only: list{"produce/after/kill/first"}},
		{design: "payments", with: getsRejection, only: list{"PAYMENTS_URL/after/cut/1", "response"}},
		{design: "outbox", processes: list{"relay=outbox", "billing=ledger"}, with: invoicesMayRepeat, only: list{"fatal", "billing:offset_commit/before/kill"}},
	}))
}

// each gives some sweeps one outcome.
func each(outcome cell.Outcome, sweeps []recordedSweep) []recordedSweep {
	for i := range sweeps {
		sweeps[i].outcome = outcome
	}
	return sweeps
}
