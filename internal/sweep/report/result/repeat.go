package result

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file chooses the cells that repeat a finding. They must still break if only a part of the bug is fixed.

// A Repeat is a sweep that shows whether a finding is fixed.
type Repeat struct {
	Only           []string // the patterns of its cells, beginning with that of the first cell of the finding
	ForbidsBlocked bool
	ForbidsFaults  []string // that only warn unless they are forbidden, and note.Unproven
}

// Forbidden returns the values of --forbid.
func (r Repeat) Forbidden() []string {
	if r.ForbidsBlocked {
		return append(slices.Clip(r.ForbidsFaults), note.AnyBlock)
	}
	return r.ForbidsFaults
}

// RepeatOf returns the sweep that repeats a finding.
func (r *Result) RepeatOf(f *Finding) Repeat {
	repeat := Repeat{Only: []string{cell.AtAnyCall(r.Cell(f).Cell)}}
	for _, s := range f.members {
		repeat.Only = text.AppendNew(repeat.Only, cell.AtAnyCall(f.plainestFor(s).Cell))
		if faults.Of(s.cell.Cell).OnlyWarns {
			repeat.ForbidsFaults = text.AppendNew(repeat.ForbidsFaults, s.cell.Fault)
		}
		if s.Unproven != "" {
			repeat.ForbidsFaults = text.AppendNew(repeat.ForbidsFaults, note.Unproven)
		}
	}
	repeat.ForbidsBlocked = f.Outcome == cell.Blocked
	if !f.LeadsToRetry {
		return repeat
	}
	for _, c := range r.planned {
		if f.testsRetryIn(c) {
			repeat.Only = text.AppendNew(repeat.Only, cell.AtAnyCall(c))
			repeat.ForbidsBlocked = repeat.ForbidsBlocked || faults.Of(c).Class == cell.ClassBadInput
		}
	}
	return repeat
}

// plainestFor returns the cell that has the damage of a problem, and the least other damage.
// For example, a failed INSERT also skips the send that follows it. Only the cell in which the send fails shows whether its result is checked.
func (f *Finding) plainestFor(s cellProblem) *CellResult {
	var best *CellResult
	for _, other := range f.members {
		if other.Sink != s.Sink || s.isInOtherHandlerThan(other) {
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
