package judge

import (
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/state"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file has what is special to a cell in which two requests overlap. Either order of the two is right.

// overlaps reports whether the cell has sent two requests at once.
func (end *endState) overlaps() bool { return end.second() > 0 }

// second returns the request that was sent while the sweep held the request end.hit. It is a later request, so 0 means that there is none.
func (end *endState) second() int { return end.rec.Requests.Exchanges[end.hit].Second }

// withPartner completes a list that has one of the two overlapping requests with the other, because their writes are mixed in the trace.
func (end *endState) withPartner(requests []int) []int {
	isOfPair := func(i int) bool { return i == end.hit || i == end.second() }
	if !end.overlaps() || !slices.ContainsFunc(requests, isOfPair) {
		return requests
	}
	others := lists.Filter(requests, func(i int) bool { return !isOfPair(i) })
	return append(others, end.hit, end.second())
}

var mixedOrders = &excuse{
	outcome: cell.Undecided, why: "each field is as in one order of the two requests, but no order fits all",
	advice: "check whether these values may go together; if not, lock what a request reads before it writes",
}

// asOtherOrder leaves a wrong value undecided if it is right when the two overlapping requests come in the other order.
func (diff *stateDiff) asOtherOrder(d state.Difference) *excuse {
	if !diff.overlaps() || d.Kind != compare.WrongValue {
		return nil
	}
	if !slices.ContainsFunc(diff.allowed, diff.allowsSuccesses) {
		return nil // for example, both requests have bought the last item, and each order rejects one of them
	}
	isWrongToo := func(other state.Difference) bool {
		return other.Row() == d.Row() && (other.Kind != compare.WrongValue || other.Field == d.Field)
	}
	for _, e := range diff.allowed {
		isOtherOrder := e != diff.Expected && sendSameRequests(e, diff.Expected)
		if !isOtherOrder {
			continue
		}
		match := diff.closestOf([]*baseline.Expected{e}, diff.got)
		if !slices.ContainsFunc(match.Differences, isWrongToo) {
			return mixedOrders
		}
	}
	return nil
}

// allowsSuccesses reports whether each of the two overlapping requests that has succeeded in the cell also succeeds in an expected state.
func (end *endState) allowsSuccesses(e *baseline.Expected) bool {
	for _, request := range []int{end.hit, end.second()} {
		if recording.IsGood(end.rec.Requests.Exchanges[request].Status) && !recording.IsGood(e.Statuses[request]) {
			return false
		}
	}
	return true
}

// sendSameRequests reports whether two expected states leave out the same requests.
func sendSameRequests(a, b *baseline.Expected) bool {
	return slices.EqualFunc(a.Statuses, b.Statuses, func(x, y int) bool { return (x == statusLeftOut) == (y == statusLeftOut) })
}

// overlapProblem returns the one problem of two overlapping requests: a loss, or else the first write that is wrong. The other differences follow from it.
func (end *endState) overlapProblem() Problem {
	lost := end.wrong(end.best, compare.Lost)
	if len(lost) > 0 {
		request, own := end.inFlowOrder(lost)
		return end.withSecond(end.problem(cell.Lost, request, own[0], ", but it "+end.lackText(request, own), end.cureForOverlap(own[0])))
	}
	d := end.sorted(end.hit, state.Merge(end.best.breaking))[0]
	if d.Kind == compare.WrongValue {
		return end.withSecond(end.problem(cell.WrongValue, end.hit, d, ", but "+end.valueText(d), end.cureForOverlap(d)))
	}
	what := fmt.Sprintf(", but %s has %s more than if two requests come one after the other", phrase.PlaceName(d.Sink), text.Plural(d.Rows, "row"))
	outcome := cell.Duplicated
	if d.Kind == compare.Unexpected {
		outcome = cell.Unexpected
	}
	return end.withSecond(end.problem(outcome, end.hit, d, what, end.cureForOverlap(d)))
}

// withSecond adds the second of two overlapping requests and its response to the text of a problem.
func (end *endState) withSecond(p Problem) Problem {
	x, usual := end.rec.Requests.Exchanges[end.second()], end.Whole.Statuses[end.second()]
	other := fmt.Sprintf("the other request, %s, %s", end.Requests[end.second()], x)
	if x.Status != usual {
		other += fmt.Sprintf(", and %d without faults", usual)
	}
	p.SetBecause(phrase.Say(other).With(p.Reasons...))
	return p
}

// sendsBeforeCommit reports whether a process has produced a record before the database write that the sweep has held.
// A consumer can then get the event before its row is committed.
func (end *endState) sendsBeforeCommit() bool {
	acts := recording.ActsOf(end.rec, end.hit)
	held := slices.IndexFunc(acts, func(a trace.Act) bool { return a.Fault != "" })
	return held >= 0 && slices.ContainsFunc(acts, func(a trace.Act) bool {
		return a.Kind == trace.Written && a.Instance == acts[held].Instance && a.Seconds < acts[held].Seconds
	})
}

// cureForOverlap returns what to do about a difference that two overlapping requests have caused.
func (end *endState) cureForOverlap(d state.Difference) cause.Cause {
	hasConsumer := end.consumerWritesTo(d.Sink)
	if hasConsumer && end.sendsBeforeCommit() {
		return cause.Cause{Mistake: cause.WritesApart, Process: end.rec.Cell.Process, Advice: useOutbox + ". Now a consumer can get the event before its row is committed"}
	}
	w := end.writerOfRows(end.hit, d)
	if !w.isKnown || w.isConsumer {
		return cause.Cause{} // the advice below is for a handler or a relay
	}
	if hasConsumer && end.rec.Cell.Fault != trial.LostUpdate {
		return cause.Cause{} // the consumer's write may be the wrong one
	}
	switch {
	case w.isRelay && d.Kind == compare.Lost && phrase.IsTopic(d.Sink):
		return w.cure(cause.RelayPasses, "let the relay mark or delete each row that it has sent, and not read from its last id or time on: a row with a lower id or an earlier time can be committed later")
	case phrase.IsTable(d.Sink):
		return w.cure(cause.LosesUpdate, "lock the row when you read it (SELECT ... FOR UPDATE), check and change it in one statement, or compare a version: two requests can both act on the same old value")
	}
	return cause.Cause{}
}

// consumerWritesTo reports whether a consumer usually writes to a sink for the request that the fault has hit.
func (end *endState) consumerWritesTo(sink string) bool {
	acts, isSink := recording.ActsOf(end.Usual, end.hit), recording.WritesTo(sink, end.Usual.Name)
	for i := range acts {
		if acts[i].Writes && isSink(&acts[i]) && baseline.IsByConsumer(acts, i) {
			return true
		}
	}
	return false
}
