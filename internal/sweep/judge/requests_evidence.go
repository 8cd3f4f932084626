package judge

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/state"
)

// This file gathers the evidence for the differences of an application, whose units are requests.

// An assessment is a match whose differences are sorted into those that break a promise and those with an excuse.
type assessment struct {
	baseline.Match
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
	baseline.Match
	owners  map[string][]int // by row
	fates   map[int]*excuse  // by request
	covered map[string]int   // how many missing rows the fates have explained, by row
}

// assess looks for an excuse for each difference from an expected state.
func (end *endState) assess(e *baseline.Expected) assessment {
	a := assessment{Match: end.closestOf([]*baseline.Expected{e}, end.got)}
	all := slices.DeleteFunc(slices.Concat(a.Differences, end.Lens.CompareExtraFields(a.Want, end.got)), func(d state.Difference) bool { return d.Kind == state.Repeated && end.Tolerates(d) })
	diff := &stateDiff{endState: end, Match: a.Match, owners: map[string][]int{}, fates: map[int]*excuse{}, covered: map[string]int{}}
	diff.findFates(all[:min(len(all), baseline.MaxExamined)])
	for n, d := range all {
		x, request := evidence{Difference: d.Difference}, end.hit
		x.mayRepeat, _ = end.Promise(d.Sink)
		if n < baseline.MaxExamined {
			request = diff.complete(&x, d)
		}
		why := x.excuse()
		if why == nil {
			a.breaking = append(a.breaking, d)
			continue
		}
		i := slices.IndexFunc(a.excused, func(g excused) bool { return g.request == request && *g.excuse == *why })
		if i < 0 {
			i, a.excused = len(a.excused), append(a.excused, excused{excuse: why, request: request})
		}
		a.excused[i].differences = append(a.excused[i].differences, d)
	}
	return a
}

// complete fills in the evidence for a difference, and returns the request that it is about.
func (diff *stateDiff) complete(x *evidence, d state.Difference) (request int) {
	if d.Kind == state.Repeated {
		return diff.hit
	}
	if d.Kind == compare.WrongValue {
		w := diff.compareWrites(diff.ownersOf(d), d.Sink)
		x.couldRepeat, x.Means = w.more || !w.areKnown, diff.meaningOf(d)
		hasUsualWrites := w.areComplete() && !w.more
		x.isRecounted = d.HasGrown() && (phrase.IsTopic(d.Sink) || slices.Contains(diff.Polled, d.Sink) || hasUsualWrites)
	}
	request, fate := diff.fateBehind(d)
	if fate != nil && fate.outcome != cell.Undecided {
		x.undone = fate
		return request
	}
	x.undone = cmp.Or(diff.asHealed(d), fate, stillLeased(diff.rec), diff.asDeleted(d), diff.asUntried(), diff.asOtherOrder(d), diff.asOvertaken(d))
	if x.undone != fate {
		request = diff.hit
	}
	return request
}

// ownersOf returns the requests that write the row of a difference without faults, or else the one with the fault.
func (diff *stateDiff) ownersOf(d state.Difference) []int {
	row, steps := d.Row(), diff.Expected.Steps
	if d.Kind == compare.Unexpected { // it may be that of a request which the state leaves out
		steps = diff.Whole.Steps
	}
	if _, ok := diff.owners[row]; !ok {
		diff.owners[row] = diff.Lens.Owners(steps, &d)
	}
	if len(diff.owners[row]) == 0 {
		return []int{diff.hit}
	}
	return diff.owners[row]
}

// meaningOf returns Duplicated if a wrong amount has that of the request with the fault more than once, and Lost if it lacks it.
func (diff *stateDiff) meaningOf(d state.Difference) compare.Kind {
	if d.Excess == 0 {
		return ""
	}
	for _, without := range diff.StatesWithout(diff.hit) {
		if d.IsRightIn(without) {
			return compare.Lost
		}
		amount, _ := strconv.ParseFloat(d.Want, 64)
		for _, other := range diff.Lens.Compare(without, diff.Want) {
			if before, err := strconv.ParseFloat(other.Want, 64); err == nil && other.Field == d.Field && other.IsAsWanted(&d) {
				amount -= before
			}
		}
		if d.IsMultiple(amount) {
			return compare.Duplicated
		}
	}
	return ""
}

// asHealed explains what the restart at the end has corrected, if nothing is missing then. What that has repeated does not count, because it is a second fault.
func (diff *stateDiff) asHealed(d state.Difference) *excuse {
	if diff.restarted == nil {
		return nil
	}
	isLost := func(d state.Difference) bool { return d.Kind == compare.Lost }
	after := diff.closestOf([]*baseline.Expected{diff.Expected}, diff.restarted)
	remains := func(other state.Difference) bool { return other.Kind == d.Kind && other.Row() == d.Row() }
	hasCaughtUp := after.IsRight() || slices.ContainsFunc(diff.Differences, isLost) && !slices.ContainsFunc(after.Differences, isLost)
	isCorrected := hasCaughtUp && !slices.ContainsFunc(after.Differences, remains)
	if !isCorrected && !diff.closestOf(diff.allowed, diff.restarted).IsRight() {
		return nil
	}
	return &excuse{
		outcome: cell.Stalled, why: "its work was done only after a restart, which followed a silence of " + diff.rec.Silence.Round(time.Second).String(),
		advice: "let a process exit after an error from which it does not recover, or fail its health check; if it retries later, use --wait",
	}
}

var untriedStates = &excuse{
	outcome: cell.Undecided, why: "so many requests have failed that not all states were tried which they allow", advice: "find out why the later requests fail, or send fewer",
}

func (diff *stateDiff) asUntried() *excuse {
	_, isAll := diff.Combinations(diff.rec.Requests.Exchanges)
	if !isAll {
		return untriedStates
	}
	return nil
}

// isOfLeftOut reports whether a wrong value is a part of a request that the state leaves out: the run with all requests ends with it.
func (diff *stateDiff) isOfLeftOut(d state.Difference) bool {
	return d.Kind == compare.WrongValue && diff.Expected != diff.Whole && d.IsRightIn(diff.Whole.Steps[len(diff.Whole.Steps)-1])
}

// asOvertaken explains a wrong value by the order of the work, if only values differ.
func (diff *stateDiff) asOvertaken(d state.Difference) *excuse {
	isRow := func(other state.Difference) bool { return other.Kind != compare.WrongValue && !diff.Tolerates(other) }
	if !diff.rec.Requests.Overtaken || slices.ContainsFunc(diff.Differences, isRow) {
		return nil
	}
	hasOtherCause := diff.isOfLeftOut(d) || d.Role == compare.Unset || diff.meaningOf(d) == compare.Duplicated
	if hasOtherCause {
		return nil
	}
	return &excuse{outcome: cell.Undecided, why: "its effects came after those of later requests", advice: "if the application only takes longer to recover, use --wait"}
}
