package result

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file has what leaves a whole sweep undecided, and the flags that decide it.

// A Question is what an undecided sweep asks the user.
type Question struct {
	Values []string `json:"values"` // for --allow or --forbid; together they cover all that is open

	// The flags with those values. The caller of sweep.Run replaces them by the whole command.
	Allow  string `json:"allow"`
	Forbid string `json:"forbid"`
}

// maxFaults is the number of faults that a question names for one outcome. If more have it, it does not depend on the fault.
const maxFaults = 3

// question returns nil unless the sweep is undecided.
func (r *Result) question() *Question {
	if r.State() != Undecided {
		return nil
	}
	var all []ended.Selector
	faultsWith := map[cell.Outcome]int{}
	for _, c := range r.Cells {
		for _, p := range c.Problems {
			if s := p.selectorIn(c.Cell); p.IsOpen && !slices.Contains(all, s) {
				all = append(all, s)
				faultsWith[s.Outcome]++
			}
		}
	}
	q := &Question{}
	for _, s := range all {
		// A bare hung would also allow the hangs that fail a sweep. The number of records varies by chance, in any cell.
		if s.Outcome != cell.Hung && faultsWith[s.Outcome] > maxFaults || s.Outcome == cell.WrongCount {
			s = ended.Selector{Pattern: s.Outcome.Word()}
		}
		q.Values = text.AppendNew(q.Values, s.String())
	}
	for _, n := range r.Notes {
		if n.IsOpen {
			q.Values = text.AppendNew(q.Values, n.Name)
		}
	}
	q.Allow, q.Forbid = text.ShellLine(q.Flags("--allow")...), text.ShellLine(q.Flags("--forbid")...)
	return q
}

// Flags returns each value after a flag.
func (q *Question) Flags(flag string) (words []string) {
	for _, value := range q.Values {
		words = append(words, flag, value)
	}
	return words
}

// selectorIn returns the value of --allow or --forbid that decides an open problem. It leaves the position out, which varies with the timing.
func (p *Problem) selectorIn(c cell.Cell) ended.Selector {
	s := ended.Selector{Pattern: c.Fault, Outcome: p.Outcome}
	if p.Doubt != "" && p.Outcome != cell.WrongCount {
		s.Outcome = cell.Unproven // its outcome would also allow a proved bug
	}
	if c.Fault == cell.Lag || s.Outcome == cell.Hung { // one order may be impossible and another not; a hang in a plain kill is a bug
		s.Pattern = cell.AtAnyCall(c)
	}
	return s
}

// withoutCells returns a note for each dependency that the program writes, and at which no trial has a fault.
func withoutCells(b *baseline.Baseline, all []trial.Trial) (notes []note.Note) {
	if !b.Program.KeepsRunning() { // it gets no fault at a dependency, see untestedOutputs
		return nil
	}
	for _, name := range b.WrittenDependencies {
		if !slices.ContainsFunc(all, func(t trial.Trial) bool { return t.Point.Dependency == name }) {
			notes = append(notes, note.Note{
				Name: note.NoCell, Dependency: name,
				Text: "the program writes to " + name + ", but no cell has a fault there; the row \"not tried\" says why",
			})
		}
	}
	return notes
}
