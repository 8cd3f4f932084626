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

// A plea is a match with the ruling on each of its differences.
type plea struct {
	baseline.Match
	held    []state.Difference // that break a promise
	excused []excused
}

// An excused is the differences of one request that have one excuse.
type excused struct {
	*excuse
	request     int
	differences []state.Difference
}

// An inquiry has what is known about the differences from one expected state.
type inquiry struct {
	*hearing
	baseline.Match
	owners  map[string][]int // by row
	fates   map[int]*excuse  // by request
	covered map[string]int   // how many missing rows the fates have explained, by row
}

// plead rules on each difference from an expected state.
func (h *hearing) plead(e *baseline.Expected) plea {
	p := plea{Match: h.closestOf([]*baseline.Expected{e}, h.got)}
	all := slices.DeleteFunc(slices.Concat(p.Differences, h.Lens.Asides(p.Want, h.got)), func(d state.Difference) bool { return d.Kind == state.Repeated && h.Tolerates(d) })
	q := &inquiry{hearing: h, Match: p.Match, owners: map[string][]int{}, fates: map[int]*excuse{}, covered: map[string]int{}}
	q.findFates(all[:min(len(all), baseline.MaxExamined)])
	for n, d := range all {
		x, request := exhibit{Difference: d.Difference}, h.hit
		x.mayRepeat, _ = h.Promise(d.Sink)
		if n < baseline.MaxExamined {
			request = q.complete(&x, d)
		}
		why := x.excuse()
		if why == nil {
			p.held = append(p.held, d)
			continue
		}
		i := slices.IndexFunc(p.excused, func(g excused) bool { return g.request == request && *g.excuse == *why })
		if i < 0 {
			i, p.excused = len(p.excused), append(p.excused, excused{excuse: why, request: request})
		}
		p.excused[i].differences = append(p.excused[i].differences, d)
	}
	return p
}

// complete adds the evidence to an exhibit, and returns the request that it is about.
func (q *inquiry) complete(x *exhibit, d state.Difference) (request int) {
	if d.Kind == state.Repeated {
		return q.hit
	}
	if d.Kind == compare.WrongValue {
		w := q.writesOf(q.ownersOf(d), d.Sink)
		x.couldRepeat, x.Means = w.more || !w.areKnown, q.meaningOf(d)
		x.isRecounted = d.HasGrown() && (phrase.IsTopic(d.Sink) || slices.Contains(q.Polled, d.Sink) || w.areComplete() && !w.more)
	}
	request, fate := q.fateBehind(d)
	if fate != nil && fate.outcome != cell.Undecided {
		x.undone = fate
		return request
	}
	x.undone = cmp.Or(q.asHealed(d), fate, stillLeased(q.rec), q.asDeleted(d), q.asUntried(), q.asOtherOrder(d), q.asOvertaken(d))
	if x.undone != fate {
		request = q.hit
	}
	return request
}

// ownersOf returns the requests that write the row of a difference without faults, or else the one with the fault.
func (q *inquiry) ownersOf(d state.Difference) []int {
	row, steps := d.Row(), q.Expected.Steps
	if d.Kind == compare.Unexpected { // it may be that of a request which the state leaves out
		steps = q.Whole.Steps
	}
	if _, ok := q.owners[row]; !ok {
		q.owners[row] = q.Lens.Owners(steps, &d)
	}
	if len(q.owners[row]) == 0 {
		return []int{q.hit}
	}
	return q.owners[row]
}

// meaningOf returns Duplicated if a wrong amount has that of the request with the fault more than once, and Lost if it lacks it.
func (q *inquiry) meaningOf(d state.Difference) compare.Kind {
	if d.Excess == 0 {
		return ""
	}
	for _, without := range q.StatesWithout(q.hit) {
		if d.IsRightIn(without) {
			return compare.Lost
		}
		amount, _ := strconv.ParseFloat(d.Want, 64)
		for _, other := range q.Lens.Compare(without, q.Want) {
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
func (q *inquiry) asHealed(d state.Difference) *excuse {
	if q.restarted == nil {
		return nil
	}
	isLost := func(d state.Difference) bool { return d.Kind == compare.Lost }
	after := q.closestOf([]*baseline.Expected{q.Expected}, q.restarted)
	remains := func(other state.Difference) bool { return other.Kind == d.Kind && other.Row() == d.Row() }
	isDone := after.IsRight() || slices.ContainsFunc(q.Differences, isLost) && !slices.ContainsFunc(after.Differences, isLost)
	if !q.closestOf(q.allowed, q.restarted).IsRight() && (!isDone || slices.ContainsFunc(after.Differences, remains)) {
		return nil
	}
	return &excuse{
		outcome: cell.Stalled, why: "its work was done only after a restart, which followed a silence of " + q.rec.Silence.Round(time.Second).String(),
		advice: "let a process exit after an error from which it does not recover, or fail its health check; if it retries later, use --wait",
	}
}

var untriedStates = &excuse{
	outcome: cell.Undecided, why: "so many requests have failed that not all states were tried which they allow", advice: "find out why the later requests fail, or send fewer",
}

func (q *inquiry) asUntried() *excuse {
	_, isAll := q.Combinations(q.rec.Requests.Exchanges)
	if !isAll {
		return untriedStates
	}
	return nil
}

// isOfLeftOut reports whether a wrong value is a part of a request that the state leaves out: the run with all requests ends with it.
func (q *inquiry) isOfLeftOut(d state.Difference) bool {
	return d.Kind == compare.WrongValue && q.Expected != q.Whole && d.IsRightIn(q.Whole.Steps[len(q.Whole.Steps)-1])
}

// asOvertaken explains a wrong value by the order of the work, if only values differ.
func (q *inquiry) asOvertaken(d state.Difference) *excuse {
	isRow := func(other state.Difference) bool { return other.Kind != compare.WrongValue && !q.Tolerates(other) }
	if !q.rec.Requests.Overtaken || q.isOfLeftOut(d) || d.Role == compare.Unset || q.meaningOf(d) == compare.Duplicated || slices.ContainsFunc(q.Differences, isRow) {
		return nil
	}
	return &excuse{outcome: cell.Undecided, why: "its effects came after those of later requests", advice: "if the application only takes longer to recover, use --wait"}
}
