package result

import (
	"cmp"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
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

func bugOf(p Problem, c cell.Cell) Bug {
	if as := p.knownAs; as != nil {
		return Bug{as.Outcome, as.Direction, p.Sink, cmp.Or(as.Class, faults.Of(c).Class)}
	}
	return Bug{p.Outcome, p.Direction, p.Sink, faults.Of(c).Class}
}

// knownAs returns the other name that a problem has among the bugs of an earlier report, or nil.
func knownAs(p Problem, c cell.Cell, known []Bug) *judge.Alias {
	if slices.Contains(known, bugOf(p, c)) {
		return nil
	}
	names := append([]judge.Alias{{Outcome: p.Outcome, Direction: p.Direction}}, p.Aliases...)
	for _, part := range append([]cell.Cell{c}, faults.PartsOf(c)...) {
		for _, alias := range names {
			alias.Class = faults.Of(part).Class
			p.knownAs = &alias
			if slices.Contains(known, bugOf(p, c)) {
				return &alias
			}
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

// HasBugs reports whether a problem of the cell is a bug.
func (c *CellResult) HasBugs() bool { return len(c.bugs()) > 0 }

// IsDecided reports whether a cell has shown if the program keeps its promise.
func (c *CellResult) IsDecided() bool {
	return c.Outcome != cell.NotReached && c.Outcome != cell.CouldNotRun && c.Outcome != cell.Undecided && !c.IsOpen
}
