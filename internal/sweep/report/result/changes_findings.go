package result

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file sums up the changes of the bugs by finding, so that a baseline counts what the list of bugs counts.

// A ChangedFinding is what has become of a finding of this sweep or of the earlier one.
type ChangedFinding struct {
	Status Status `json:"status"`
	Number int    `json:"finding,omitempty"` // in this report
	Bugs   []Bug  `json:"bugs"`              // those that decide its status

	Fixed  []string `json:"fixed,omitempty"`  // the cells that showed it, and no longer do
	Spread []string `json:"spread,omitempty"` // the cells that show it at a fault which it has survived before
}

// A pastFinding is a bug in the list of an earlier report.
type pastFinding struct {
	bugs  []Bug
	cells []string
}

// pastFindings reads the grouping of a report.
func pastFindings(earlier *Result) []pastFinding {
	all := make([]pastFinding, len(earlier.Findings)+1) // the last has what belongs to none
	for _, c := range earlier.Cells {
		for _, p := range c.Problems {
			if !p.IsBug() {
				continue
			}
			f := &all[len(all)-1]
			if p.Number >= 1 && p.Number <= len(earlier.Findings) {
				f = &all[p.Number-1]
			}
			f.bugs, f.cells = text.AppendNew(f.bugs, bugOf(p, c.Cell)), text.AppendNew(f.cells, c.Name())
		}
	}
	return slices.DeleteFunc(all, func(f pastFinding) bool { return f.bugs == nil })
}

// Of returns the change of a bug.
func (c *Changes) Of(b Bug) Change {
	return c.Bugs[slices.IndexFunc(c.Bugs, func(other Change) bool { return other.Bug == b })]
}

// listedAs returns the entries of Bugs for some bugs of the earlier report. One that is still there has the class of its fault in this sweep.
func (c *Changes) listedAs(past []Bug) (bugs []Bug) {
	for _, change := range c.Bugs {
		if slices.Contains(past, change.Bug) || change.Status == StillThere && change.isAmong(past) {
			bugs = append(bugs, change.Bug)
		}
	}
	return bugs
}

// summary returns the first of some statuses that one of the bugs has, with those bugs.
func (c *Changes) summary(bugs []Bug, among ...Status) ChangedFinding {
	for _, status := range among {
		own := slices.DeleteFunc(slices.Clone(bugs), func(b Bug) bool {
			return !slices.ContainsFunc(c.Bugs, func(other Change) bool { return other.Bug == b && other.Status == status })
		})
		if len(own) > 0 {
			return ChangedFinding{Status: status, Bugs: own}
		}
	}
	return ChangedFinding{}
}

// group sets Findings and NotesGone.
func (c *Changes) group(r *Result) {
	c.Findings = []ChangedFinding{}
	past := pastFindings(c.earlier)
	for i := range r.Findings {
		f := &r.Findings[i]
		changed := c.summary(f.bugs(), BugNew, StillThere)
		if !f.IsBug() || changed.Status == "" {
			continue
		}
		changed.Number = f.Number
		if before := pastCells(past, f.bugs()); before != nil {
			changed.Fixed, changed.Spread = r.fixedCells(before), spreadOf(f, before, c.earlier)
		}
		c.Findings = append(c.Findings, changed)
	}
	for _, f := range past {
		isListed := func(now Finding) bool { return now.IsBug() && shares(now.bugs(), f.bugs) }
		if !slices.ContainsFunc(r.Findings, isListed) { // it may still be there, and be allowed now
			c.Findings = append(c.Findings, c.summary(c.listedAs(f.bugs), StillThere, NotTried, BugGone))
		}
	}
	for _, b := range c.Bugs {
		if b.Status == NewAllowed {
			c.Findings = append(c.Findings, ChangedFinding{Status: NewAllowed, Bugs: []Bug{b.Bug}})
		}
	}
	slices.SortStableFunc(c.Findings, func(a, b ChangedFinding) int {
		return slices.Index(statuses, a.Status) - slices.Index(statuses, b.Status)
	})
	c.NotesGone = r.notesGone(c.earlier)
}

func shares(a, b []Bug) bool {
	return slices.ContainsFunc(a, func(bug Bug) bool { return bug.isAmong(b) })
}

// pastCells returns the cells of the earlier findings that have one of some bugs.
func pastCells(past []pastFinding, bugs []Bug) (names []string) {
	for _, f := range past {
		if shares(f.bugs, bugs) {
			names = append(names, f.cells...)
		}
	}
	return names
}

// fixedCells returns those of some cells that are decided, and have no bug.
func (r *Result) fixedCells(names []string) (fixed []string) {
	for _, c := range r.Cells {
		if slices.Contains(names, c.Name()) && c.IsDecided() && c.bugs() == nil {
			fixed = append(fixed, c.Name())
		}
	}
	return fixed
}

// spreadOf returns the cells of a finding that have passed in the earlier sweep, as have all with their fault. showed has its cells then.
func spreadOf(f *Finding, showed []string, earlier *Result) (names []string) {
	for _, s := range f.members {
		hasShown := func(c CellResult) bool { return c.Fault == s.cell.Fault && slices.Contains(showed, c.Name()) }
		hasPassed := func(c CellResult) bool { return c.Name() == s.cell.Name() && c.IsDecided() && c.bugs() == nil }
		if s.Known && !slices.ContainsFunc(earlier.Cells, hasShown) && slices.ContainsFunc(earlier.Cells, hasPassed) {
			names = text.AppendNew(names, s.cell.Name())
		}
	}
	return names
}

// notesGone returns the names of the notes that only the earlier sweep has. It returns none if this one has left a kind of fault out.
func (r *Result) notesGone(earlier *Result) (names []string) {
	for _, before := range earlier.Cells {
		isAlike := func(c CellResult) bool { return c.Fault == before.Fault && c.Outcome != cell.NotReached }
		if before.Outcome != cell.NotReached && !slices.ContainsFunc(r.Cells, isAlike) {
			return nil
		}
	}
	for _, n := range earlier.Notes {
		isStillNote := slices.Contains(note.Names, n.Name) // an earlier release has others, such as any-block
		if isStillNote && !slices.ContainsFunc(r.Notes, func(now note.Note) bool { return now.Name == n.Name }) {
			names = text.AppendNew(names, n.Name)
		}
	}
	return names
}
