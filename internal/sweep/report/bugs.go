package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file has the list of bugs, and what has changed since an earlier report.

// bugs returns a line for each finding that is a bug. Those come first among the findings.
func bugs(r *result.Result) (lines []string) {
	for i := range r.Findings {
		if f := &r.Findings[i]; f.IsBug() {
			lines = append(lines, summary(r, f)+standing(f))
		}
	}
	return lines
}

// maxSinks is the number of further outputs that the summary of a bug names.
const maxSinks = 3

// summary names the output and the mistake of a bug. If the mistake is unknown, it names the fault.
func summary(r *result.Result, f *result.Finding) string {
	widest := r.Widest(f)
	line := harm(r, widest) + inSink(widest.Sink)
	if r.Requests > 0 && len(f.Names) > 0 {
		line = f.Names[0] + ": " + line
	}
	others := slices.DeleteFunc(slices.Clone(f.Sinks), func(sink string) bool { return sink == widest.Sink })
	if len(others) > 0 {
		line += " (with damage in " + text.JoinSome(others, maxSinks, "more output") + ")"
	}
	if mistake := f.Mistake.Phrase(); mistake != "" {
		return text.Printable(line + ", because " + phrase.NameOf(f.Process) + " " + mistake)
	}
	return text.Printable(line + " when " + r.Cell(f).WhenBriefly())
}

// inSink names an output after a space. It is "" for a problem without one.
func inSink(sink string) string {
	if sink == phrase.UserName(compare.Effects) {
		return " in what --effects prints"
	}
	return after(" in ", sink)
}

// Found tells the user of a bug while the sweep goes on. It has no cause and no advice, because later runs may change those.
func Found(f *result.Finding, style Style) string {
	line := style.paint(red, "found") + "  " + text.Printable(string(f.Outcome)+inSink(f.Sink)+" ("+cmp.Or(f.Moments...)+")")
	if style.Width == 0 {
		return line
	}
	const more = " ..."
	if parts := text.Wrap("", line, style.Width-len(more)); len(parts) > 1 {
		return parts[0] + more
	}
	return line
}

// standing says why a bug breaks nothing, after a space.
func standing(f *result.Finding) string {
	if f.Known {
		return " [known]"
	}
	return ""
}

func isKnown(c *result.CellResult) bool {
	return !c.Breaks && slices.ContainsFunc(c.Problems, func(p result.Problem) bool { return p.Known })
}

// isExcused reports whether a cell would break without an earlier report.
func isExcused(c *result.CellResult) bool {
	return slices.ContainsFunc(c.Problems, func(p result.Problem) bool { return p.Known })
}

// otherChanges counts the bugs that are not new.
func otherChanges(r *result.Result) string {
	c := r.Changes
	return also(
		counted(c.Count(result.StillThere), "is still there", "are still there"), counted(c.Count(result.BugGone), "is gone", "are gone"),
		counted(c.Count(result.NotTried), "was not tried", "were not tried"))
}

// changes returns a row for each change since an earlier report.
func changes(r *result.Result) (rows []row) {
	if r.Changes == nil {
		return nil
	}
	head := row{Label: "baseline", Items: []string{"the bugs in " + text.Printable(r.Changes.File) + " are known, and break no cell"}}
	if r.Changes.InputChanged {
		rows = append(rows, row{Label: "input", Items: []string{"it has changed, so a bug may come or go without a change of the program"}})
	}
	for _, f := range r.Changes.Findings {
		change := row{Label: string(f.Status), Items: changeLines(r.Changes, f)}
		if f.Status == result.BugNew {
			change.color = red
		}
		rows = append(rows, change)
	}
	if gone := r.Changes.NotesGone; gone != nil {
		rows = append(rows, row{Label: "notes gone", Items: []string{text.Printable(text.JoinAnd(gone))}})
	}
	if rows == nil {
		return []row{head, {Label: "no change", Items: []string{"neither sweep has a bug"}}}
	}
	return append([]row{head}, rows...)
}

// changeLines says what is wrong in a finding, and in which cells that has changed.
func changeLines(all *result.Changes, f result.ChangedFinding) (lines []string) {
	var harms, classes []string
	isUntried := true
	for _, b := range f.Bugs {
		harm := string(b.Outcome)
		if b.Direction != "" {
			harm += " (" + b.Direction + ")"
		}
		harm += inSink(b.Sink)
		harms, classes, isUntried = text.AppendNew(harms, harm), text.AppendNew(classes, string(b.Class)), isUntried && all.Of(b).Untried
	}
	line := text.JoinAnd(harms) + ", after " + strings.Join(classes, ", or ")
	if isUntried {
		line += "; this was not tried before"
	}
	if f.Status == result.NotTried {
		line += "; this sweep has not checked whether that known bug is gone"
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
