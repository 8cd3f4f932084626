package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A Style says how text is printed. The zero value is for a pipe or a file, where a wrapped line would escape grep.
type Style struct {
	Color bool
	Width int // of the terminal
}

// A textWriter collects the lines of a report.
type textWriter struct {
	strings.Builder
	Style
}

// prose writes lines after a head. On a terminal they wrap, each below its own beginning.
func (w *textWriter) prose(head, lines string) {
	for line := range strings.SplitSeq(lines, "\n") {
		words := strings.TrimLeft(line, " ")
		for _, part := range text.Wrap(head+line[:len(line)-len(words)], words, w.Width) {
			w.line(part)
		}
		head = strings.Repeat(" ", text.Width(head))
	}
}

// line writes a line that never wraps, such as a command.
func (w *textWriter) line(line string) { w.WriteString(strings.TrimRight(line, " ") + "\n") }

// table writes some rows. Several items of a row get dashes, because each may wrap.
func (w *textWriter) table(rows []row) {
	width := 0
	for _, row := range rows {
		width = max(width, len(row.Label))
	}
	for _, row := range rows {
		head := "  " + w.paint(row.color, fmt.Sprintf("%-*s", width, row.Label)) + "  "
		if isCommand(row.Label) {
			w.line(head + row.Items[0])
			continue
		}
		if len(row.Items) == 1 {
			w.prose(head, row.Items[0])
			continue
		}
		for _, item := range row.Items {
			w.prose(head+"- ", item)
			head = strings.Repeat(" ", width+4)
		}
	}
}

// block writes a table after an empty line, unless it has no rows.
func (w *textWriter) block(rows []row) {
	if len(rows) > 0 {
		w.line("")
		w.table(rows)
	}
}

// Select Graphic Rendition codes.
const (
	bold   = "1"
	faint  = "2"
	red    = "31"
	green  = "32"
	yellow = "33"
)

func (p Style) paint(code, s string) string {
	if !p.Color || code == "" {
		return s
	}
	return "\x1b[" + code + "m" + s + "\x1b[0m"
}

func colorOf(o cell.Outcome, breaks bool) string {
	switch {
	case breaks:
		return red
	case o == cell.ExactlyOnce:
		return green
	}
	return yellow
}

// colorOfSweep is green only if the sweep has passed, has tested each part, and the program has met a fault in it.
func colorOfSweep(r *result.Result) string {
	switch {
	case failed(r):
		return red
	case !r.Passed(), len(bugs(r)) > 0, len(r.Untested) > 0, r.Undecided > 0:
	case slices.ContainsFunc(r.Cells, func(c result.CellResult) bool { return c.Outcome != cell.NotReached }):
		return green
	}
	return yellow
}
