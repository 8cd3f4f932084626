package judge

import (
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/state"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file has what is special to a cell in which two requests overlap. Either order of the two is right.

// second returns the request that has overlapped with the one of the fault, or 0.
func (end *endState) second() int { return end.rec.Requests.Exchanges[end.hit].Second }

// withPartner adds the other request of the pair to one of them, because their writes are mixed.
func (end *endState) withPartner(requests []int) []int {
	isOfPair := func(i int) bool { return i == end.hit || i == end.second() }
	if end.second() == 0 || !slices.ContainsFunc(requests, isOfPair) {
		return requests
	}
	return append(slices.DeleteFunc(slices.Clone(requests), isOfPair), end.hit, end.second())
}

var mixedOrders = &excuse{
	outcome: cell.Undecided, why: "each field is as in one order of the two requests, but no order fits all",
	advice: "check whether these values may go together; if not, lock what a request reads before it writes",
}

// asOtherOrder explains a wrong value that is right if the two requests come in another order. It does not if each order refuses one of
// those that the cell has confirmed.
func (diff *stateDiff) asOtherOrder(d state.Difference) *excuse {
	confirmsAsMuch := func(e *baseline.Expected) bool {
		isRefused := func(i int) bool {
			return recording.IsGood(diff.rec.Requests.Exchanges[i].Status) && !recording.IsGood(e.Statuses[i])
		}
		return !isRefused(diff.hit) && !isRefused(diff.second())
	}
	if diff.second() == 0 || d.Kind != compare.WrongValue || !slices.ContainsFunc(diff.allowed, confirmsAsMuch) {
		return nil
	}
	isWrongToo := func(other state.Difference) bool {
		return other.Row() == d.Row() && (other.Kind != compare.WrongValue || other.Field == d.Field)
	}
	for _, e := range diff.allowed {
		sendsSame := slices.EqualFunc(e.Statuses, diff.Expected.Statuses, func(a, b int) bool { return (a == 0) == (b == 0) })
		if e != diff.Expected && sendsSame && !slices.ContainsFunc(diff.closestOf([]*baseline.Expected{e}, diff.got).Differences, isWrongToo) {
			return mixedOrders
		}
	}
	return nil
}

// overlapProblem describes a loss, or else the first write that is wrong. The other differences follow from that.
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

func (end *endState) withSecond(p Problem) Problem {
	x, usual := end.rec.Requests.Exchanges[end.second()], end.Whole.Statuses[end.second()]
	other := fmt.Sprintf("the other request, %s, %s", end.Requests[end.second()], x)
	if x.Status != usual {
		other += fmt.Sprintf(", and %d without faults", usual)
	}
	p.Because = phrase.JoinClauses(other, p.Because)
	return p
}

// sendsBeforeCommit reports whether the process of the held write has sent a record for the request before.
func (end *endState) sendsBeforeCommit() bool {
	acts := recording.ActsOf(end.rec, end.hit)
	held := slices.IndexFunc(acts, func(a trace.Act) bool { return a.Fault != "" })
	return held >= 0 && slices.ContainsFunc(acts, func(a trace.Act) bool {
		return a.Kind == trace.Written && a.Instance == acts[held].Instance && a.Seconds < acts[held].Seconds
	})
}

func (end *endState) cureForOverlap(d state.Difference) cause.Cause {
	acts, isSink, hasConsumer := recording.ActsOf(end.Usual, end.hit), recording.WritesTo(d.Sink, end.Usual.Name), false
	for i := range acts {
		hasConsumer = hasConsumer || acts[i].Writes && isSink(&acts[i]) && baseline.IsByConsumer(acts, i)
	}
	switch w := end.writerOfRows(end.hit, d); {
	case hasConsumer && end.sendsBeforeCommit():
		return cause.Cause{Mistake: cause.WritesApart, Process: end.rec.Cell.Process, Advice: useOutbox + ". Now a consumer can get the event before its row is committed"}
	case !w.isKnown || w.isConsumer || hasConsumer && end.rec.Cell.Fault != cell.LostUpdate:
	case w.isRelay && d.Kind == compare.Lost && phrase.IsTopic(d.Sink):
		return w.cure(cause.RelayPasses, "let the relay mark or delete each row that it has sent, and not read from its last id or time on: a row with a lower id or an earlier time can be committed later")
	case phrase.IsTable(d.Sink):
		return w.cure(cause.LosesUpdate, "lock the row when you read it (SELECT ... FOR UPDATE), check and change it in one statement, or compare a version: two requests can both act on the same old value")
	}
	return cause.Cause{}
}
