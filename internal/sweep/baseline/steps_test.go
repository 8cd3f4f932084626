package baseline

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline/kinds"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

func actFor(kind trace.Kind, writes bool, inputs ...int) trace.Act {
	a := trace.Act{Event: trace.Event{Kind: kind}, Writes: writes}
	a.Inputs = inputs
	return a
}

func TestOwnActsInBatch(t *testing.T) {
	acts := []trace.Act{
		actFor(trace.Called, false),    // the rate for record 0
		actFor(trace.Called, true, 0),  // its row
		actFor(trace.Called, false),    // the rate for record 1
		actFor(trace.Fetched, false),   // no work
		actFor(trace.Written, true, 1), // its invoice
		actFor(trace.Called, false, 1), // a check of its id
		actFor(trace.Called, true),     // a counter of batches
		actFor(trace.Called, true, 1),  // its row
	}
	for record, want := range [][]int{{0, 1}, {2, 4, 5, 7}} {
		var got []int
		isOwn := ownAmong(acts, record)
		for i := range acts {
			if isOwn(&acts[i]) {
				got = append(got, i)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("record %d has the acts %v, want %v", record, got, want)
		}
	}
}

func TestWrittenOnlyInProbe(t *testing.T) {
	write := []trace.Act{actFor(trace.Called, true, 5)}
	for name, c := range map[string]struct {
		usual []trace.Act
		sinks []string
		want  bool
	}{
		"the record stays in the last batch": {nil, nil, true},
		"it has an output":                   {nil, []string{"invoices"}, false},
		"it is written":                      {write, nil, false},
		"the trace is truncated":             {make([]trace.Act, trace.MaxActs), nil, false},
	} {
		b := &Baseline{usualActs: c.usual}
		if got := b.isWrittenOnlyInProbe(write, trial.Kind{Record: 5, Sinks: c.sinks}); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestPollIsNoCallForInput(t *testing.T) {
	b := &Baseline{Profile: trial.Profile{Calls: []trial.Calls{{Dependency: "DATABASE_URL", Idle: []dependency.Call{{Shape: "select outbox"}}}}}}
	for name, want := range map[string]bool{"DATABASE_URL": false, "OTHER_URL": true} {
		if got := b.isCallForInput(&trace.Act{Event: trace.Event{Dependency: name}, Shape: "select outbox"}); got != want {
			t.Errorf("the call to %s: got %v", name, got)
		}
	}
}

func TestRepeatedSteps(t *testing.T) {
	for name, c := range map[string]struct {
		step trial.Step
		want int
	}{
		"a Produce": {trial.ProduceStep("invoices", 0), 1},
		"a commit":  {trial.Step{Dependency: "DATABASE_URL", Point: dependency.Point{Shape: "commit", EndOf: "insert"}}, 1},
		"a call":    {trial.Step{Dependency: "DATABASE_URL", Point: dependency.Point{Shape: "insert"}}, dependency.MaxPointsOfShape},
	} {
		if got := limitRepeats(slices.Repeat([]trial.Step{c.step}, 20)); len(got) != c.want {
			t.Errorf("%s in a loop gives %d steps, want %d", name, len(got), c.want)
		}
	}
}

func TestSameCall(t *testing.T) {
	insert := dependency.Point{Shape: "insert", Instance: 1, Writes: true, InTxn: true}
	commit := dependency.Point{Shape: "commit after update", Instance: 1, Writes: true}
	for name, c := range map[string]struct {
		point, step dependency.Point
		want        bool
	}{
		"the same shape":  {insert, insert, true},
		"another process": {insert, dependency.Point{Shape: "insert", Instance: 3}, false},
		"another shape":   {insert, dependency.Point{Shape: "update", Instance: 1}, false},
		"two commits":     {commit, dependency.Point{Shape: "commit after insert", Instance: 1, EndOf: "insert"}, true},
	} {
		if got := isSameCall(c.point, trial.Step{Point: c.step}); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

// The kinds 0 and 1 write invoices, and kind 2 does not.
func TestKindOfFirstProduce(t *testing.T) {
	invoice := trial.Kind{Steps: []trial.Step{trial.ProduceStep("invoices", 0)}}
	for name, c := range map[string]struct {
		kinds, partitions []int // of each record
		want              bool  // for kind 0
	}{
		"it comes first":                    {[]int{0, 1}, []int{0, 0}, true},
		"another kind comes first":          {[]int{1, 0}, []int{0, 0}, false},
		"records without a Produce precede": {[]int{kinds.None, 2, 0, 1}, []int{0, 0, 0, 0}, true},
		"another kind begins a partition":   {[]int{0, 1}, []int{0, 1}, false},
	} {
		b := &Baseline{kindOf: c.kinds, Profile: trial.Profile{Kinds: []trial.Kind{invoice, invoice, {}}, Outputs: []string{"invoices"}}}
		for _, p := range c.partitions {
			b.UsualFed = append(b.UsualFed, trace.Location{Partition: trace.Partition{Partition: int32(p)}})
		}
		if got := b.isFirstIn("invoices", 0); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestStepsOfRelay(t *testing.T) {
	write := func(text string, inTxn bool) trial.Step {
		return trial.Step{Dependency: "DATABASE_URL", Point: dependency.Point{Text: text, SQL: summaryOf(text), Writes: true, InTxn: inTxn}}
	}
	store, send, mark := write("INSERT INTO outbox VALUES ($1)", false), trial.ProduceStep("invoices", 0), write("UPDATE outbox SET sent = true", true)
	commit, book := write("COMMIT", false), write("INSERT INTO ledger VALUES ($1)", false)
	for name, c := range map[string]struct {
		steps []trial.Step
		want  []int
	}{
		"a relay":                    {[]trial.Step{store, send, mark, commit, book}, []int{1, 2, 3}},
		"a send before any write":    {[]trial.Step{send, mark, commit}, nil},
		"a write to another table":   {[]trial.Step{store, send, book}, nil},
		"a mark that follows a call": {[]trial.Step{store, book, mark, commit}, nil},
	} {
		markRelay(c.steps, []string{compare.TableSink.Named("outbox")})
		var got []int
		for i, s := range c.steps {
			if s.IsRelays {
				got = append(got, i)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: the relay has the steps %v, want %v", name, got, c.want)
		}
	}
}

func TestCallsThatRunsAgreeOn(t *testing.T) {
	x := recordSet{{"insert": true, "audit": true}, {"insert": true, "flush": true}, {"insert": true, "audit": true, "flush": true}, {"audit": true, "flush": true}}
	y := recordSet{{"insert": true, "audit": true, "flush": true}, {"insert": true}, {"audit": true, "flush": true}, {"audit": true}}
	got := agreed(x, y)
	for record, want := range [][]string{{"audit", "insert"}, {"insert"}, {"audit"}, {"audit"}} {
		if slices.Sort(got[record]); !slices.Equal(got[record], want) {
			t.Errorf("record %d has %q, want %q", record, got[record], want)
		}
	}
}

func TestFailedCallsOfRun(t *testing.T) {
	works, fails, rejected := actFor(trace.Called, true), actFor(trace.Called, true), actFor(trace.Written, true)
	fails.Error, rejected.Error = "42P01", "INVALID_RECORD"
	if got := failedCallsOf(&recording.Recording{Acts: []trace.Act{works, fails, rejected}}); len(got) != 1 || !strings.Contains(got[0], "42P01") {
		t.Errorf("got %q, want only the call that has failed", got)
	}
}

func TestTransitTables(t *testing.T) {
	outbox, ledger, unused := compare.TableSink.Named("outbox"), compare.TableSink.Named("ledger"), compare.TableSink.Named("jobs")
	survey := &recording.Survey{Tables: map[string][]compare.Column{outbox: nil, ledger: nil, unused: nil}, WrittenTables: []string{outbox, ledger}}
	empty, booked := &recording.Recording{Survey: survey}, &recording.Recording{Survey: survey, Outputs: compare.Run{ledger: {{}}}}
	if got := transitTables(empty, booked); !slices.Equal(got, []string{outbox}) {
		t.Errorf("got %q, want the written table that both runs leave empty", got)
	}
}
