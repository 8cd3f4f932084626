package result

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file is the gate: it decides what fails the sweep, from --allow, --baseline, the faults that only warn, and --forbid.
// The judge has said what is wrong, and nothing here changes that. No other file assigns Breaks, Known or Unconfirmed.

// Excuses are the reasons why a wrong problem does not break its cell.
type Excuses struct {
	Allowed   []ended.Allowance
	Skipped   []string // the patterns of the cells that the user leaves out
	KnownBugs []Bug    // of an earlier report
	Forbidden []string // the values of --forbid
}

// inCell adds the allowances that follow for one cell. One that matches a kill also covers a lenient cell.
func (e Excuses) inCell(c cell.Cell, profile *trial.Profile, isLenient bool) Excuses {
	for _, a := range e.Allowed {
		if isLenient && faults.MatchesKill(profile, c, a.Pattern) {
			e.Allowed = append(slices.Clip(e.Allowed), ended.Allowance{Pattern: "*", Outcome: a.Outcome})
		}
	}
	e.Allowed = ended.AllowancesOf(c, e.Allowed, e.Skipped)
	return e
}

func (e Excuses) allows(c cell.Cell, p *Problem) bool {
	allowsAlias := func(a judge.Alias) bool { return a.Allows && ended.Allows(e.Allowed, c, a.Outcome) }
	return ended.Allows(e.Allowed, c, p.Outcome) || slices.ContainsFunc(p.Aliases, allowsAlias)
}

// gate adds the problems of a run to its cell, and decides how each counts.
func (c *CellResult) gate(problems []judge.Problem, excused Excuses) {
	if f := faults.Of(c.Cell); f.OnlyWarns && !slices.Contains(excused.Forbidden, f.Name) {
		c.onlyWarns = true
		c.followUps = nil // their cells could break
		for i := range c.notes {
			c.notes[i].IsExempt = true
		}
	}
	for _, found := range problems {
		p := Problem{Problem: found}
		p.knownAs = knownAs(p, c.Cell, excused.KnownBugs)
		switch {
		case excused.allows(c.Cell, &p):
		case !p.IsWrong:
			p.warns = p.Warns
		case c.onlyWarns:
			c.warnOf(&p, c.Fault)
		case p.Unproven != "" && !slices.Contains(excused.Forbidden, note.Unproven):
			c.warnOf(&p, note.Unproven)
		case p.Outcome != cell.CouldNotRun && slices.Contains(excused.KnownBugs, bugOf(p, c.Cell)):
			p.Known = true
		default:
			p.Breaks = true
		}
		c.Problems = append(c.Problems, p)
	}
}

// warnOf makes a warning of a wrong problem. Its note has the name of the value of --forbid with which it would break.
func (c *CellResult) warnOf(p *Problem, name string) {
	p.warns, p.noteName = true, name
	c.notes = append(c.notes, c.noteOf(p))
}

// SetProblems sets the problems of a single run, which has no excuses.
func (r *SingleResult) SetProblems(problems []judge.Problem) {
	for _, p := range problems {
		r.Problems = append(r.Problems, Problem{Problem: p, Breaks: p.IsWrong})
	}
}

// excuseUnconfirmed excuses the new bugs of a sweep that only one run has shown, because an earlier sweep may have missed them by chance.
func excuseUnconfirmed(cells []CellResult, changes *Changes) {
	for i := range cells {
		c := &cells[i]
		for j := range c.Problems {
			p := &c.Problems[j]
			if p.Breaks && slices.ContainsFunc(changes.Bugs, func(b Change) bool { return b.Status == Unconfirmed && b.Bug == bugOf(*p, c.Cell) }) {
				p.Breaks, p.Unconfirmed = false, true
			}
		}
		c.setOutcome()
	}
}

// setOutcome takes the outcome of the first problem that breaks the cell, or else is a bug, or else leaves it undecided, or else is wrong.
func (c *CellResult) setOutcome() {
	const (
		breaks = iota
		knownBug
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
	}
}

// countLike gives a cell in the table of kinds the result of its run.
func (c *CoveredCell) countLike(run *CellResult) { c.Outcome, c.Breaks = run.Outcome, run.Breaks }

// countWith makes a finding new if any of its problems is.
func (f *Finding) countWith(p *Problem) {
	f.Breaks = f.Breaks || p.Breaks
	f.Known = !f.Breaks && (f.Known || p.Known)
	f.Unconfirmed = !f.Breaks && !f.Known && f.Unconfirmed
}

// gateNotes adds the notes of the sweep and of its cells, and marks those that --forbid names, unless their cell is exempt.
func (r *Result) gateNotes(all []note.Note, forbidden []string) {
	var strict []CellResult
	var givenUp, warnings []note.Note
	for _, c := range r.Cells {
		switch {
		case c.onlyWarns:
			warnings = append(warnings, c.notes...)
		case faults.Of(c.Cell).MayGiveUp:
			givenUp = append(givenUp, c.notes...)
		default:
			strict, all = append(strict, c), append(all, c.notes...)
		}
	}
	if n := countUndecided(lists.Filter(strict, hasAvoidableDoubt)); n > 0 && slices.Contains(forbidden, note.Undecided) {
		all = append(all, note.Note{Name: note.Undecided, Text: text.Plural(n, "cell is undecided", "cells are undecided")})
	}
	if slices.Contains(forbidden, note.Moved) {
		all = append(all, movedNotes(strict)...)
	}
	for i, n := range givenUp {
		givenUp[i].IsExempt = !n.IsBlock() && n.Name != note.Unproven
	}
	r.addNotes(slices.Concat(all, givenUp, warnings), forbidden)
	for i := range r.Cells {
		r.Cells[i].markForbiddenBlock(forbidden)
	}
}

// hasAvoidableDoubt reports whether --forbid undecided applies to a cell.
func hasAvoidableDoubt(c CellResult) bool {
	return !slices.ContainsFunc(c.Problems, func(p Problem) bool { return p.IsExempt })
}

// under returns a note as it is with some values of --forbid.
func under(n note.Note, forbidden []string) note.Note {
	if n.IsExempt {
		return n
	}
	n.Forbidden = slices.Contains(forbidden, n.Name)
	if n.IsBlock() && slices.Contains(forbidden, note.AnyBlock) {
		n.Forbidden, n.ForbiddenBy = true, note.AnyBlock
	}
	return n
}

// markForbiddenBlock makes a finding of a block that fails the sweep. It breaks no cell, because it is the note that fails.
func (c *CellResult) markForbiddenBlock(forbidden []string) {
	isForbidden := slices.ContainsFunc(c.notes, func(n note.Note) bool { return n.IsBlock() && under(n, forbidden).Forbidden })
	for i := range c.Problems {
		if p := &c.Problems[i]; p.Outcome == cell.Blocked && !c.onlyWarns {
			p.warns = isForbidden
		}
	}
}

// addNotes adds the notes that the result does not have yet.
func (r *Result) addNotes(all []note.Note, forbidden []string) {
	for _, n := range all {
		isKnown := func(other note.Note) bool {
			variesByRun := n.Name == note.Teardown || n.Name == note.SharedKey
			return other.Name == n.Name && (other.Text == n.Text || variesByRun)
		}
		if !slices.ContainsFunc(r.Notes, isKnown) {
			r.Notes = append(r.Notes, under(n, forbidden))
		}
	}
}

// Passed reports whether the sweep ran to its end, no cell breaks and no note is forbidden.
func (r *Result) Passed() bool {
	return r.Broken == 0 && !r.Interrupted && r.Error == "" && !slices.ContainsFunc(r.Notes, func(n note.Note) bool { return n.Forbidden })
}
