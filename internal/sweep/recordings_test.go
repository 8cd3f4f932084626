package sweep_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

var recordedSweeps = []recordedSweep{
	{design: "ledger", bug: "commits-first", effects: true, only: []string{"offset_commit/*/kill", "ahead"}, want: []string{"lost: commits-early in effects"}},
	{design: "ledger", bug: "not-idempotent", effects: true, only: []string{"offset_commit/before/*"}, want: []string{"duplicated: repeats-work in effects"}},
	{design: "ledger", bug: "latest", effects: true, only: []string{"backlog"}, want: []string{"lost: begins-late in effects"}},
	{design: "ledger", bug: "commits-its-offset", effects: true, only: []string{"tombstone"}, want: []string{"uncommitted", "blocked"}},
	{design: "relay", bug: "logs-errors", only: []string{"fatal"}, want: []string{"lost: commits-past-failure in invoices"}},
	{design: "relay", bug: "no-idempotence", only: []string{"disconnect", "fatal"}, want: []string{"duplicated: resends in invoices", "differs"}},
	{design: "timer", bug: "does-not-flush", only: []string{"overtaken", "fatal"}, want: []string{"lost: commits-early in invoices", "differs"}},
	{design: "position", bug: "stores-first", effects: true, only: []string{"kill"}, want: []string{"lost: commits-early in effects"}},
	{design: "totals", bug: "forgets", last: "totals", only: []string{"produce/before/kill"}, want: []string{"lost: forgets-state in totals"}},
	{design: "batch", bug: "skips-the-rest", effects: true, only: []string{"garbage"}, want: []string{"lost: drops-batch in effects"}},
	{design: "forward", bug: "retries-later", ordered: true, only: []string{"fatal"}, want: []string{"reordered: reorders in invoices"}},
	{design: "txn", only: []string{"end_txn/before/*"}},

	{design: "api-forward", bug: "ignores-error", requests: "orders.http", only: []string{"fatal"}, want: []string{"lost: responds-early in orders"}},
	{design: "api", bug: "commits-first", requests: "orders.http", only: []string{"produce/before/kill"}, want: []string{"half done: writes-apart in orders"}},
	{design: "api", bug: "commits-first", as: "api-cancels", requests: "orders-with-cancel.http", only: []string{"produce/before/kill/POST-orders-id-cancel"}, want: []string{"half done: writes-apart in cancellations"}},
	{design: "api", bug: "commits-first", as: "api-pays", requests: "orders-with-login.http", only: []string{"produce/before/kill/POST-orders-id-pay"}, want: []string{"half done: writes-apart in payments"}},
	{design: "api", bug: "key-after", requests: "orders-with-key.http", only: []string{"DATABASE_URL/after/kill/POST-orders.insert-orders"}, want: []string{"duplicated: weak-key in orders", "repeated"}},
	{design: "api", requests: "orders.http", only: []string{"DATABASE_URL/before/cut/POST-orders.insert-orders", "produce/after/kill"}, want: []string{"repeated"}},
	{design: "api-worker", bug: "books-again", requests: "orders.http", only: []string{"relay:produce/after/kill"}, want: []string{"duplicated: repeats-work in ledger", "repeated"}},
	{design: "api-worker", bug: "marks-first", requests: "orders.http", only: []string{"worker:DATABASE_URL/after/kill/POST-orders.insert-inbox"}, want: []string{"lost: marks-before-work in ledger"}},
}

func TestRecordings(t *testing.T) { checkSweeps(t, recordedSweeps) }

// TestCauseNeedsEvidence takes out of a recording what shows its cause.
func TestCauseNeedsEvidence(t *testing.T) {
	for _, c := range []struct {
		sweep  recordedSweep
		remove func(*recording.Recording)
	}{
		{recordedSweep{design: "relay", bug: "logs-errors"}, func(r *recording.Recording) { r.Trace.Failures, r.Lives, r.Restarts = nil, nil, 0 }},
		{recordedSweep{design: "relay", bug: "no-idempotence"}, func(r *recording.Recording) {
			r.Trace.Failures, r.Events = nil, nil
			for i := range r.Acts {
				r.Acts[i].Error, r.Acts[i].Response = "", ""
			}
		}},
		{recordedSweep{design: "ledger", bug: "commits-first", effects: true}, func(r *recording.Recording) { r.Lives, r.Restarts = nil, 0 }},
	} {
		program, all := c.sweep.load(t)
		for _, r := range cellsOf(all) {
			c.remove(r)
		}
		r := judge(t, program, all)
		if r.Broken == 0 || slices.ContainsFunc(r.Findings, func(f result.Finding) bool { return f.Mistake != "" || f.Advice != "" }) {
			t.Fatalf("%s: want a broken cell without a cause: %+v", c.sweep.name(), r.Findings)
		}
		savedtext.Check(t, c.sweep.name()+" means: only the damage, and no reason for it", r.Findings[0].Cause)
	}
}

func TestTopicOfOneRun(t *testing.T) {
	program, all := (&recordedSweep{design: "relay", bug: "logs-errors"}).load(t)
	topic := all[1].Trace.Topics["invoices"]
	topic.Client = "left-over"
	all[1].Trace.Topics["audit"], all[1].Outputs["audit"] = topic, all[1].Outputs["invoices"]
	_, err := baseline.Calibrate(program, spec.Service, all[0], all[1])
	if want := `disagree about "audit": only one run has it, from the client "left-over"`; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %s", err, want)
	}
}

// TestPartialTransaction lets a recorded program commit a transaction after its write was rejected, and abort one.
func TestPartialTransaction(t *testing.T) {
	for end, gist := range map[trace.TxnPart]string{trace.Commits: "check the result of each send before the commit", trace.Aborts: "seek back"} {
		program, all := (&recordedSweep{design: "relay", bug: "logs-errors"}).load(t)
		r := cellsOf(all)[0]
		kill := slices.IndexFunc(r.Acts, func(a trace.Act) bool { return a.Kind == trace.Killed })
		ends := func(part trace.TxnPart) trace.Act {
			return trace.Act{Event: trace.Event{Kind: trace.Committed}, Txn: part, Applied: true}
		}
		r.Acts = slices.Insert(r.Acts, kill, ends(end), ends(trace.Commits))
		savedtext.Check(t, "means: "+gist, judge(t, program, all).Findings[0].Advice)
	}
}

func TestStallWithoutError(t *testing.T) {
	for fault, gist := range map[string]string{"error": "exit after a fatal error", "kill": "no error is to blame"} {
		program, all := (&recordedSweep{design: "txn"}).load(t)
		for _, r := range cellsOf(all) {
			if r.Cell.Fault == fault {
				r.Stalled = 10 * time.Second
			}
		}
		f := judge(t, program, all).Findings[0]
		if f.Outcome != cell.Stalled {
			t.Errorf("after the fault %s, %s: %s", fault, f.Outcome, f.Advice)
		}
		savedtext.Check(t, "means: "+gist, f.Advice)
	}
}

// TestRequestWithoutEffects has a request that fails and leaves nothing behind. Only the run that leaves it out shows that this is right.
func TestRequestWithoutEffects(t *testing.T) {
	for hasRun, want := range map[bool]cell.Outcome{true: cell.ExactlyOnce, false: cell.Lost} {
		program, all := (&recordedSweep{design: "api", requests: "orders.http"}).load(t)
		if !hasRun {
			all = slices.DeleteFunc(all, func(r *recording.Recording) bool { return slices.Equal(r.LeftOut, []int{1}) })
		}
		if c := judge(t, program, all).Cells[0]; c.Fault != "cut" || c.Outcome != want {
			t.Errorf("%s is %s, want %s", c.Name(), c.Outcome, want)
		}
	}
}
