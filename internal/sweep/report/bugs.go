package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file has the list of bugs, and what has changed since an earlier report.

// bugs returns a line for each finding that is a bug. Those come first among the findings.
func bugs(r *sweep.Result) (lines []string) {
	for i := range r.Findings {
		if f := &r.Findings[i]; f.Breaks && f.Outcome != cell.CouldNotRun || f.Known || f.Unconfirmed {
			lines = append(lines, text.Printable(bugLine(f)))
		} else {
			break
		}
	}
	return lines
}

// FoundLines returns the lines that tell the user of a bug while the sweep goes on.
func FoundLines(f *sweep.Finding, color bool) string {
	lines := palette(color).paint(red, "found") + "  " + text.Printable(bugLine(f))
	if f.Advice != "" {
		lines += "\n       " + toDo(f) + ": " + text.Printable(f.Advice)
	}
	return lines
}

// toDo returns the label of a finding's advice.
func toDo(f *sweep.Finding) string {
	if f.Process == "" {
		return "to do"
	}
	return "to do in " + text.Printable(f.Process)
}

// maxSinks is the number of outputs that a line names.
const maxSinks = 3

// bugLine says what is wrong, why, and at which moment.
func bugLine(f *sweep.Finding) string {
	line := string(f.Outcome)
	if len(f.Sinks) > maxSinks {
		line += " in " + text.JoinAnd(text.FirstFew(f.Sinks, maxSinks-1))
	} else if len(f.Sinks) > 0 {
		line += " in " + text.JoinAnd(f.Sinks)
	}
	if f.Outcome == cell.WrongValue && f.Text != "" { // its amounts say more than its cause
		first, _, _ := strings.Cut(f.Text, "\n")
		line = string(f.Outcome) + ": " + strings.TrimSuffix(first, ": "+cmp.Or(f.Moments...))
	} else if f.Cause != "" {
		line += ": " + f.Cause
	}
	moment := shorten(cmp.Or(f.Moments...))
	if len(f.Kinds) == 1 {
		line += ", for " + kindsOf(f)
	}
	if more := len(f.Cells) - 1; more > 0 {
		moment += ", and " + text.Plural(more, "more cell")
	}
	return line + " (" + moment + ")" + standing(f)
}

// standing says why a bug breaks nothing, after a space.
func standing(f *sweep.Finding) string {
	switch {
	case f.Known:
		return " [known]"
	case f.Unconfirmed:
		return " [not confirmed]"
	}
	return ""
}

func isKnown(c *sweep.CellResult) bool {
	return !c.Breaks && slices.ContainsFunc(c.Problems, func(p judge.Problem) bool { return p.Known })
}

// isExcused reports whether a cell would break without an earlier report.
func isExcused(c *sweep.CellResult) bool {
	return slices.ContainsFunc(c.Problems, func(p judge.Problem) bool { return p.Known || p.Unconfirmed })
}

// otherChanges counts the bugs that are not new, for the first line.
func otherChanges(r *sweep.Result) string {
	c := r.Changes
	return also(
		counted(c.Count(sweep.StillThere), "is still there", "are still there"), counted(c.Count(sweep.BugGone), "is gone", "are gone"),
		counted(c.Count(sweep.NotTried), "was not tried", "were not tried"), counted(c.Count(sweep.Unconfirmed), "showed in only one run", "showed in only one run"))
}

// changes returns a row for each change since an earlier report.
func changes(r *sweep.Result) (rows []row) {
	if r.Changes == nil {
		return nil
	}
	if r.Changes.InputChanged {
		rows = append(rows, row{Label: "input", Items: []string{"it has changed, so a bug may come or go without a change of the program"}})
	}
	for _, f := range r.Changes.Findings {
		rows = append(rows, row{Label: string(f.Status), Items: changeLines(r.Changes, f), Fails: f.Status == sweep.New})
	}
	if gone := r.Changes.NotesGone; gone != nil {
		rows = append(rows, row{Label: "notes gone", Items: []string{text.Printable(text.JoinAnd(gone))}})
	}
	if rows == nil {
		return []row{{Label: "no change", Items: []string{"neither sweep has a bug"}}}
	}
	return rows
}

// changeLines says what is wrong in a finding, and in which cells that has changed.
func changeLines(all *sweep.Changes, f sweep.ChangedFinding) (lines []string) {
	var harms, classes []string
	isUntried := true
	for _, b := range f.Bugs {
		harm := string(b.Outcome)
		if b.Direction != "" {
			harm += " (" + b.Direction + ")"
		}
		if b.Sink != "" {
			harm += " in " + b.Sink
		}
		harms, classes, isUntried = text.AppendNew(harms, harm), text.AppendNew(classes, string(b.Class)), isUntried && all.Of(b).Untried
	}
	line := text.JoinAnd(harms) + ", after " + strings.Join(classes, ", or ")
	if f.Status == sweep.Unconfirmed {
		line += "; only one run has shown it, so try --repeat 10 --only " + all.Of(f.Bugs[0]).Cells[0]
	} else if isUntried {
		line += "; this was not tried before"
	}
	if f.Number > 0 {
		line += fmt.Sprintf(" (bug %d)", f.Number)
	}
	lines = append(lines, line)
	if f.Spread != nil {
		lines = append(lines, "it has spread to "+text.JoinAnd(f.Spread)+", which passed before; that may depend on timing, so try --repeat 10")
	}
	if f.Fixed != nil {
		lines = append(lines, "it no longer shows in "+text.JoinAnd(f.Fixed))
	}
	for i := range lines {
		lines[i] = text.Printable(lines[i])
	}
	return lines
}

// bugsText returns the end of a text report, apart from its last lines.
func (p palette) bugsText(r *sweep.Result) string {
	var s strings.Builder
	if lines := bugs(r); len(lines) > 0 {
		s.WriteString("\n" + p.paint(bold, "bugs") + "\n")
		for i, line := range lines {
			fmt.Fprintf(&s, "  %d. %s\n", i+1, line)
		}
	}
	if rows := changes(r); rows != nil {
		s.WriteString("\n" + p.paint(bold, "since "+text.Printable(r.Changes.File)) + "\n" + p.table(rows, 0))
	}
	return s.String()
}
