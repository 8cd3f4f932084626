package cause

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/lifecycle"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

// cases has edits of lostInvoice by name, and the result of a rule for each.
type cases[T comparable] map[string]struct {
	edits []edit
	want  T
}

func check[T comparable](t *testing.T, rule func(*Evidence) T, all cases[T]) {
	t.Helper()
	for name, c := range all {
		if got := rule(lostInvoice(c.edits...)); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

// checkTexts compares the text of a rule with a saved one. Each want is what that text must mean, or "" if there must be none.
func checkTexts(t *testing.T, rule func(*Evidence) string, all cases[string]) {
	t.Helper()
	for name, c := range all {
		if got := rule(lostInvoice(c.edits...)); (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		} else if got != "" {
			savedtext.Check(t, name+" means: "+c.want, got)
		}
	}
}

func checkMistakes(t *testing.T, rule func(*Evidence) *Cause, all cases[Mistake]) {
	t.Helper()
	check(t, func(e *Evidence) Mistake { return mistakeOf(rule(e)) }, all)
}

func TestNeverHandled(t *testing.T) {
	checkMistakes(t, (*Evidence).neverHandled, cases[Mistake]{
		"the committer has got it":            {[]edit{restartsAt(2)}, ""},
		"a group begins at the end":           {[]edit{uncommitted, restartsAt(2)}, BeginsLate},
		"a stored position is past it":        {[]edit{withoutGroup, restartsAt(2)}, CommitsEarly},
		"a stored position is before it":      {[]edit{withoutGroup, restartsAt(1)}, ""},
		"a later process commits past it":     {[]edit{restartsAt(2), secondCommits}, BeginsLate},
		"a duplicate, with a later beginning": {[]edit{uncommitted, restartsAt(2), isA(compare.Duplicated)}, ""},
	})
}

func TestDroppedAtFailure(t *testing.T) {
	fails := takes(failed(sent(1)))
	checkMistakes(t, (*Evidence).droppedAtFailure, cases[Mistake]{
		"a consumer without a group": {[]edit{fails, withoutGroup}, CommitsPastFailure},
		"a group without a commit":   {[]edit{fails, uncommitted}, ""},
		"no failure":                 {[]edit{withoutGroup}, ""},
		"a duplicate":                {[]edit{fails, withoutGroup, isA(compare.Duplicated)}, ""},
	})
}

func TestFailedBefore(t *testing.T) {
	failsAt := func(seconds float64) edit {
		return func(e *Evidence) { e.Rec.Trace.Failures = []trace.Failure{{Seconds: seconds, Rejected: true}} }
	}
	check(t, (*Evidence).FailedBefore, cases[bool]{
		"before the commit": {[]edit{failsAt(4)}, true},
		"after the commit":  {[]edit{failsAt(6)}, false},
		"without a commit":  {[]edit{failsAt(6), uncommitted}, true},
	})
}

func TestTookForDone(t *testing.T) {
	fetch, commit := stepAt(0, story.Delivery), stepAt(5, story.Commit)
	mark := func(seconds float64) story.Step { return stored(seconds, "INSERT INTO inbox") }
	secondGetsIt := func(e *Evidence) { e.GotBy = []int{0, 1} }
	check(t, func(e *Evidence) bool { return e.tookForDone() != nil }, cases[bool]{
		"the next process finds the mark": {
			[]edit{takes(fetch, mark(1), failed(sent(2)), by(1, stepAt(3, story.Delivery)), by(1, commit)), firstEnds(lifecycle.Killed), restartsAt(1), secondGetsIt, secondCommits}, true,
		},
		"a retry finds the mark":          {[]edit{takes(fetch, mark(1), failed(sent(2)), mark(3), commit)}, true},
		"the commit follows the failure":  {[]edit{takes(fetch, mark(1), failed(sent(2)), commit)}, false},
		"the retry fails, too":            {[]edit{takes(fetch, mark(1), failed(sent(2)), failed(sent(3)), commit)}, false},
		"a retry, but nothing was stored": {[]edit{takes(fetch, failed(mark(1)), failed(mark(3)), commit)}, false},
		"a second send is usual":          {[]edit{usuallyTakes(fetch, sent(1), mark(2), sent(3), commit), takes(fetch, failed(sent(1)), mark(2), sent(3), commit)}, false},
		"no commit":                       {[]edit{takes(fetch, mark(1), failed(sent(2)), mark(3)), uncommitted}, false},
	})
}

func TestCauseInAllGroups(t *testing.T) {
	auditIsAt := func(offset int64) edit {
		return func(e *Evidence) {
			e.Rec.Trace.Inputs[orders] = trace.Input{Groups: map[string]int64{"billing": 2, "audit": offset}}
		}
	}
	checkMistakes(t, func(e *Evidence) *Cause { return e.ofAllGroups(nil) }, cases[Mistake]{
		"both have committed before a kill": {[]edit{auditIsAt(2), firstEnds(lifecycle.Killed)}, CommitsEarly},
		"one has not committed":             {[]edit{auditIsAt(1), firstEnds(lifecycle.Killed)}, ""},
		"the sweep has stopped the program": {[]edit{auditIsAt(2), firstEnds(lifecycle.Stopped)}, ""},
		"the program still runs":            {[]edit{auditIsAt(2)}, ""},
	})
}

func TestPassedInRetryTopic(t *testing.T) {
	killed := func(e *Evidence) { e.Rec.Retry = recording.Retry{Topic: "later", Killed: true} }
	deferred := sent(1)
	deferred.Topic, deferred.ToSink = "later", false
	checkMistakes(t, (*Evidence).passedInRetryTopic, cases[Mistake]{
		"the record was in that topic": {[]edit{killed, takes(deferred)}, CommitsRetryEarly},
		"it was never there":           {[]edit{killed}, ""},
	})
}

func TestGivesUp(t *testing.T) {
	calls := func(fault string, records ...int) []edit {
		return []edit{func(e *Evidence) {
			e.Rec.Cell.Fault = fault
			for _, record := range records {
				call := failed(stored(1, "INSERT INTO ledger"))
				call.Inputs = []int{record}
				e.Rec.Acts = append(e.Rec.Acts, *call.Act)
			}
		}}
	}
	checkMistakes(t, func(e *Evidence) *Cause { return GivesUp(e.Rec, e.Commit.Seconds) }, cases[Mistake]{
		"three attempts in an outage": {calls(cell.Outage, 1, 1, 1), CommitsPastFailure},
		"one attempt":                 {calls(cell.Outage, 1), ""},
		"one attempt for each record": {calls(cell.Outage, 0, 1), ""},
		"attempts after the commit":   {append(calls(cell.Outage, 1, 1), func(e *Evidence) { e.Commit.Seconds = 0 }), ""},
		"no outage":                   {calls("cut", 1, 1, 1), ""},
	})
}

func TestCallFailedBeforeCommit(t *testing.T) {
	fetch, commit := stepAt(0, story.Delivery), stepAt(5, story.Commit)
	insert := func(seconds float64) story.Step { return stored(seconds, "INSERT INTO ledger") }
	check(t, (*Evidence).callFailedBeforeCommit, cases[bool]{
		"no retry":               {[]edit{takes(fetch, failed(insert(1)), commit)}, true},
		"the retry fails, too":   {[]edit{takes(fetch, failed(insert(1)), failed(insert(2)), commit)}, true},
		"the retry succeeds":     {[]edit{takes(fetch, failed(insert(1)), insert(2), commit)}, false},
		"a second call is usual": {[]edit{usuallyTakes(fetch, insert(1), insert(2), commit), takes(fetch, failed(insert(1)), insert(2), commit)}, true},
	})
}

func TestCommittedBeforeRetry(t *testing.T) {
	fetch, commit := stepAt(0, story.Delivery), stepAt(5, story.Commit)
	insert := func(seconds float64) story.Step { return stored(seconds, "INSERT INTO ledger") }
	checkMistakes(t, (*Evidence).committedBeforeRetry, cases[Mistake]{
		"a retry follows the commit": {[]edit{takes(fetch, failed(insert(1)), commit, failed(insert(6)))}, CommitsPastFailure},
		"no retry":                   {[]edit{takes(fetch, failed(insert(1)), commit)}, ""},
		"another process calls":      {[]edit{takes(fetch, failed(insert(1)), commit, by(1, insert(6)))}, ""},
		"the later call is usual":    {[]edit{usuallyTakes(fetch, insert(1), commit, insert(6)), takes(fetch, failed(insert(1)), commit, insert(6))}, ""},
	})
}

func TestCommitsAtExit(t *testing.T) {
	fails, exits := takes(failed(sent(2))), firstEnds(lifecycle.Exited)
	writes := func(s story.Step) edit { return func(e *Evidence) { e.Rec.Acts = append(e.Rec.Acts, *s.Act) } }
	check(t, (*Evidence).commitsAtExit, cases[bool]{
		"it exits after a failure":    {[]edit{fails, exits, writes(sent(1)), writes(failed(sent(3)))}, true},
		"the next process writes":     {[]edit{fails, exits, writes(by(1, sent(6)))}, true},
		"it has gone on before":       {[]edit{fails, exits, writes(sent(3))}, false},
		"it is killed":                {[]edit{fails, firstEnds(lifecycle.Killed)}, false},
		"it exits without any commit": {[]edit{fails, exits, uncommitted}, false},
	})
}

func TestOfRelay(t *testing.T) {
	insert := func(seconds float64, process string) story.Step {
		s := stored(seconds, "INSERT INTO outbox")
		s.Process = process
		return s
	}
	send := sent(2)
	send.Process = "relay"
	inTable := func(e *Evidence) { e.sink = compare.TableSink }
	checkMistakes(t, (*Evidence).ofRelay, cases[Mistake]{
		"the row is stored":                 {[]edit{usuallyTakes(insert(1, "api"), send), takes(insert(1, "api"))}, RelayDrops},
		"the row is missing":                {[]edit{usuallyTakes(insert(1, "api"), send)}, ""},
		"the row usually follows the send":  {[]edit{usuallyTakes(send, insert(3, "api")), takes(insert(3, "api"))}, ""},
		"the sender stores the row itself":  {[]edit{usuallyTakes(insert(1, "relay"), send), takes(insert(1, "relay"))}, ""},
		"the missing output is in no topic": {[]edit{usuallyTakes(insert(1, "api"), send), takes(insert(1, "api")), inTable}, ""},
	})
}

func TestExplainsCount(t *testing.T) {
	reread, fails := func(e *Evidence) { e.Reread = true }, takes(failed(sent(1)))
	check(t, (*Evidence).explainsCount, cases[bool]{
		"too few after a failure":           {[]edit{fails}, true},
		"too few after a second delivery":   {[]edit{fails, reread}, false},
		"too many after a second delivery":  {[]edit{isA(compare.Duplicated), reread}, true},
		"too many, with only a failed step": {[]edit{isA(compare.Duplicated), fails}, false},
	})
}

// The finding only counts outputs, and both events have the id o-1.
func TestSiblingOfCountedLoss(t *testing.T) {
	events := func(values ...string) edit {
		return func(e *Evidence) {
			e.Base.Spec.Input.Index = compare.NewIndex([]compare.Input{
				{Record: compare.Record{Value: []byte(values[0])}}, {Record: compare.Record{Value: []byte(values[1])}}, {Record: compare.Record{Value: []byte("o-9")}},
			})
			e.record, e.Finding.Subjects = compare.NoInput, nil
		}
	}
	siblings := func(e *Evidence) int {
		e.findSibling(1)
		return len(e.siblings)
	}
	check(t, siblings, cases[int]{
		"the events share an id":   {[]edit{events("o-1", "o-1")}, 2},
		"each has its own":         {[]edit{events("o-1", "o-2")}, 0},
		"the finding is an amount": {[]edit{events("o-1", "o-1"), isA(compare.WrongValue)}, 0},
	})
}
