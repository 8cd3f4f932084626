package result

import (
	"cmp"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A Bug is what stays the same about a problem from one sweep to the next. The cell and the call are no part of it, because they change with the timing.
type Bug struct {
	Outcome   cell.Outcome    `json:"outcome"`
	Direction string          `json:"direction,omitempty"` // see Problem
	Sink      string          `json:"sink,omitempty"`
	Mistake   cause.Mistake   `json:"mistake,omitempty"` // "" if the cause is unknown
	Class     cell.FaultClass `json:"trouble"`
}

// is reports whether two bugs are the same: they have one outcome in one output, and one mistake. If either mistake is unknown,
// the class of their faults stands in for it.
func (b Bug) is(other Bug) bool {
	if !b.hasDamageOf(other) {
		return false
	}
	if b.Mistake != "" && other.Mistake != "" {
		return b.Mistake == other.Mistake
	}
	return b.Direction == other.Direction && b.Class == other.Class
}

func (b Bug) hasDamageOf(other Bug) bool { return b.Outcome == other.Outcome && b.Sink == other.Sink }

func (b Bug) isAmong(all []Bug) bool { return slices.ContainsFunc(all, b.is) }

func bugOf(p Problem, c cell.Cell) Bug {
	if as := p.knownAs; as != nil {
		return Bug{as.Outcome, as.Direction, p.Sink, p.Mistake, cmp.Or(as.Class, faults.Of(c).Class)}
	}
	return Bug{p.Outcome, p.Direction, p.Sink, p.Mistake, faults.Of(c).Class}
}

// knownAs returns the other name that a problem has among the bugs of an earlier report, or nil.
func knownAs(p Problem, c cell.Cell, known []Bug) *judge.Alias {
	p.knownAs = nil
	if bugOf(p, c).isAmong(known) {
		return nil
	}
	names := append([]judge.Alias{{Outcome: p.Outcome, Direction: p.Direction}}, p.Aliases...)
	for _, part := range append([]cell.Cell{c}, faults.PartsOf(c)...) {
		for _, alias := range names {
			alias.Class = faults.Of(part).Class
			p.knownAs = &alias
			if bugOf(p, c).isAmong(known) {
				return &alias
			}
		}
	}
	return nil
}

// mayTurnOutKnown reports whether each bug that breaks a cell has the damage of a known one. The runs that explain it may still change its mistake.
func (c *CellResult) mayTurnOutKnown() bool {
	return lists.Every(c.Problems, func(p Problem) bool {
		return !p.Breaks || slices.ContainsFunc(c.policy.KnownBugs, bugOf(p, c.Cell).hasDamageOf)
	})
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
