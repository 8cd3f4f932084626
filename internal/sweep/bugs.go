package sweep

import "slices"

// A Bug is what stays the same about a problem from one sweep to the next: what went wrong, in which output, after which kind of trouble.
// The cell and the call are no part of it, because they change with the timing.
type Bug struct {
	Outcome   Outcome `json:"outcome"`
	Direction string  `json:"direction,omitempty"` // see Problem
	Sink      string  `json:"sink,omitempty"`
	Trouble   Trouble `json:"trouble"`
}

// A Trouble is a kind of fault.
type Trouble string

// The troubles.
const (
	troubleStop    Trouble = "a stop or handover"
	troubleFailure Trouble = "a failed call or write"
	troublePause   Trouble = "a paused instance"
	troubleInput   Trouble = "bad input"
	troubleTwice   Trouble = "two equal requests at once"
	troubleTwo     Trouble = "a start of two instances"
)

// troubleOf returns the kind of a fault. The faults that no service meets are failures.
func troubleOf(fault string) Trouble {
	if i := slices.IndexFunc(faults, func(f *Fault) bool { return f.Name == fault }); i >= 0 {
		return faults[i].Trouble
	}
	return troubleFailure
}

func (p *Problem) bug(c Cell) Bug { return Bug{p.Outcome, p.Direction, p.Sink, troubleOf(c.Fault)} }

// isBug reports whether a problem is one of the program's that breaks its cell, or would without an earlier report.
func (p *Problem) isBug() bool {
	return (p.Breaks || p.Known || p.Unconfirmed) && p.Outcome != CouldNotRun
}

// bugs returns those of a cell, each once.
func (c *CellResult) bugs() (all []Bug) {
	for _, p := range c.Problems {
		if p.isBug() {
			all = appendNew(all, p.bug(c.Cell))
		}
	}
	return all
}

// isDecided reports whether a cell has shown if the program keeps its promise.
func (c *CellResult) isDecided() bool {
	return c.Outcome != NotReached && c.Outcome != CouldNotRun && c.Outcome != Undecided
}

// join returns the result of a cell after another run. It is that of the run that says most, with the other bugs of both.
func (c CellResult) join(other CellResult) CellResult {
	rank := func(r *CellResult) int {
		return slices.Index([]bool{r.Breaks, len(r.bugs()) > 0, len(r.Problems) > 0, r.isDecided(), true}, true)
	}
	if rank(&other) < rank(&c) {
		c, other = other, c
	}
	c.Seconds, c.notes, c.sightings = c.Seconds+other.Seconds, slices.Concat(c.notes, other.notes), slices.Concat(c.sightings, other.sightings)
	c.Runs, c.BrokenRuns = c.Runs+other.Runs, c.BrokenRuns+other.BrokenRuns
	c.followUps = slices.Concat(c.followUps, other.followUps)
	known := c.bugs()
	for _, p := range other.Problems {
		if p.isBug() && !slices.Contains(known, p.bug(c.Cell)) {
			c.Problems, c.Report = append(slices.Clip(c.Problems), p), c.Report+"\n"+p.lines("")
		}
	}
	return c
}
