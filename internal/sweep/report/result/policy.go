package result

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// This file matches the values of --allow and --forbid, which have one grammar.

// A Policy has all that the gate needs beside the runs. The zero value is that of a sweep without flags.
type Policy struct {
	Allow, Forbid []ended.Selector
	Skipped       []string // the patterns of the cells that the user leaves out

	// Unproven says why no run of this sweep proves a bug, or is "".
	Unproven string

	KnownBugs []Bug // of an earlier report
	Seen      []Bug // all problems of that report
	earlier   *Result
}

// Since returns the policy with what follows from an earlier report, which may be nil.
func (p Policy) Since(earlier *Result) Policy {
	if earlier == nil {
		return p
	}
	p.earlier, p.Allow = earlier, slices.Concat(p.Allow, allowedBy(earlier))
	p.KnownBugs = tallyOf(earlier.Cells, (*Problem).IsBug).order
	p.Seen = tallyOf(earlier.Cells, func(*Problem) bool { return true }).order
	return p
}

// isOpen reports whether a note says that something essential is not tested, and no earlier report has said so.
func (p Policy) isOpen(n note.Note) bool {
	switch n.Name {
	case note.NoCell:
		return !p.lackedCellsAt(n.Dependency)
	case note.Uncompared:
		isSame := func(other note.Note) bool { return other.Name == n.Name && other.Ignore == n.Ignore }
		return p.earlier == nil || !slices.ContainsFunc(p.earlier.Notes, isSame)
	}
	return false
}

// lackedCellsAt reports whether there is an earlier report, and it has no cell at a dependency either.
func (p Policy) lackedCellsAt(dependency string) bool {
	if p.earlier == nil || dependency == "" {
		return false
	}
	return !slices.ContainsFunc(p.earlier.Cells, func(c CellResult) bool { return c.API == dependency })
}

// inCell adds the allowances that follow for one cell. One that matches a kill also covers a lenient cell.
func (p Policy) inCell(c cell.Cell, profile *trial.Profile, isLenient bool) Policy {
	for _, a := range p.Allow {
		if isLenient && faults.MatchesKill(profile, c, a.Pattern) {
			p.Allow = append(slices.Clip(p.Allow), a.InAnyCell())
		}
	}
	p.Allow = ended.AllowancesOf(c, p.Allow, p.Skipped)
	return p
}

// A subject is a problem or a note, as a selector sees it.
type subject struct {
	cell       cell.Cell      // the zero value for a note about the whole sweep
	name       cell.Outcome   // or the name of the note
	aliases    []cell.Outcome // further names, for --allow
	wentWrong  bool           // a selector that has only a pattern forbids it
	place      string         // see ended.Selector
	isUnproven bool
	isUnnamed  bool // it is unproven only because no flag names its output
	isExempt   bool // a correct program may have it in this cell, so only a selector that names the cell forbids it
}

// A precision says how closely a selector describes a subject.
type precision int

const (
	noMatch precision = iota
	byCell
	byName
)

func (s subject) matchedBy(selector ended.Selector) precision {
	switch {
	case !s.isAtPlaceOf(selector):
		return noMatch
	case selector.Names(s.cell, s.name):
		return byName
	case s.isUnprovenFor(selector):
		return byCell // so that --forbid unproven leaves the allowed cells alone
	case s.cell != (cell.Cell{}) && selector.Outcome == "" && s.cell.Matches(selector.Pattern):
		return byCell
	}
	return noMatch
}

func (s subject) isAtPlaceOf(selector ended.Selector) bool {
	return selector.Place == "" || selector.Place == s.place
}

func (s subject) isUnprovenFor(selector ended.Selector) bool {
	return s.isUnproven && selector.Names(s.cell, cell.Unproven)
}

func (s subject) allowedBy(selector ended.Selector) precision {
	if s.isUnnamed && selector.Place == "" && s.isUnprovenFor(selector) {
		return noMatch // that answers another question, and must not let a doubled charge pass
	}
	if s.isAtPlaceOf(selector) && slices.ContainsFunc(s.aliases, func(alias cell.Outcome) bool { return selector.Names(s.cell, alias) }) {
		return byName
	}
	return s.matchedBy(selector)
}

func (s subject) forbiddenBy(selector ended.Selector) precision {
	match := s.matchedBy(selector)
	switch {
	case match == byCell && !s.wentWrong && !s.isUnprovenFor(selector):
		return noMatch
	case match == byName && s.isExempt && selector.Outcome == "":
		return noMatch
	}
	return match
}

// An answer is what the user has said about a subject.
type answer int

const (
	unanswered answer = iota
	allowed
	forbidden
)

// answer returns the answer of the more precise selector, and that selector if it forbids. Among equals, --allow wins.
func (p Policy) answer(s subject) (_ answer, by ended.Selector) {
	allows, forbids := noMatch, noMatch
	for _, selector := range p.Allow {
		allows = max(allows, s.allowedBy(selector))
	}
	for _, selector := range p.Forbid {
		if match := s.forbiddenBy(selector); match > forbids {
			forbids, by = match, selector
		}
	}
	switch {
	case forbids > allows:
		return forbidden, by
	case allows != noMatch:
		return allowed, ended.Selector{}
	}
	return unanswered, ended.Selector{}
}
