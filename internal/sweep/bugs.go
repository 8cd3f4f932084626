package sweep

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A Bug is what stays the same about a problem from one sweep to the next: what went wrong, in which output, after which class of fault.
// The cell and the call are no part of it, because they change with the timing.
type Bug struct {
	Outcome   cell.Outcome    `json:"outcome"`
	Direction string          `json:"direction,omitempty"` // see Problem
	Sink      string          `json:"sink,omitempty"`
	Class     cell.FaultClass `json:"trouble"`
}

func bugOf(p judge.Problem, c cell.Cell) Bug {
	if p.KnownAs != nil {
		p.Outcome, p.Direction = p.KnownAs.Outcome, p.KnownAs.Direction
	}
	return Bug{p.Outcome, p.Direction, p.Sink, faults.Of(c).Class}
}

// knownAs returns the other name that a problem has among the bugs of an earlier report, or nil.
func knownAs(p judge.Problem, c cell.Cell, known []Bug) *judge.Alias {
	if slices.Contains(known, bugOf(p, c)) {
		return nil
	}
	for _, alias := range p.Aliases {
		p.KnownAs = &alias
		if slices.Contains(known, bugOf(p, c)) {
			return &alias
		}
	}
	return nil
}

// bugs returns those of a cell, each once.
func (c *CellResult) bugs() (all []Bug) {
	for _, p := range c.Problems {
		if p.IsBug() {
			all = text.AppendNew(all, bugOf(p, c.Cell))
		}
	}
	return all
}

// isDecided reports whether a cell has shown if the program keeps its promise.
func (c *CellResult) isDecided() bool {
	return c.Outcome != cell.NotReached && c.Outcome != cell.CouldNotRun && c.Outcome != cell.Undecided
}

// join returns the result of a cell after another run. It is that of the run that says most, with the other bugs of both.
func (c CellResult) join(other CellResult) CellResult {
	rank := func(r *CellResult) int {
		return slices.Index([]bool{r.Breaks, len(r.bugs()) > 0, len(r.Problems) > 0, r.isDecided(), true}, true)
	}
	if rank(&other) < rank(&c) {
		c, other = other, c
	}
	c.Seconds, c.notes, c.bugsOfRuns = c.Seconds+other.Seconds, slices.Concat(c.notes, other.notes), slices.Concat(c.bugsOfRuns, other.bugsOfRuns)
	c.Runs, c.BrokenRuns = c.Runs+other.Runs, c.BrokenRuns+other.BrokenRuns
	c.followUps = slices.Concat(c.followUps, other.followUps)
	known := c.bugs()
	for _, p := range other.Problems {
		if p.IsBug() && !slices.Contains(known, bugOf(p, c.Cell)) {
			c.Problems, c.Report = append(slices.Clip(c.Problems), p), c.Report+"\n"+p.Lines("")
		}
	}
	return c
}
