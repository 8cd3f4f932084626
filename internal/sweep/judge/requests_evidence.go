package judge

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/state"
)

// This file gathers the evidence for the differences of an application, whose units are requests.

// An assessment is a match whose differences are sorted into those that break a promise and those with an excuse.
type assessment struct {
	shortfall.Match
	breaking []state.Difference // that break a promise
	excused  []excused
}

// An excused is the differences of one request that have one excuse.
type excused struct {
	*excuse
	request     int
	differences []state.Difference
}

// A stateDiff has what is known about the differences from one expected state.
type stateDiff struct {
	*endState
	shortfall.Match
	owners  map[string][]int // by row
	fates   map[int]*excuse  // by request
	covered map[string]int   // how many missing rows the fates have explained, by row
}

// assess looks for an excuse for each difference from an expected state.
func (end *endState) assess(e *baseline.Expected) assessment {
	a := assessment{Match: end.closestOf([]*baseline.Expected{e}, end.got)}
	all := slices.Concat(a.Differences, end.Comparer.CompareExtraFields(a.Want, end.got))
	all = slices.DeleteFunc(all, end.isToleratedRepeat)

	diff := &stateDiff{endState: end, Match: a.Match, owners: map[string][]int{}, fates: map[int]*excuse{}, covered: map[string]int{}}
	diff.findFates(all[:min(len(all), shortfall.MaxExamined)])
	for n, d := range all {
		x := evidence{Difference: d.Difference}
		x.mayRepeat, _ = end.Promise(d.Sink)
		request := end.hit
		if n < shortfall.MaxExamined {
			request = diff.complete(&x, d)
		}
		if why := x.excuse(); why != nil {
			a.addExcused(request, why, d)
		} else {
			a.breaking = append(a.breaking, d)
		}
	}
	return a
}

// addExcused adds a difference to the group with the same request and excuse, or begins that group.
func (a *assessment) addExcused(request int, why *excuse, d state.Difference) {
	for i, g := range a.excused {
		if g.request == request && *g.excuse == *why {
			a.excused[i].differences = append(g.differences, d)
			return
		}
	}
	a.excused = append(a.excused, excused{excuse: why, request: request, differences: []state.Difference{d}})
}

// complete fills in the evidence for a difference, and returns the request that it is about.
func (diff *stateDiff) complete(x *evidence, d state.Difference) (request int) {
	if d.Kind == state.Repeated {
		return diff.hit
	}
	if d.Kind == compare.WrongValue {
		w := diff.compareWrites(diff.ownersOf(d), d.Sink)
		x.couldRepeat = w.more || !w.areKnown
		x.Means = diff.meaningOf(d)
		x.isRecounted = d.HasGrown() && diff.mayCountAttempts(d.Sink, w)
	}
	request, fate := diff.fateBehind(d)
	if fate != nil && fate.outcome != cell.Undecided { // the request is given up or moved for certain
		x.undone = fate
		return request
	}
	x.undone = cmp.Or(diff.asHealed(d), fate, stillLeased(diff.rec, diff.base.Spec.Wait), diff.asDeleted(d), diff.asUntried(), diff.asOtherOrder(d), diff.asOvertaken(d))
	if x.undone == fate {
		return request
	}
	return diff.hit // the other excuses are about the whole run
}

// mayCountAttempts reports whether a counter that has grown in a sink may count attempts, and not repeated work. w are the writes to the sink.
func (diff *stateDiff) mayCountAttempts(sink string, w writes) bool {
	if phrase.IsTopic(sink) || slices.Contains(diff.Polled, sink) { // such as an event, or its row in an outbox
		return true
	}
	return w.areComplete() && !w.more
}

// ownersOf returns the requests that write the row of a difference without faults. If none does, it returns the request that the fault has hit.
func (diff *stateDiff) ownersOf(d state.Difference) []int {
	row := d.Row()
	owners, isCached := diff.owners[row]
	if !isCached {
		steps := diff.Expected.Steps
		if d.Kind == compare.Unexpected { // the expected state may leave the row's request out, so search the run with all requests
			steps = diff.Whole.Steps
		}
		owners = diff.Comparer.Owners(steps, &d)
		diff.owners[row] = owners
	}
	if len(owners) == 0 {
		return []int{diff.hit}
	}
	return owners
}

// meaningOf returns whether a wrong amount shows that the request with the fault is Lost or Duplicated, or "" if it shows neither.
// For example, the request raises a balance from 100 to 130. Then 100 means Lost, and 160 means Duplicated.
func (diff *stateDiff) meaningOf(d state.Difference) compare.Kind {
	if !isWrongAmount(d.Subject) {
		return d.Means // an array shows that by itself
	}
	for _, without := range diff.StatesWithout(diff.hit) {
		if d.IsRightIn(without) {
			return compare.Lost
		}
		if d.IsMultiple(diff.amountAdded(d, without)) {
			return compare.Duplicated
		}
	}
	return ""
}

// amountAdded returns how much a request adds to the field of d: the expected value, minus the value in the state without the request.
func (diff *stateDiff) amountAdded(d state.Difference, without state.View) float64 {
	amount, _ := strconv.ParseFloat(d.Want, 64)
	for _, change := range diff.Comparer.Compare(without, diff.Want) {
		isSameRowAndField := change.Field == d.Field && change.IsAsWanted(&d)
		if !isSameRowAndField {
			continue
		}
		if valueWithout, err := strconv.ParseFloat(change.Want, 64); err == nil {
			amount -= valueWithout
		}
	}
	return amount
}

// asHealed excuses a difference that is gone after the sweep has restarted all processes at the end of the run.
// For example, a relay stops working after an error, but stays alive, and sends its rows after the restart.
func (diff *stateDiff) asHealed(d state.Difference) *excuse {
	if diff.restarted == nil {
		return nil
	}
	isHealed := diff.isCorrectedByRestart(d) || diff.closestOf(diff.allowed, diff.restarted).IsRight()
	if !isHealed {
		return nil
	}
	return &excuse{
		outcome: cell.Stalled, why: "its work was done only after a restart, which followed a silence of " + diff.rec.Silence.Round(time.Second).String(),
		advice: "let a process exit after an error from which it does not recover, or fail its health check; if it retries later, " + offerWait(diff.base.Spec.Wait),
	}
}

// isCorrectedByRestart reports whether a difference is gone after the final restart, and nothing is missing then.
func (diff *stateDiff) isCorrectedByRestart(d state.Difference) bool {
	after := diff.closestOf([]*baseline.Expected{diff.Expected}, diff.restarted)
	remains := slices.ContainsFunc(after.Differences, func(other state.Difference) bool { return other.Kind == d.Kind && other.Row() == d.Row() })
	if remains {
		return false
	}
	// Work that the restart has repeated does not count, because the restart is a second fault.
	hasCaughtUp := slices.ContainsFunc(diff.Differences, isLost) && !slices.ContainsFunc(after.Differences, isLost)
	return after.IsRight() || hasCaughtUp
}

var untriedStates = &excuse{
	outcome: cell.Undecided, why: "so many requests have failed that not all states were tried which they allow", advice: "find out why the later requests fail, or send fewer",
}

// asUntried leaves a difference undecided if so many requests have failed that the sweep has not tried each combination of leaving them out.
func (diff *stateDiff) asUntried() *excuse {
	_, isAll := diff.Combinations(diff.rec.Requests.Exchanges)
	if !isAll {
		return untriedStates
	}
	return nil
}

// isOfLeftOut reports whether a wrong value is the work of a request that the expected state leaves out.
// For example, a cancellation that is half done has written CANCELLED. That status is its usual work, and must not pass for a recorded failure.
func (diff *stateDiff) isOfLeftOut(d state.Difference) bool {
	if d.Kind != compare.WrongValue || diff.Expected == diff.Whole {
		return false
	}
	afterAllRequests := diff.Whole.Steps[len(diff.Whole.Steps)-1]
	return d.IsRightIn(afterAllRequests)
}

// asOvertaken leaves a wrong value undecided if the sweep has sent the next request before the work of an earlier one was done.
// The work may then be done in another order, which changes values such as a running total.
func (diff *stateDiff) asOvertaken(d state.Difference) *excuse {
	if !diff.rec.Requests.Overtaken {
		return nil
	}
	for _, other := range diff.Differences {
		if other.Kind != compare.WrongValue && !diff.Tolerates(other) {
			return nil // another order does not explain a missing or an extra row
		}
	}
	hasOtherCause := diff.isOfLeftOut(d) || d.Role == compare.Unset || diff.meaningOf(d) == compare.Duplicated
	if hasOtherCause {
		return nil
	}
	return &excuse{outcome: cell.Undecided, why: "its effects came after those of later requests", advice: "if the application only takes longer to recover, " + offerWait(diff.base.Spec.Wait)}
}
