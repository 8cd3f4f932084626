package report

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file has the rows directly above the result: all that weakens a pass, or fails a sweep without a bug.

// The row of a note about real data.
const (
	warningLabel = "WARNING"
	warningColor = bold + ";" + yellow
)

const testWithLabel = "test with"

// commandLabels are those of the rows that never wrap, because the user pastes them.
var commandLabels = []string{testWithLabel, forbidLabel, allowLabel}

func isCommand(label string) bool { return slices.Contains(commandLabels, label) }

// limits returns those rows, the most important last.
func limits(r *result.Result) []row {
	var all rows
	if !failed(r) {
		all = remarks(r)
		all.add("allowed", "", allowed(r)...)
		all.add("only counted", yellow, onlyCounted(r)...)
		all.add("not judged", yellow, undecidedFindings(r)...)
	}
	all.add("left out", yellow, deselected(r)...)
	if !failed(r) {
		all.add("UNTESTED", warningColor, untestedParts(r)...)
		all.add(testWithLabel, "", r.TestWith)
	}
	all = append(all, changes(r)...)
	for _, n := range r.Notes {
		if n.Forbidden {
			all.add("forbidden", red, n.Text+" (this fails because of "+n.Flag()+")")
		} else if n.IsAboutRealData() {
			all.add(warningLabel, warningColor, noteText(n))
		}
	}
	all = append(all, question(r)...)
	if cells := counted(len(r.NotRun), "cell"); cells != "" && r.FailedFast {
		all.add("not run", "", cells+", because of --fail-fast")
	} else if cells != "" {
		all.add("not run", red, cells)
	}
	if r.Error != "" {
		all = append(all, row{"error", []string{text.PrintableLines(r.Error)}, red})
	}
	return all
}

// remarks returns the notes that fail nothing, and the faults that have not happened.
func remarks(r *result.Result) (all rows) {
	var texts []string
	for _, n := range r.Notes {
		if !n.Forbidden && !n.IsOpen && !n.IsAboutRealData() {
			texts = text.AppendNew(texts, noteText(n))
		}
	}
	for _, said := range texts {
		all.add("note", "", said)
	}
	var notes []string
	cells := map[string][]string{}
	for _, c := range r.Cells {
		note := c.Note
		if c.Outcome == cell.NotReached {
			note = "the fault did not happen, so it has tested nothing" + after(": ", c.Note)
		}
		if note != "" {
			notes, cells[note] = text.AppendNew(notes, note), append(cells[note], c.Name())
		}
	}
	for _, note := range notes {
		names := cells[note][0] + after(" and ", counted(len(cells[note])-1, "more cell"))
		all = append(all, row{Label: "note", Items: []string{text.Printable(names) + ": " + text.PrintableLines(note)}})
	}
	return all
}

func noteText(n note.Note) string {
	if n.IsExempt {
		return n.Text
	}
	return n.Text + " (to fail for this: " + n.Flag() + ")"
}

// consequences say what a fault with an outcome has done.
var consequences = map[cell.Outcome]string{
	cell.Lost: "lost records", cell.HalfDone: "left a request half done", cell.Duplicated: "caused duplicates", cell.WrongValue: "left a wrong value",
	cell.Blocked: "stopped the program at a bad record", cell.Stalled: "stalled the program until a restart",
	cell.Moved: "moved records elsewhere, as to a dead letter topic", cell.GivenUp: "made the program record a failure and give up",
	cell.ProgramFailed: "made the program exit with an error", cell.Hung: "kept the program from finishing",
}

// allowed counts the cells in which something went wrong that fails no sweep, or that the user accepts.
func allowed(r *result.Result) (items []string) {
	var outcomes []cell.Outcome
	cells := map[cell.Outcome]int{}
	for _, c := range r.Cells {
		isToldElsewhere := isExcused(&c) || c.IsOpen || slices.Contains([]cell.Outcome{cell.ExactlyOnce, cell.NotReached, cell.Undecided}, c.Outcome)
		if !isToldElsewhere {
			outcomes = text.AppendNew(outcomes, c.Outcome)
			cells[c.Outcome]++
		}
	}
	for _, o := range outcomes {
		items = append(items, text.Plural(cells[o], "fault")+" "+cmp.Or(consequences[o], fmt.Sprintf("had the outcome %q", o)))
	}
	return items
}

// undecidedFindings returns the doubts that leave no sweep undecided, or that the user accepts.
func undecidedFindings(r *result.Result) (items []string) {
	for i := range r.Findings {
		if f := &r.Findings[i]; f.Outcome == cell.Undecided && !f.IsOpen {
			items = append(items, "the outputs may be wrong "+whenAll(r, f)+"; "+advice(f))
		}
	}
	return items
}

// deselected counts the cells that a flag has left out.
func deselected(r *result.Result) (items []string) {
	for _, u := range r.NotTried {
		if u.LeftOutBy != "" {
			items = append(items, u.What+", each a run with one fault; to try them, leave out "+u.LeftOutBy)
		}
	}
	return items
}

func untestedParts(r *result.Result) (items []string) {
	for _, part := range r.Untested {
		items = append(items, part+after("; ", r.Remedies[part]))
	}
	return items
}
