package verdict

import (
	"slices"
	"strings"
)

// A Result is what a run or a test comes to.
type Result string

// The three results.
const (
	ResultPassed    Result = "passed"    // nothing went wrong
	ResultUndecided Result = "undecided" // something may have gone wrong, and the run has no proof
	ResultFailed    Result = "failed"    // the run has proved lost, repeated or wrong work
)

// Word is the result as a text for people has it, such as UNDECIDED.
func (r Result) Word() string { return strings.ToUpper(string(r)) }

// Worse returns the result of a run that has two.
func Worse(a, b Result) Result {
	if a == ResultFailed || b == ResultPassed {
		return a
	}
	return b
}

// Result judges a single run, or one topic of it, by its state. NewReport has weighed the findings and the doubts for that state.
func (s State) Result() Result {
	switch {
	case s.Passed():
		return ResultPassed
	case s == NotExactlyOnce:
		return ResultFailed
	}
	return ResultUndecided
}

// Passed reports whether the records are as they were promised.
func (s State) Passed() bool { return s == ExactlyOnce || s == AtLeastOnce }

// states lists the states, the worst last. Pending outranks Undecided, because a verdict that waits may still find proof.
var states = []State{ExactlyOnce, AtLeastOnce, Undecided, Pending, NotExactlyOnce}

func (t *Topic) summarize() {
	t.checkDistinct()
	switch {
	case t.failed():
		t.State = NotExactlyOnce
	case t.Pending > 0 || t.incomplete || t.Counts.Unknown > 0:
		t.State = Pending
	case t.strict && len(t.Doubts) > 0:
		t.State = NotExactlyOnce
	case t.isDoubted():
		t.State = Undecided
	case len(t.Totals) > 0 || t.mayRepeat:
		t.State = AtLeastOnce
	default:
		t.State = ExactlyOnce
	}
}

// failed reports whether a finding proves that the promise is broken.
func (t *Topic) failed() bool {
	for kind := range t.Totals {
		switch {
		case t.promise.Allows(kind):
		case kind == WrongCount && t.surplusAllowed():
		case kind == ProbablyDuplicated && t.isSuspected():
		case t.Totals[kind] <= t.unproven[kind]:
		default:
			return true
		}
	}
	return false
}

// isDoubted reports whether the topic may have damage that the run does not prove.
func (t *Topic) isDoubted() bool {
	return t.isSuspected() || t.hasUnproven() || slices.ContainsFunc(t.Doubts, func(d Doubt) bool { return !d.Excused })
}

// isSuspected reports whether the topic has probable duplicates that break its promise, and no expected number that would prove them.
func (t *Topic) isSuspected() bool {
	if t.Expected != nil || t.strict {
		return false
	}
	return t.Totals[ProbablyDuplicated] > 0 && !t.promise.Allows(ProbablyDuplicated)
}

// HasUnnoticedDamage reports whether a topic has a proved finding that breaks its promise, and of which no client gets an error.
func HasUnnoticedDamage(t Topic) bool {
	return slices.ContainsFunc(t.Findings, func(f Finding) bool {
		isUnnoticed := f.Kind == FalselyAcknowledged || f.Kind == Duplicated || f.Kind == CommittedTwice
		return isUnnoticed && !f.Guess && !t.promise.Allows(f.Kind)
	})
}

// MarkIncomplete makes the report pending, unless there are findings: not everything was judged.
func (r *Report) MarkIncomplete() {
	r.incomplete = true
	r.Summarize()
}

// Summarize sets the state of the report by those of its topics.
func (r *Report) Summarize() {
	r.State = ExactlyOnce
	caughtUp := OnlyConsumed(r) && !slices.ContainsFunc(r.Groups, func(g Group) bool { return g.Lag > 0 })
	hasOnlyIgnored := r.Suite != nil && len(r.Ignored) > 0 // usual in a suite, and no reason to wait for other records
	awaitsRecords := len(r.Topics) == 0 && !r.final && !caughtUp && !hasOnlyIgnored
	if awaitsRecords || r.incomplete {
		r.State = Pending
	}
	for i := range r.Topics {
		if state := r.Topics[i].State; slices.Index(states, state) > slices.Index(states, r.State) {
			r.State = state
		}
	}
}
