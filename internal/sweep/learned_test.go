package sweep_test

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/postgres"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

// This file checks what a sweep learns from saved runs without faults.

var (
	relayThatLogs = recordedSweep{design: "relay", bug: "logs-errors"}
	readModel     = recordedSweep{design: "read-model", bug: "continues", input: "amounts.jsonl", schema: model}
	apiWithOutbox = recordedSweep{design: "api", requests: plainOrders}
	apiWithWorker = recordedSweep{design: "api-worker", bug: "books-again", requests: plainOrders}
)

// learn returns the baseline of a saved sweep, after some changes to each run without faults, and the runs of its cells.
func (s recordedSweep) learn(t *testing.T, changes ...change) (*baseline.Baseline, []*recording.Recording) {
	t.Helper()
	program, runs := s.load(t)
	for _, r := range withoutFaults(runs) {
		for _, change := range changes {
			change(program, r)
		}
	}
	b, err := sweep.Calibrate(program, withoutFaults(runs))
	if err != nil {
		t.Fatal(err)
	}
	return b, cellsOf(runs)
}

func TestNamesOfRecords(t *testing.T) {
	b, _ := relayThatLogs.learn(t)
	for name, want := range map[string]int{"orders-1": 0, "orders-6": 5, "orders-7": -1, "orders-0": -1, "refunds-1": -1, "3": -1} {
		if got, ok := b.RecordNamed(name); ok != (want >= 0) || ok && (got != want || b.NameOf(got) != name) {
			t.Errorf("%s: got %d and %v, want %d", name, got, ok, want)
		}
	}
}

// The customers take turns, so the fifth record overwrites the row of the second, at which the faults are aimed.
func TestRecordThatIsOverwritten(t *testing.T) {
	b, _ := readModel.learn(t)
	if o := b.Profile.Overwrite; o == nil || o.Newer-o.Older != 3 || o.Sink != compare.TableSink.Named("latest") {
		t.Errorf("got %+v, want two records of one customer", o)
	}
	if b.Profile.DependsOnBatches || len(b.Tail) > 0 {
		t.Errorf("the records %v wait for a batch", b.Tail)
	}
}

func TestLastBatch(t *testing.T) {
	b, _ := fullBatches.learn(t)
	if !b.Profile.DependsOnBatches || !maps.Equal(b.Tail, map[int]bool{8: true}) || !b.ReplacesRowsIn(compare.TableSink.Named("latest")) {
		t.Errorf("depends on batches is %v, and the records %v wait; want the last", b.Profile.DependsOnBatches, b.Tail)
	}
}

func TestProfileOfWorker(t *testing.T) {
	b, _ := apiWithWorker.learn(t)
	request := b.Profile.Requests[0]
	var shapes []string
	for caller := range request.Roles {
		shapes = append(shapes, caller.Shape)
	}
	calls := strings.Join(shapes, "\n")
	if !strings.Contains(calls, "insert into ledger") || strings.Contains(calls, "insert into orders") || strings.Contains(calls, "OffsetCommit") {
		t.Errorf("want only the calls of the worker, got:\n%s", calls)
	}
	worker := request.Processes[slices.IndexFunc(request.Processes, func(p trial.ProcessProfile) bool { return p.Name == "worker" })]
	if len(request.Openers) != 1 || request.Openers[worker.Instance] == nil {
		t.Errorf("got the first requests %v, want one for the worker", request.Openers)
	}
}

func TestOutputsOfEachRecord(t *testing.T) {
	for gist, saved := range map[string]recordedSweep{
		`1 output for each record in "invoices"`: relayThatLogs,
		`1 output for 4 of 6 records`:            {design: "ledger", bug: "filters-and-commits-first", effects: true},
	} {
		b, _ := saved.learn(t)
		savedtext.Check(t, "means: "+gist, b.Outputs[0])
	}
}

func TestSilentGroup(t *testing.T) {
	audits := func(_ *spec.Spec, r *recording.Recording) {
		for _, in := range r.Trace.Inputs {
			in.Groups["audit"] = 0
		}
	}
	b, _ := relayThatLogs.learn(t, audits)
	if alone, _ := relayThatLogs.learn(t); !b.Profile.HasSilentGroup || alone.Profile.HasSilentGroup {
		t.Errorf("a silent group is found with one: %v, and without: %v", b.Profile.HasSilentGroup, alone.Profile.HasSilentGroup)
	}
}

// A consumer of full batches may come to a partition in one run and not in the other.
func TestOnlyGroupIsNotSilent(t *testing.T) {
	for uncommitted := range 2 {
		run := 0
		b, _ := relayThatLogs.learn(t, func(_ *spec.Spec, r *recording.Recording) {
			if run == uncommitted {
				p := r.Fed[0].Partition
				in := r.Trace.Inputs[p]
				for group := range in.Groups {
					in.Groups[group], in.Committed = 0, 0
				}
				r.Trace.Inputs[p] = in
			}
			run++
		})
		if b.Profile.HasSilentGroup {
			t.Errorf("a silent group is found if run %d has no commit", uncommitted)
		}
	}
}

func TestCommitsOneShort(t *testing.T) {
	for want, saved := range map[bool]recordedSweep{true: {design: "ledger", bug: "commits-its-offset", effects: true}, false: relayThatLogs} {
		if b, _ := saved.learn(t); b.CommitsOneShort != want {
			t.Errorf("%s: got %v", saved.name(), b.CommitsOneShort)
		}
	}
}

func TestPlacesOfTransit(t *testing.T) {
	saved := recordedSweep{design: "sql-defers", schema: billing}
	program, runs := saved.load(t)
	for _, want := range [][]string{{"later"}, nil} {
		b, err := baseline.Calibrate(program, spec.Service, runs[0], runs[1])
		if err != nil || !slices.Equal(b.TransitTopics, want) {
			t.Errorf("got %q and %v, want %q", b.TransitTopics, err, want)
		}
		runs[1].Trace.Written[trace.Partition{Topic: "later"}]++ // one run leaves a record there
	}
}

func TestBackground(t *testing.T) {
	hasTimer := func(s *spec.Spec, _ *recording.Recording) {
		s.Background = &compare.Background{Sinks: []string{"heartbeats", "invoices"}}
	}
	if b, _ := relayThatLogs.learn(t, hasTimer); !slices.Equal(b.Unjudged, []string{"heartbeats"}) {
		t.Errorf("nothing is judged in %q, want only the topic without an output", b.Unjudged)
	}
}

// The two runs that must agree begin with a guess, while the first run still waits for late work.
func TestGuessOfApplication(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*baseline.Baseline)
		want   bool
	}{
		"no late work":   {func(*baseline.Baseline) {}, true},
		"a longer pause": {func(b *baseline.Baseline) { b.Pace.Silence = time.Minute }, false},
		"a new topic":    {func(b *baseline.Baseline) { b.Spec.Topics = []string{"refunds"} }, false},
	} {
		guess := baseline.LearnedFrom(firstRun(t))
		learned := baseline.LearnedFrom(firstRun(t))
		c.change(learned)
		if got := learned.Confirms(guess); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func firstRun(t *testing.T) (*spec.Spec, *recording.Recording) {
	program, runs := apiWithOutbox.load(t)
	return program, runs[0]
}

func TestErrorsWithoutFaults(t *testing.T) {
	// first and second change one of the two runs of a service.
	first := func(c change) func(*spec.Spec, []*recording.Recording) {
		return func(s *spec.Spec, runs []*recording.Recording) { c(s, runs[0]) }
	}
	second := func(c change) func(*spec.Spec, []*recording.Recording) {
		return func(s *spec.Spec, runs []*recording.Recording) { c(s, runs[1]) }
	}
	writesNothing := func(servers ...string) func(*spec.Spec, []*recording.Recording) {
		return func(_ *spec.Spec, runs []*recording.Recording) {
			runs[0].Outputs, runs[1].Outputs, runs[0].Survey.OtherServers = compare.Run{}, compare.Run{}, servers
		}
	}
	rejectsAll := func(_ *spec.Spec, runs []*recording.Recording) {
		runs[0].Output = "no such table"
		for i := range runs[0].Requests.Exchanges {
			runs[0].Requests.Exchanges[i].Status = 400
		}
	}
	ledger := recordedSweep{design: "ledger", effects: true}
	for name, c := range map[string]struct {
		saved       recordedSweep
		change      func(*spec.Spec, []*recording.Recording)
		says, omits string
	}{
		"the first run drops a record":  {relayThatLogs, first(drops("invoices", "o-03")), `"o-03" (line 3): committed in both`, "--ignore"},
		"the second run drops a record": {relayThatLogs, second(drops("invoices", "o-03")), `"o-03" (line 3): committed in both`, "--ignore"},
		"one run repeats a record":      {relayThatLogs, second(writes("invoices", `{"order": "o-03"}`)), "use --ignore invoices", "only one run has it"},
		"one run repeats an effect":     {ledger, second(writes(compare.Effects, "o-03")), "two runs without faults disagree", "--ignore"},
		"no effect":                     {relayThatLogs, writesNothing(), "no effect that can be compared", "connects to"},
		"no effect but elsewhere":       {relayThatLogs, writesNothing("127.0.0.1:6379"), "it connects to 127.0.0.1:6379", "disagree"},
		"no request works":              {apiWithOutbox, rejectsAll, "(line 15) got 400", "even without faults"},
		"its output explains that":      {apiWithOutbox, rejectsAll, "its output", "even without faults"},
	} {
		program, runs := c.saved.load(t)
		c.change(program, runs)
		if _, err := sweep.Calibrate(program, withoutFaults(runs)); err == nil || !strings.Contains(err.Error(), c.says) || strings.Contains(err.Error(), c.omits) {
			t.Errorf("%s: got %v, want %q and not %q", name, err, c.says, c.omits)
		}
	}
}

// The program writes a status of its own for the orders of ana, and a counter for each order.
func TestKindsByResult(t *testing.T) {
	hasStatus := func(_ *spec.Spec, r *recording.Recording) {
		for i, invoice := range r.Outputs["invoices"] {
			status := "PAID"
			if hasWord(invoice, "o-03") || hasWord(invoice, "o-06") {
				status = "DECLINED"
			}
			r.Outputs["invoices"][i].Value = append([]byte(`{"status": "`+status+`", `), invoice.Value[1:]...)
		}
	}
	program, runs := relayThatLogs.load(t)
	hasStatus(program, runs[0])
	hasStatus(program, runs[1])
	b, err := baseline.Calibrate(program, spec.Service, runs[0], runs[1])
	if err != nil {
		t.Fatal(err)
	}
	if b.FindKinds(runs[0], runs[1]); len(b.Profile.Kinds) != 2 || b.KindOf(2) != b.KindOf(5) || b.KindOf(2) == b.KindOf(1) {
		t.Errorf("got %+v, want a kind for each status", b.Profile.Kinds)
	}
}

func TestWritesOfBothRuns(t *testing.T) {
	b, _ := recordedSweep{design: "sql-inbox", bug: "swallows-errors", schema: billing}.learn(t)
	var got []string
	for _, w := range b.Profile.Writes {
		got = append(got, strings.Fields(w.Text + " - -")[2])
	}
	if !slices.Equal(got, []string{"inbox", "ledger"}) {
		t.Errorf("got writes to %q, want the two inserts without their commit", got)
	}
}

func TestExpiringTable(t *testing.T) {
	deletesOldMarks := func(_ *spec.Spec, r *recording.Recording) {
		r.Writes = append(r.Writes, trial.Point{Call: dependency.Point{SQL: postgres.Dialect.Read("DELETE FROM inbox WHERE seen < $1").SQL}})
	}
	program, runs := (&recordedSweep{design: "sql-inbox", bug: "swallows-errors", schema: billing}).load(t)
	deletesOldMarks(program, runs[0])
	if b, err := baseline.Calibrate(program, spec.Service, runs[0], runs[1]); err != nil || !slices.Equal(b.Expiring, []string{inboxRows}) {
		t.Errorf("got %q and %v, want the inbox", b.Expiring, err)
	}
}

// A run in which the second request of a pair comes first is no right state for a cell that has sent its requests in turn.
func TestStatesOfPair(t *testing.T) {
	b, cells := recordedSweep{design: "api-locks", bug: "checks-then-takes", requests: ofItems, schema: "api.sql"}.learn(t)
	isOfPair := func(e *baseline.Expected) bool { return e.Pair != trial.Pair{} }
	asPair, inTurn := b.App.Known(cells[0].Requests.Exchanges), b.App.Known(b.App.Usual.Requests.Exchanges)
	if !slices.ContainsFunc(asPair, isOfPair) || slices.ContainsFunc(inTurn, isOfPair) || len(inTurn) == 0 {
		t.Errorf("%d states are right for the pair, and %d without it", len(asPair), len(inTurn))
	}
}
