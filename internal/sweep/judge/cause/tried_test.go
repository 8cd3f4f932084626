package cause

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/access"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

func insert(seconds float64, table string, rows int) story.Step {
	s := stored(seconds, "INSERT INTO "+table)
	s.Shape, s.Rows, s.Took = s.Text, &rows, rows > 0
	s.SQL = &access.Summary{Statements: []access.Statement{{Inserts: []string{table}}}}
	return s
}

func TestDecidingStep(t *testing.T) {
	fetch, commit := stepAt(0, story.Delivery), stepAt(5, story.Commit)
	e := lostInvoice(takes(fetch, insert(1, "customers", 1), insert(1, "orders", 1), failed(sent(2)), fetch, insert(3, "customers", 1), insert(3, "orders", 0), commit))
	c := e.tookForDone()
	savedtext.Check(t, `means: once "INSERT INTO orders" was stored`, c.Text)
	savedtext.Check(t, `means: "INSERT INTO orders" returned 1 row at first, and then 0 rows`, c.Because.String())
}

func runOf(steps ...story.Step) ([]trace.Act, *story.Run) {
	var acts []trace.Act
	for _, s := range steps {
		acts = append(acts, *s.Act)
	}
	return acts, story.NewRun(acts, &trace.State{})
}

func TestTookPollForDone(t *testing.T) {
	of := func(kind trace.Kind, life int) story.Step {
		s := by(life, stepAt(float64(3*life), 0))
		s.Kind = kind
		return s
	}
	for table, want := range map[string]Mistake{"stats": MarksBeforeWork, "prices": ""} {
		e, read := lostInvoice(), of(trace.Called, 1)
		read.SQL = &access.Summary{Statements: []access.Statement{{Reads: []string{table}}}}
		e.Path, e.Reread = nil, true
		e.Rec.Acts, e.run = runOf(of(trace.Fetched, 0), insert(1, "stats", 1), failed(sent(2)), of(trace.Fetched, 1), read, of(trace.Committed, 1))
		e.Base = &baseline.Baseline{Run: "r0"}
		_, e.Base.Usual = runOf(insert(1, "stats", 1), sent(2))
		if got := mistakeOf(e.tookPollForDone()); got != want {
			t.Errorf("after a read of %s: got %q, want %q", table, got, want)
		}
	}
}

func TestFailedRemedy(t *testing.T) {
	first, aborted := failed(insert(1, "ledger", 1)), failed(insert(2, "ledger", 1))
	aborted.Fault, aborted.Error = "", "25P02"
	asksAt := func(seconds float64, isMissing bool) edit {
		return func(e *Evidence) {
			e.Rec.Trace.Errors, e.Rec.Trace.Unknown = []trace.BrokerError{{Seconds: seconds, Topic: "dlq"}}, map[string]bool{"dlq": isMissing}
		}
	}
	advice := func(e *Evidence) string {
		_, e.Base.Usual = runOf(insert(1, "ledger", 1), insert(2, "audit", 1))
		return e.adviceForFailedRemedy()
	}
	const missing = `the program asked for the topic "dlq", which does not exist: create it in production, and add --topic dlq`
	checkTexts(t, advice, cases[string]{
		"a missing topic":            {[]edit{takes(first), asksAt(2, true)}, missing},
		"a topic that is created":    {[]edit{takes(first), asksAt(2, false)}, ""},
		"a request after the commit": {[]edit{takes(first), asksAt(6, true)}, missing},
		"a request of each start":    {[]edit{takes(first), asksAt(6, true), func(e *Evidence) { e.Base.Survey.Unknown = []string{"dlq"} }}, ""},
		"a dead letter that fails":   {[]edit{takes(first, failed(insert(2, "dead", 1)))}, `"INSERT INTO dead" failed, too (08006)`},
		"a usual write that fails":   {[]edit{takes(first, failed(insert(2, "audit", 1)))}, ""},
		"an aborted transaction":     {[]edit{takes(first, aborted)}, `"INSERT INTO ledger" failed, too (25P02)`},
		"a retry in the outage":      {[]edit{takes(first, failed(insert(2, "ledger", 1)))}, ""},
	})
}

func TestFailureInPoolIsNoEarlyCommit(t *testing.T) {
	for otherWrite, want := range map[float64]bool{4: false, 7: true} {
		e, own, other, commit := lostInvoice(takes(failed(insert(1, "ledger", 1)))), sent(6), sent(otherWrite), stepAt(5, story.Commit)
		e.record, own.Inputs, other.Inputs = 0, []int{0}, []int{1}
		commit.Kind, commit.Offsets = trace.Committed, map[trace.Partition]int64{orders: 2}
		acts, _ := runOf(other, commit, own)
		e.Usual = story.NewRun(acts, &e.Rec.Trace).Follow(story.Record{Partition: orders}, func(*trace.Act) bool { return true })
		if got := e.CommitsEarly(); got != want {
			t.Errorf("with the later record's write at %v: got %v", otherWrite, got)
		}
	}
}

func TestDeadLetterAdvice(t *testing.T) {
	write, unacknowledged := *failed(sent(1)).Act, *failed(sent(1)).Act
	unacknowledged.NoAck = true
	for gist, acts := range map[string][]trace.Act{"wait for the result": {write}, "the program repeats": {write, write}, "set acks=all": {unacknowledged}} {
		savedtext.Check(t, "means: "+gist, DeadLetterAdvice(&recording.Recording{Name: "r1", Acts: acts}, "invoices"))
	}
}
