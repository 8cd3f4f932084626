package main

import (
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/report"
	"github.com/fencepostmq/fencepost/internal/text"
	"golang.org/x/term"
)

// progress shows how far a sweep is: in one line on a terminal, and otherwise with a line for each cell.
type progress struct {
	w      io.Writer
	broken int
	shown  string    // the line that a terminal shows now
	waited time.Time // when it last said what a run waits for
}

// waitingInterval is the least time between two lines about a long wait, unless they replace each other on a terminal.
const waitingInterval = 30 * time.Second

func (p *progress) show(step sweep.Progress) {
	if step.Cell != nil && step.Cell.Breaks {
		p.broken++
	}
	switch {
	case step.Found != nil:
		p.above(report.Found(step.Found, styleOf(p.w)))
	case step.Note != "":
		for line := range strings.SplitSeq("fencepost: "+text.PrintableLines(step.Note), "\n") {
			p.above(strings.Join(text.Wrap("", line, columns(p.w)), "\n"))
		}
	case step.Waiting != "" && !isTerminal(p.w) && time.Since(p.waited) < waitingInterval:
	case step.Waiting != "":
		p.waited = time.Now()
		p.line("still waiting: " + text.Printable(step.Waiting))
	case step.Cell == nil && step.Planned == 0:
		p.broken = 0 // a sweep that begins again forgets its cells
		p.line("running without faults")
	case step.Cell == nil:
		p.line(fmt.Sprintf("running %s, %d at a time", text.Plural(step.Planned, "cell"), step.Parallel) + timeLeft(step))
	case isTerminal(p.w):
		p.line(fmt.Sprintf("%s, %d broken", report.CellLine(step.Cell, step.Done, step.Planned, hasColor(p.w)), p.broken) + timeLeft(step))
	default:
		p.line(report.CellLine(step.Cell, step.Done, step.Planned, false) + timeLeft(step))
	}
}

// timeLeft returns "" near the end, where the slowest cell decides.
func timeLeft(step sweep.Progress) string {
	if step.Left < 10*time.Second {
		return ""
	}
	return "; " + text.About(step.Left) + " left"
}

// line prints a line, on a terminal in place of the last one. It does not wrap there, because only its last part would be replaced.
func (p *progress) line(line string) {
	if isTerminal(p.w) {
		p.shown = line
		fmt.Fprintf(p.w, "\r\x1b[K\x1b[?7l%s\x1b[?7h", line)
	} else {
		fmt.Fprintln(p.w, line)
	}
}

// above prints lines that stay. On a terminal, the progress line returns below them.
func (p *progress) above(lines string) {
	p.clear()
	fmt.Fprintln(p.w, lines)
	if p.shown != "" {
		p.line(p.shown)
	}
}

func (p *progress) clear() {
	if isTerminal(p.w) {
		fmt.Fprint(p.w, "\r\x1b[K")
	}
}

func isTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	return ok && term.IsTerminal(int(f.Fd())) && os.Getenv("TERM") != "dumb"
}

func hasColor(w io.Writer) bool { return isTerminal(w) && os.Getenv("NO_COLOR") == "" }

func styleOf(w io.Writer) report.Style { return report.Style{Color: hasColor(w), Width: columns(w)} }
