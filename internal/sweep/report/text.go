package report

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/text"
)

// outcomeWidth fits most outcomes.
const outcomeWidth = len(cell.ProgramFailed)

// CellLine returns the line that tells the user that a cell has ended.
func CellLine(c *result.CellResult, done, planned int, color bool) string {
	total := strconv.Itoa(planned)
	return fmt.Sprintf("[%*d/%s] %s  %s (%.1f s)", len(total), done, total, Style{Color: color}.outcome(c, outcomeWidth), c.Name(), c.Seconds)
}

func (p Style) outcome(c *result.CellResult, width int) string {
	mark := "  "
	if c.Breaks {
		mark = "! "
	} else if c.IsOpen {
		mark = "? "
	}
	return mark + p.paint(colorOf(c.Outcome, c.Breaks), fmt.Sprintf("%-*s", width, c.Outcome))
}

// report ends with the result, because a terminal and the log of a CI server show the end.
func (w *textWriter) report(r *result.Result) {
	switch r.State() { // the summary of pytest or JUnit has only the first line
	case result.Passed:
		w.prose("", w.paint(bold, title(r)))
	case result.Undecided:
		w.prose("", w.paint(bold, title(r)+": UNDECIDED, "+whyNotPassed(r, "it")))
	case result.Failed:
		w.prose("", w.paint(bold, title(r)+": "+whyNotPassed(r, "it")))
		w.block(remarks(r))
	}
	bugCount, lastRows := len(bugs(r)), limits(r)
	if bugCount > 0 && failed(r) {
		lastRows = w.warnFirst(lastRows)
	}
	if r.Verbose {
		w.cells(r)
	}
	for i := bugCount; i < len(r.Findings); i++ { // warnings must not push the bugs off the screen
		w.finding(r, i)
	}
	for i := range bugCount {
		w.finding(r, i)
	}
	w.block(coverageInText(r))
	w.block(lastRows)
	w.line("")
	w.result(r)
	hasStoppedEarly := len(r.Cells) == 0 && (r.Interrupted || r.Error != "")
	if r.Listed != nil {
		w.listing(r)
	} else if !hasStoppedEarly {
		w.line(lastLine(r))
	}
}

// warnFirst writes the warnings among some rows. It returns the rows with one short warning in their place, which leaves the screen to the bugs.
func (w *textWriter) warnFirst(all []row) (rest rows) {
	var warnings []row
	for _, row := range all {
		if row.Label == warningLabel {
			warnings = append(warnings, row)
		} else {
			rest = append(rest, row)
		}
	}
	w.block(warnings)
	if warnings != nil {
		rest.add(warningLabel, warningColor, "the program may have reached real data; the top of this report says where")
	}
	return rest
}

func coverageInText(r *result.Result) rows {
	switch {
	case r.Verbose:
		return coverage(r)
	case failed(r):
		return nil // the reader has a bug to fix first
	case r.Listed != nil:
		return coverage(withoutTrivia(r)) // the reader checks the description of the program
	}
	return briefCoverage(withoutTrivia(r))
}

func (w *textWriter) result(r *result.Result) {
	w.prose("", w.paint(bold+";"+colorOfSweep(r), resultLine(r)))
	for i, line := range bugs(r) {
		w.prose(fmt.Sprintf("  Bug %d: ", i+1), line)
	}
}

func (w *textWriter) cells(r *result.Result) {
	width := outcomeWidth
	for _, c := range r.Cells {
		width = max(width, len(c.Outcome))
	}
	w.line("")
	for i := range r.Cells {
		c := &r.Cells[i]
		label := c.Rule
		if r.Service || label == "" {
			label = c.Name()
		}
		w.prose(w.outcome(c, width)+"  ", text.Printable(label+after("  ", shorten(c.Call)))+remark(c))
	}
}

// listing writes the cells of a sweep that has run none.
func (w *textWriter) listing(r *result.Result) {
	width := 0
	for _, c := range r.Listed {
		width = max(width, len(c.Name()))
	}
	for _, c := range r.Listed {
		w.prose(fmt.Sprintf("  %-*s  ", width, text.Printable(c.Name())), text.Printable(c.Moment))
	}
}

// remark returns what follows the name of a cell.
func remark(c *result.CellResult) string {
	var parts []string
	if c.BrokenRuns > 0 {
		parts = append(parts, brokeIn(c))
	}
	if isKnown(c) {
		parts = append(parts, "known")
	}
	if parts == nil {
		return ""
	}
	return "  (" + strings.Join(parts, "; ") + ")"
}

func brokeIn(c *result.CellResult) string {
	return fmt.Sprintf("broke in %d of %d runs", c.BrokenRuns, c.Runs)
}

// maxLine is the length of the longest command, statement or line of output that is shown, in bytes.
const maxLine = 200

func shorten(line string) string { return text.CutMiddle(line, maxLine) }
