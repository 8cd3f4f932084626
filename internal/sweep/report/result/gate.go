package result

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// This file is the gate: it decides whether a sweep is FAILED, UNDECIDED or PASSED, from the problems and notes of its runs and from
// the user's Policy. The judge has said what is wrong, and nothing here changes that.
// No other file assigns Breaks, IsOpen, Known or Forbidden.

// A State is the result of a sweep in one word.
type State = verdict.Result

// The states.
const (
	Passed    = verdict.ResultPassed
	Undecided = verdict.ResultUndecided // something went wrong and no run proves whose fault it is, or nothing was tried
	Failed    = verdict.ResultFailed
)

// State returns the result of a sweep. One that has not run to its end has failed.
func (r *Result) State() State {
	switch {
	case r.Interrupted, r.Error != "", len(r.NotRun) > 0:
		return Failed
	case r.Broken > 0, slices.ContainsFunc(r.Notes, func(n note.Note) bool { return n.Forbidden }):
		return Failed
	case slices.ContainsFunc(r.Cells, func(c CellResult) bool { return c.IsOpen }):
		return Undecided
	case slices.ContainsFunc(r.Notes, func(n note.Note) bool { return n.IsOpen }):
		return Undecided
	}
	return Passed
}

// RunError returns the error of a sweep that has failed only because some cells could not run, and otherwise nil.
func (r *Result) RunError() error {
	if r.CouldNotRun == 0 || r.Broken > r.CouldNotRun {
		return nil
	}
	if slices.ContainsFunc(r.Notes, func(n note.Note) bool { return n.Forbidden }) {
		return nil
	}
	c := r.Cells[slices.IndexFunc(r.Cells, func(c CellResult) bool { return c.Breaks })]
	return fmt.Errorf("%s could not run, so the sweep has no verdict. %s: %s", text.Plural(r.CouldNotRun, "cell"), text.Printable(c.Name()), text.PrintableLines(c.Report))
}

// State returns what a cell makes of its sweep.
func (c *CellResult) State() State {
	switch {
	case c.Breaks:
		return Failed
	case c.IsOpen:
		return Undecided
	}
	return Passed
}

// Passed reports whether the sweep is neither failed nor undecided.
func (r *Result) Passed() bool { return r.State() == Passed }

// gate adds the problems of a run to its cell, and decides how each counts.
func (c *CellResult) gate(problems []judge.Problem, policy Policy) {
	c.policy = policy
	if len(problems) == 0 { // for example, --forbid resent=duplicated is about an outcome that has only a note
		bare := judge.Problem{Outcome: c.Outcome, Text: cmp.Or(c.Note, "the cell "+c.Name()+" has this outcome"), Advice: "correct the program, or leave that --forbid out"}
		if p := c.count(bare, false); p.ForbiddenBy != "" {
			c.Problems = append(c.Problems, p)
		}
	}
	isBlocked := slices.ContainsFunc(problems, func(p judge.Problem) bool { return p.Outcome == cell.Blocked })
	for _, found := range problems {
		c.Problems = append(c.Problems, c.count(found, isBlocked))
	}
}

// count decides how a problem of the cell counts. isBlocked says that a bad record has stopped the program in this run.
func (c *CellResult) count(found judge.Problem, isBlocked bool) Problem {
	p := Problem{Problem: found}
	p.knownAs = knownAs(p, c.Cell, c.policy.KnownBugs)
	if p.IsWrong && p.Outcome != cell.CouldNotRun {
		p.Doubt = cmp.Or(c.policy.Unproven, p.Unproven, faults.Of(c.Cell).Unproven)
	}
	state := c.stateOf(&p, isBlocked)
	switch answer, by := c.policy.answer(c.subjectOf(&p, state)); {
	case answer == allowed:
		return p
	case answer == forbidden && state != Failed:
		state, p.ForbiddenBy = Failed, by.String()
	}
	bug := bugOf(p, c.Cell)
	switch state {
	case Failed:
		p.Known = p.Outcome != cell.CouldNotRun && bug.isAmong(c.policy.KnownBugs)
		p.Breaks = !p.Known
	case Undecided:
		p.IsOpen, p.warns = !bug.isAmong(c.policy.Seen), true
	case Passed:
	}
	return p
}

// doubtUnreached adds the problem that the fault of a cell did not happen. It leaves the sweep undecided, unless the user has answered it.
func (c *CellResult) doubtUnreached(found judge.Problem) {
	if len(c.Problems) > 0 {
		return // --forbid has named the outcome
	}
	found.Outcome = cell.NotReached
	if answer, _ := c.policy.answer(subject{cell: c.Cell, name: cell.NotReached}); answer == allowed {
		return
	}
	c.Problems = []Problem{{Problem: found, IsOpen: true, warns: true}}
	c.rewriteReport()
}

// recognize decides again which bugs of a cell the earlier report has, because further runs may have changed their mistakes.
func (c *CellResult) recognize() {
	for i := range c.Problems {
		p := &c.Problems[i]
		if !p.IsBug() {
			continue
		}
		p.knownAs = knownAs(*p, c.Cell, c.policy.KnownBugs)
		p.Known = bugOf(*p, c.Cell).isAmong(c.policy.KnownBugs)
		p.Breaks = !p.Known
	}
	c.setOutcome()
}

// stateOf returns what a problem makes of a sweep if the user says nothing about it.
func (c *CellResult) stateOf(p *Problem, isBlocked bool) State {
	switch {
	case p.Doubt != "":
		return Undecided
	case p.IsWrong:
		return Failed
	case !p.Outcome.IsDoubt():
		return Passed
	case isBlocked, p.IsBehindBlock: // a block passes, and so does the work that it keeps the sweep from seeing
		return Passed
	case c.Fault == cell.Resent && p.Outcome == cell.Undecided: // even a sure duplicate passes there
		return Passed
	}
	return Undecided
}

// setAside are the outcomes in which work is not done, and the program shows that.
var setAside = []cell.Outcome{cell.Blocked, cell.Moved, cell.GivenUp}

// subjectOf returns what the values of --allow and --forbid are matched against.
func (c *CellResult) subjectOf(p *Problem, state State) subject {
	s := subject{cell: c.Cell, name: p.Outcome, wentWrong: state != Passed || slices.Contains(setAside, p.Outcome), isUnproven: p.Doubt != ""}
	s.place, s.isUnnamed = p.Sink, c.asksForName(p)
	if p.Unproven != "" && faults.Of(c.Cell).Unproven != "" {
		s.wentWrong = false // --forbid lag says that the order can happen, and not that the doubtful damage is real
	}
	for _, alias := range p.Aliases {
		if alias.Allows {
			s.aliases = append(s.aliases, alias.Outcome)
		}
	}
	_, hasBadRecord := cell.BadRecords[c.Fault]
	switch {
	case state != Passed:
	case p.Outcome == cell.Blocked:
		s.isExempt = !hasBadRecord
	default:
		s.isExempt = p.IsBehindBlock || c.Fault == cell.Resent || faults.Of(c.Cell).MayGiveUp
	}
	return s
}

// SetProblems sets the problems of a single run, which has no policy.
func (r *SingleResult) SetProblems(problems []judge.Problem) {
	for _, p := range problems {
		r.Problems = append(r.Problems, Problem{Problem: p, Breaks: p.IsWrong})
	}
}

// markKnown makes a known bug of a problem in an earlier report.
func (p *Problem) markKnown() { p.Known = !p.Breaks }

// setOutcome takes the outcome of the problem that says most.
func (c *CellResult) setOutcome() {
	const (
		breaks = iota
		knownBug
		open
		undecided
		wrong
		harmless
	)
	rank := func(p Problem) int {
		switch {
		case p.Breaks:
			return breaks
		case p.IsBug():
			return knownBug
		case p.IsOpen:
			return open
		case p.Outcome == cell.Undecided:
			return undecided
		case p.IsWrong:
			return wrong // an allowed loss says more than a duplicate that --expect permits
		}
		return harmless
	}
	if len(c.Problems) > 0 {
		worst := slices.MinFunc(c.Problems, func(a, b Problem) int { return rank(a) - rank(b) })
		c.Outcome, c.Breaks = worst.Outcome, worst.Breaks
		c.IsOpen = !c.Breaks && slices.ContainsFunc(c.Problems, func(p Problem) bool { return p.IsOpen })
	}
}

// countLike gives a cell in the table of kinds the result of its run.
func (c *CoveredCell) countLike(run *CellResult) { c.Outcome, c.Breaks = run.Outcome, run.Breaks }

// countWith makes a finding new if any of its problems is.
func (f *Finding) countWith(p *Problem) {
	f.Breaks = f.Breaks || p.Breaks
	f.Known = !f.Breaks && (f.Known || p.Known)
	f.IsOpen = f.IsOpen || p.IsOpen
}

// AddNotes adds notes that belong to no cell.
func (r *Result) AddNotes(policy Policy, all ...note.Note) {
	for _, n := range all {
		r.addNote(n, subject{name: cell.Outcome(n.Name), place: n.Dependency}, policy)
	}
}

// addNotesOf adds the notes of a cell.
func (r *Result) addNotesOf(c *CellResult) {
	f := faults.Of(c.Cell)
	for _, n := range c.notes {
		s := subject{cell: c.Cell, name: cell.Outcome(n.Name)}
		isToldByBug := func(p Problem) bool { return p.IsBug() && p.Outcome.Is(n.Name) }
		if slices.ContainsFunc(c.Problems, isToldByBug) {
			continue
		}
		s.isExempt = (f.MayGiveUp || f.Unproven != "") && n.Name != note.Blocked
		r.addNote(n, s, c.policy)
	}
}

// addNote decides how a note counts, and adds it unless the result has one that says as much.
func (r *Result) addNote(n note.Note, s subject, policy Policy) {
	answer, by := policy.answer(s)
	n.IsExempt = s.isExempt
	if answer == forbidden {
		n.Forbidden, n.ForbiddenBy = true, by.String()
	}
	n.IsOpen = answer == unanswered && policy.isOpen(n)

	variesByRun := n.Name == note.Teardown || n.Name == note.SharedKey
	i := slices.IndexFunc(r.Notes, func(other note.Note) bool { return other.Name == n.Name && (other.Text == n.Text || variesByRun) })
	switch {
	case i < 0:
		r.Notes = append(r.Notes, n)
	case r.Notes[i].Forbidden:
	case n.Forbidden, r.Notes[i].IsExempt && !n.IsExempt:
		r.Notes[i] = n
	}
}
