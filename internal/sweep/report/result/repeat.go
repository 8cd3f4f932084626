package result

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file chooses the cells that repeat a finding. They must still break if only a part of the bug is fixed.

// A Repeat is a sweep that shows whether a finding is fixed.
type Repeat struct {
	Only   []string // the patterns of its cells, the most telling first
	Forbid []string // the values of --forbid
}

// RepeatOf returns the sweep that repeats a finding.
func (r *Result) RepeatOf(f *Finding) Repeat {
	var repeat Repeat
	for _, c := range r.withoutOtherBugs(f).cellsToRepeat() {
		repeat.Only = text.AppendNew(repeat.Only, cell.AtAnyCall(c.Cell))
	}
	for _, s := range f.members {
		if s.ForbiddenBy != "" {
			repeat.Forbid = text.AppendNew(repeat.Forbid, s.ForbiddenBy)
		}
	}
	if !f.LeadsToRetry {
		return repeat
	}
	for _, c := range r.planned {
		if !f.testsRetryIn(c) || r.hasOtherBug(f, c) {
			continue
		}
		repeat.Only = text.AppendNew(repeat.Only, cell.AtAnyCall(c))
		if faults.Of(c).Class == cell.ClassBadInput {
			repeat.Forbid = text.AppendNew(repeat.Forbid, note.Blocked)
		}
	}
	return repeat
}

// withoutOtherBugs removes the cells that also show another bug, because they would still break after the finding is fixed.
// Such a cell stays if no other cell shows its damage.
func (r *Result) withoutOtherBugs(f *Finding) *Finding {
	isOwn := func(s cellProblem) bool { return !r.hasOtherBug(f, s.cell.Cell) && !s.mayHideOtherBug() }
	own := lists.Filter(f.members, isOwn)
	return &Finding{members: lists.Filter(f.members, func(s cellProblem) bool {
		return isOwn(s) || !slices.ContainsFunc(own, s.hasDamageOf)
	})}
}

// mayHideOtherBug reports whether a consumer began late after a restart. It then skips the records that another bug would repeat.
func (s cellProblem) mayHideOtherBug() bool {
	return s.Mistake == cause.BeginsLate && s.cell.Fault != faults.FaultBacklog
}

func (s cellProblem) hasDamageOf(other cellProblem) bool {
	return other.Sink == s.Sink && !s.isInOtherHandlerThan(other)
}

// cellsToRepeat returns the first cell of a finding, one for each damaged output, and one that shows the bug reliably.
// If no cell does, it returns all, so that the bug has the best chance to show.
func (f *Finding) cellsToRepeat() []*CellResult {
	chosen, all := []*CellResult{f.members[0].cell}, []*CellResult{}
	for _, s := range f.members {
		chosen, all = append(chosen, f.plainestFor(s)), append(all, s.cell)
	}
	if slices.ContainsFunc(chosen, (*CellResult).isReliable) {
		return chosen
	}
	if i := slices.IndexFunc(all, (*CellResult).isReliable); i >= 0 {
		return append(chosen, all[i])
	}
	return append(chosen, all...)
}

// isReliable reports whether a cell is likely to show its bug in every run.
func (c *CellResult) isReliable() bool {
	if c.brokeOnlyOnce() {
		return false
	}
	if c.BrokenRuns < c.Runs {
		return false
	}
	return !faults.DependsOnTiming(c.Cell)
}

// hasOtherBug reports whether a cell shows a bug that is not the finding. It would still break after the finding is fixed.
func (r *Result) hasOtherBug(f *Finding, c cell.Cell) bool {
	return slices.ContainsFunc(r.Findings, func(other Finding) bool {
		return other.Number != f.Number && other.IsBug() && slices.Contains(other.Cells, c.Name())
	})
}

// plainestFor returns the cell that has the damage of a problem, and the least other damage.
// For example, a failed INSERT also skips the send that follows it. Only the cell in which the send fails shows whether its result is checked.
func (f *Finding) plainestFor(s cellProblem) *CellResult {
	var best *CellResult
	for _, other := range f.members {
		if !s.hasDamageOf(other) {
			continue
		}
		if best == nil || f.problemsIn(other.cell) < f.problemsIn(best) {
			best = other.cell
		}
	}
	return best
}

func (f *Finding) problemsIn(c *CellResult) (n int) {
	for _, s := range f.members {
		if s.cell == c {
			n++
		}
	}
	return n
}

// testsRetryIn reports whether a cell tests the retries that the advice of a finding leads to.
func (f *Finding) testsRetryIn(c cell.Cell) bool {
	if !faults.Of(c).TestsRetries {
		return false
	}
	return slices.ContainsFunc(f.members, func(s cellProblem) bool {
		isAtSamePlace := s.cell.API == c.API || faults.Of(c).Class == cell.ClassBadInput
		return s.cell.Process == c.Process && isAtSamePlace
	})
}
