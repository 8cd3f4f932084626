package sweep_test

import (
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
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
		{design: "ledger", bug: "filters-and-commits-first", effects: true, only: list{"offset_commit/after/kill/first"}, says: list{"o-03", "only after the effect is stored"}},
		{design: "ledger", bug: "skips-failures", effects: true, with: disturbs, only: list{"input/before/disturb/first"}, says: list{"do not commit past a record"}},
		{design: "token", bug: "skips-without-token", effects: true, with: disturbs, only: list{"start/before/disturb/first"}, says: list{"o-01", "do not commit past a record"}},
		{design: "relay", bug: "forgets-audit", only: list{"produce/before/fatal/first-in-audit"}, says: list{"o-01", "do not commit past a failure"}},
		{design: "relay", bug: "does-not-wait", only: list{"produce/before/kill/first"}, says: list{"o-01", "only after the output is acknowledged"}},
		{design: "position", bug: "ignores-errors", effects: true, with: waits(time.Second), only: list{"produce/before/fatal/first"}, says: list{"o-01", "wait for the result of each send"}},
		{design: "queue", bug: "pool", effects: true, only: list{"share_acknowledge/after/kill/first"}, says: list{"o-01", "only after its work is done"}},
		{design: "queue", bug: "rejects-retries", effects: true, only: list{"share_acknowledge/before/kill/first"}, says: list{"reject only"}},
		{design: "txn", bug: "no-rewind", only: list{"produce/before/fatal/first"}, says: list{"o-01", "seek back"}},
		{design: "txn-renews", bug: "reads-on", only: list{"transaction-timeout"}, says: list{"o-01", "without being read again", "Produce to invoices, not committed", "FAILED"}},
		{design: "cooperative", bug: "forgets-late", input: "orders-12.jsonl", effects: true, broker: topic("orders", 2), only: list{"fetch/after/handover/first"}, says: list{"partitions that are revoked now"}},
		{design: "batch", bug: "skips-the-rest", as: "batch-skips-at-tombstone", effects: true, only: list{"tombstone"}, says: list{"o-02", "go on with the rest of the batch"}},
		{design: "batches", bug: "only-when-full", effects: true, only: list{"alone"}, says: list{`"o-01" (line 1)`}},
		{design: "dead-letters", bug: "only-counts", effects: true, only: list{"dead-letter"}, says: list{`not in "orders.DLT", and committed`}},
		{design: "reminder", bug: "timers-in-memory", effects: true, with: waits(5 * time.Second), only: list{"offset_commit/after/kill/first"}, says: list{"o-01", "only after the output is acknowledged"}},
		{design: "no-acks", broker: topic("invoices", 1), only: list{"produce/before/fatal/first"}, says: list{"the producer has acks=0", "set acks=all"}},
		{
			design: "rewrites", with: func(p *spec.Program) { p.Effects, p.Setup = "cat {dir}/ledger", "touch {dir}/ledger" }, only: list{"fetch/after/pause"},
			says: list{"was right until the paused instance went on", "let the store reject its writes"},
		},
		{design: "payments", bug: "swallows-503", with: paysAtStub, only: list{"PAYMENTS_URL/before/503/1"}, says: list{"o-02", "503"}},
		{design: "payments", bug: "ignores-body", with: getsRejection, only: list{"response"}, says: list{"committed although the response had rejected it"}},
		{
			design: "outbox", bug: "marks-first", processes: list{"relay=outbox marks-first", "billing=ledger"}, with: invoicesMayRepeat, only: list{"produce/before/kill"},
			says: list{"o-01", "relay was killed before a Produce"},
		},
	}))
}

func TestSavedDuplicates(t *testing.T) {
	t.Parallel()
	checkSweeps(t, each(cell.Duplicated, []recordedSweep{
		{design: "relay", only: list{"produce/after/kill/first", "produce/before/pause/first"}, says: list{"FAILED", "--expect at-least-once", "the group's generation in the transaction"}},
		{design: "relay", as: "relay-at-least-once", broker: atLeastOnce, only: list{"produce/after/kill/first"}, says: list{"PASSED"}},
		{design: "relay", bug: "resends", only: list{"produce/before/outage/first"}, says: list{"o-01", "leave retries to the producer"}},
		{design: "relay", bug: "acks-1", broker: topic("invoices", 1), only: list{"produce/after/disconnect/first"}, says: list{"remove kgo.DisableIdempotentWrite and kgo.RequiredAcks"}},
		{design: "guarded", bug: "no-idempotence", broker: threeBrokers, only: list{"produce/after/crash/first"}, says: list{"o-01", "remove kgo.DisableIdempotentWrite"}},
		{design: "txn", bug: "output-outside", only: list{"txn_offset_commit/before/kill/first", "end_txn/before/kill/first"}, says: list{"o-01", "in the transaction"}},
		{design: "txn", bug: "offsets-outside", only: list{"end_txn/after/kill/first"}, says: list{"o-01", "in the transaction"}},
		{design: "txn", bug: "repeats-transaction", only: list{"end_txn/after/error"}, says: list{"a commit that fails may have worked"}},
		{design: "buffer", bug: "keeps-revoked", input: "orders-12.jsonl", effects: true, only: list{"fetch/after/rebalance/first"}, says: list{"o-01", "when partitions are revoked"}},
		{design: "buffer", bug: "no-shutdown-hook", input: "orders-12.jsonl", effects: true, only: list{"fetch/after/sigterm/first"}, says: list{"o-01", "on SIGTERM"}},
		{design: "inbox", bug: "checks-first", effects: true, only: list{"fetch/after/pause/first"}, says: list{"o-01", "a unique constraint"}},
		{design: "bulk", bug: "repeats-all", broker: topic("invoices", 2), only: list{"one-partition"}, says: list{"send only the failed records again"}},
		{design: "drains", bug: "discards-offsets", input: "orders-12.jsonl", effects: true, broker: topic("orders", 2), only: list{"join"}, says: list{"when partitions are revoked, commit what is done"}},
		{design: "payments", bug: "new-key", with: paysAtStub, only: list{"PAYMENTS_URL/after/cut/1"}, says: list{"o-02", "POST /charges"}},
	}))
}

func TestSavedOtherOutcomes(t *testing.T) {
	t.Parallel()
	fatal := list{"fatal"}
	checkSweeps(t, []recordedSweep{
		{design: "ledger", bug: "reads-aborted", effects: true, only: list{"input/before/aborted/first"}, outcome: cell.Unexpected, says: list{"read_committed"}},
		{design: "relay", bug: "stalls", only: fatal, outcome: cell.Stalled, says: list{"UNDECIDED"}},
		{design: "tracker", bug: "counts-offsets", effects: true, only: list{"gaps"}, outcome: cell.Stalled, says: list{"FAILED", "do not wait for the next offset"}},
		{design: "forward", bug: "retries-without-amount", only: fatal, outcome: cell.WrongValue, says: list{"--ignore invoices.value.cents"}},
		{design: "forward", bug: "gives-up", only: fatal, outcome: cell.Undecided, says: list{"--given-up results"}},
		{
			design: "forward", bug: "retries-later", as: "forward-overwrites", last: "invoices=cents", with: func(p *spec.Program) { p.InputKey = "customer" }, only: list{"produce/before/fatal/first"},
			outcome: cell.WrongValue, says: list{`"o-01" (line 1) was written after`, "hold later records back"},
		},
		{design: "workers", bug: "any-worker", input: "orders-12.jsonl", ordered: true, only: list{"order"}, outcome: cell.Reordered, says: list{"no fault is needed", "choose the worker by the key"}},
		{design: "reconnect", bug: "stays-broken", with: paysAtStub, only: list{"PAYMENTS_URL/before/cut/1"}, outcome: cell.Undecided, says: list{`still moved to "orders.DLT" after the fault was over`}},
		{design: "guarded", only: fatal, outcome: cell.Moved, says: list{"PASSED"}},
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
