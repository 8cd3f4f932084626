package result

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// This file finds the faults that did not happen, and without which a sweep can't pass. Any other cell that is not reached is only a note.
// To doubt every such cell would leave more than a third of the correct programs undecided.

// DoubtUnreached leaves a sweep undecided if no fault has happened, or if a basic fault was planned at a write and never hit it.
func (r *Result) DoubtUnreached(b *baseline.Baseline, plan Plan) {
	if len(r.Cells) == 0 || len(r.NotRun) > 0 {
		return
	}
	if !lists.Every(r.Cells, isUnreached) {
		r.doubtBasicFaults(plan)
		return
	}
	isLenient := func(c CellResult) bool { return faults.IsLenientIn(b.Program, c.Cell) }
	if plan.IsShard && lists.Every(r.Cells, isLenient) {
		return
	}
	for i := range r.Cells {
		r.Cells[i].doubtUnreached(judge.Problem{
			Key: "nothing", Text: "no fault happened, so the sweep has tested nothing",
			Advice: "select more cells, or make the program send the same requests in every run",
		})
	}
}

func isUnreached(c CellResult) bool { return c.Outcome == cell.NotReached }

func (r *Result) doubtBasicFaults(plan Plan) {
	for basic, c := range r.missedBasicFaults(plan) {
		if !c.policy.wasUnreached(c.Cell) {
			c.doubtUnreached(judge.Problem{
				Key: c.Name(), Text: basic.Name + " was planned at " + basic.Write + ", but never happened",
				Advice: "make the program do that write in every run; if it comes late, raise --wait",
			})
		}
	}
}

// MissedBasicFaults returns the index of one cell for each basic fault that has never hit its write.
func (r *Result) MissedBasicFaults(plan Plan) (indexes []int) {
	for _, missed := range r.missedBasicFaults(plan) {
		indexes = append(indexes, slices.IndexFunc(r.Cells, func(c CellResult) bool { return c.Cell == missed.Cell }))
	}
	slices.Sort(indexes)
	return indexes
}

func (r *Result) missedBasicFaults(plan Plan) map[faults.BasicFault]*CellResult {
	groups := map[faults.BasicFault][]trial.Trial{}
	for _, t := range slices.Concat(plan.Selected, plan.Chosen) {
		if basic, ok := faults.BasicFaultOf(t); ok {
			groups[basic] = append(groups[basic], t)
		}
	}
	missed := map[faults.BasicFault]*CellResult{}
	for basic, trials := range groups {
		if c := r.neverReached(trials); c != nil {
			missed[basic] = c
		}
	}
	return missed
}

// neverReached returns the result of the first trial if none of them was reached here, and otherwise nil.
// Among shards, the one with the first trial answers for the others.
func (r *Result) neverReached(trials []trial.Trial) *CellResult {
	for _, t := range trials {
		if c := r.cellNamed(t.Name()); c != nil && !isUnreached(*c) {
			return nil
		}
	}
	return r.cellNamed(trials[0].Name())
}

// wasUnreached reports whether there is an earlier report, and it did not reach the cell either.
func (p Policy) wasUnreached(c cell.Cell) bool {
	if p.earlier == nil {
		return false
	}
	before := p.earlier.cellNamed(c.Name())
	return before != nil && isUnreached(*before)
}
