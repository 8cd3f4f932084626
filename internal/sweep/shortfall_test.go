package sweep_test

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// This file has the questions that a sweep asks about a run before it ends the run, or plays another.

// hasRows replaces the rows of the table latest. Its arguments are a customer and an amount for each.
func hasRows(cells ...string) change {
	return func(_ *spec.Spec, r *recording.Recording) {
		rows := []compare.Record{}
		for len(cells) > 2*len(rows) {
			customer, cents := cells[2*len(rows)], cells[2*len(rows)+1]
			rows = append(rows, compare.Record{Headers: []readback.Header{{Key: "customer", Value: []byte(customer)}, {Key: "cents", Value: []byte(cents)}}})
		}
		r.Outputs[compare.TableSink.Named("latest")] = rows
	}
}

// TestLossBeforeOverwrite looks at a run after the records ana 700 and bo 410. The fault is aimed at the second, whose row the fifth overwrites.
func TestLossBeforeOverwrite(t *testing.T) {
	lost, right := hasRows("ana", "700"), hasRows("ana", "700", "bo", "410")
	aimsAtFirst := func(_ *spec.Spec, r *recording.Recording) { r.Aimed = lists.At(0) }
	rereads := func(p trace.Partition) change {
		return func(_ *spec.Spec, r *recording.Recording) {
			in := r.Trace.Inputs[p]
			in.Repeated = []trace.Range{{End: 1}}
			r.Trace.Inputs[p] = in
		}
	}
	for name, c := range map[string]struct {
		changes           []change
		isUnordered       bool
		end               int // of the input that shows the loss; 0 without a loss
		isAhead, canJudge bool
	}{
		"no loss":                         {changes: []change{right, commitsUpTo(2)}, canJudge: true},
		"a committed loss":                {changes: []change{lost, commitsUpTo(2)}, end: 2, isAhead: true, canJudge: true},
		"a later commit may pass it":      {changes: []change{lost, commitsUpTo(1)}, end: 4},
		"a row that no snapshot has":      {changes: []change{hasRows("ana", "700", "bo", "5"), commitsUpTo(2)}},
		"partitions, and it came alone":   {changes: []change{lost, commitsUpTo(2), rereads(trace.Partition{Topic: "orders"})}, isUnordered: true, end: 2, isAhead: true, canJudge: true},
		"partitions, and it did not":      {changes: []change{lost, commitsUpTo(2), aimsAtFirst}, isUnordered: true, canJudge: true},
		"partitions, and another is read": {changes: []change{lost, commitsUpTo(2), rereads(trace.Partition{Topic: "orders", Partition: 1})}, isUnordered: true, canJudge: true},
	} {
		b, cells := readModel.learn(t)
		r := cells[0]
		r.InputEnd, b.Stepwise.IsUnordered = 2, c.isUnordered
		for _, change := range c.changes {
			change(b.Spec, r)
		}
		at := recording.ProgressOf(r)
		end, _ := shortfall.EndThatShows(b, at, 2, shortfall.Aim{})
		if isAhead, canJudge := shortfall.IsAhead(b, at, 2), shortfall.CanJudge(b, r); end != c.end || isAhead != c.isAhead || canJudge != c.canJudge {
			t.Errorf("%s: the end is %d, ahead is %v, and can judge is %v", name, end, isAhead, canJudge)
		}
	}
	if b, cells := relayThatLogs.learn(t); shortfall.IsAhead(b, recording.ProgressOf(cells[0]), 2) {
		t.Error("a service without snapshots is ahead of one")
	}
}

// Without faults, the service ends with ana 560, bo 130 and cem 670, and its last record, cem 240, waits for a full batch.
func TestAnotherLastBatch(t *testing.T) {
	checkDecisions(t, fullBatches, map[string]decisionCase{
		"the same last batch": {nil, cell.ExactlyOnce, false, nil},
		"a loss":              {[]change{hasRows("ana", "320", "bo", "130", "cem", "670")}, cell.Lost, true, means(inText, "lines 7 to 8")},
		"no record waits":     {[]change{hasRows("ana", "560", "bo", "130", "cem", "240"), commitsUpTo(9)}, cell.ExactlyOnce, false, nil},
	})
}

func TestUsualRun(t *testing.T) {
	exchange := func(edit func(*recording.Exchange)) change {
		return func(_ *spec.Spec, r *recording.Recording) { edit(&r.Requests.Exchanges[1]) }
	}
	for name, c := range map[string]struct {
		change change
		want   bool
	}{
		"no difference":    {exchange(func(*recording.Exchange) {}), true},
		"another status":   {exchange(func(x *recording.Exchange) { x.Status = 503 }), false},
		"a retry":          {exchange(func(x *recording.Exchange) { x.Sends = 2 }), false},
		"a missing output": {drops("orders", "o-02"), false},
	} {
		b, _ := apiWithOutbox.learn(t)
		r := b.App.Usual
		c.change(b.Spec, r)
		if got := shortfall.IsUsual(b.App, r); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

// The first cell has cut the connection of the second request, which then has no effect.
func TestClosestState(t *testing.T) {
	b, cells := apiWithOutbox.learn(t)
	r := cells[0]
	known := b.App.Known(r.Requests.Exchanges)
	for _, all := range [][]*baseline.Expected{known, {known[1], known[0]}} {
		if m := shortfall.Closest(b.App, all, 2, b.App.Comparer.View(r.Outputs)); !m.IsRight() || m.Expected == b.App.Whole {
			t.Errorf("got %d wrong rows, want the state without that request", m.Wrong)
		}
	}
	if len(b.App.StatesWithout(1)) != 1 || b.App.StatesWithout(0) != nil {
		t.Error("want a state without the second request, and none without the first")
	}
}

func TestWhatMayHeal(t *testing.T) {
	b, _ := readModel.learn(t)
	m := &shortfall.Shortfall{Base: b}
	for kind, want := range map[compare.Kind]bool{compare.Duplicated: true, compare.Moved: false} { // a later record may delete a surplus row
		if got := m.MayHeal(compare.Finding{Kind: kind, Sink: compare.TableSink.Named("latest")}); got != want {
			t.Errorf("%s: got %v", kind, got)
		}
	}
}

// The invoices name no order here, so the missing one may be that of any order which is not committed.
func TestLossAmongCountedOutputs(t *testing.T) {
	namesNoOrder := func(_ *spec.Spec, r *recording.Recording) {
		for i := range r.Outputs["invoices"] {
			r.Outputs["invoices"][i] = compare.Record{Value: []byte("billed")}
		}
	}
	for committed, want := range map[int64]cell.Outcome{6: cell.Lost, 5: cell.Hung} {
		b, cells := relayThatLogs.learn(t, namesNoOrder)
		together(namesNoOrder, commitsUpTo(committed), ends(recording.TimedOut))(b.Spec, cells[0])
		if got := sweep.ResultOf(b, cells).Cells[0]; got.Outcome != want {
			t.Errorf("with a commit at %d: got %s, want %s", committed, got.Report, want)
		}
	}
}
