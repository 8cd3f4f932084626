package result

import (
	"cmp"
	"slices"

	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
)

// This file keeps what a release adds from failing a sweep that has passed before.

// warnOnly lets nothing in a cell fail the sweep. What would break it becomes a note with the name of its fault.
func (c *CellResult) warnOnly(allowed []ended.Allowance) {
	c.onlyWarns = true
	c.followUps = nil // their cells could break
	for i := range c.notes {
		c.notes[i].IsExempt = true
	}
	for i := range c.Problems {
		p := &c.Problems[i]
		if p.Breaks && !allowsProblem(allowed, c.Cell, p) {
			c.notes = append(c.notes, c.noteOf(c.Fault, p))
			p.Warns = true
		}
		p.Breaks = false
	}
}

// warnOfUnproven turns each problem that a correct program may have, too, into a warning with a note.
func (c *CellResult) warnOfUnproven(allowed []ended.Allowance) {
	for i := range c.Problems {
		p := &c.Problems[i]
		if p.Unproven == "" || !p.Breaks || allowsProblem(allowed, c.Cell, p) {
			continue
		}
		p.Breaks, p.Warns = false, true
		p.Evidence = phrase.JoinClauses(p.Evidence, "this only warns, because "+p.Unproven)
		c.notes = append(c.notes, c.noteOf(note.Unproven, p))
	}
}

// HasNote reports whether a cell has found something that only warns, and that its note tells.
func (c *CellResult) HasNote() bool { return slices.ContainsFunc(c.Problems, c.hasNoteOf) }

func (c *CellResult) hasNoteOf(p judge.Problem) bool {
	return p.Warns && (c.onlyWarns || p.Unproven != "")
}

func (c *CellResult) noteOf(name string, p *judge.Problem) note.Note {
	text := string(p.Outcome) + " when " + c.When() + ": " + cmp.Or(p.Text, "see the cell "+c.Name())
	if p.Advice != "" {
		text += "; to do: " + p.Advice
	}
	return note.Note{Name: name, Text: text, Brief: string(p.Outcome) + " when " + c.WhenBriefly() + "; see the warning"}
}

// notesForResult returns the notes of a cell, which are Quiet if its fault asks for that.
func (c *CellResult) notesForResult() []note.Note {
	f, notes := faults.Of(c.Cell), slices.Clone(c.notes)
	for i := range notes {
		notes[i].Quiet = f.OnlyWarns || f.HasQuietNotes
	}
	return notes
}
