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
	Only   []string // the patterns of its cells, beginning with that of the first cell of the finding
	Forbid []string // the values of --forbid
}

// RepeatOf returns the sweep that repeats a finding.
func (r *Result) RepeatOf(f *Finding) Repeat {
	repeat := Repeat{Only: []string{cell.AtAnyCall(r.Cell(f).Cell)}}
	for _, s := range f.members {
		repeat.Only = text.AppendNew(repeat.Only, cell.AtAnyCall(f.plainestFor(s).Cell))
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
