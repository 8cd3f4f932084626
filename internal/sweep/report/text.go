package report

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A palette writes text for a terminal with colours, or without.
type palette bool

// Select Graphic Rendition codes.
const (
	bold   = "1"
	faint  = "2"
	red    = "31"
	green  = "32"
	yellow = "33"
)

func (p palette) paint(code, s string) string {
	if !p {
		return s
	}
	return "\x1b[" + code + "m" + s + "\x1b[0m"
}

func colorOf(o sweep.Outcome, breaks bool) string {
	switch {
	case breaks:
		return red
	case o == sweep.ExactlyOnce:
		return green
	}
	return yellow
}

// outcomeWidth fits most outcomes.
const outcomeWidth = len(sweep.ProgramFailed)

// CellLine returns the line that tells the user that a cell has ended.
func CellLine(p sweep.Progress, color bool) string {
	c, total := p.Cell, strconv.Itoa(p.Planned)
	return fmt.Sprintf("[%*d/%s] %s  %s (%.1f s)", len(total), p.Done, total, palette(color).outcome(c, outcomeWidth), c.Name(), c.Seconds)
}

func (p palette) outcome(c *sweep.CellResult, width int) string {
	mark := "  "
	if c.Breaks {
		mark = "! "
	}
	return mark + p.paint(colorOf(c.Outcome, c.Breaks), fmt.Sprintf("%-*s", width, c.Outcome))
}

// report returns one line for each cell, and then the findings.
func (p palette) report(r *sweep.Result) string {
	var s strings.Builder
	s.WriteString(text.PrintableLines(strings.Join(introduction(r), "\n")) + "\n\n")
	width := outcomeWidth
	for _, c := range r.Cells {
		width = max(width, len(c.Outcome))
	}
	for i := range r.Cells {
		c := &r.Cells[i]
		label := c.Rule
		if r.Service {
			label = c.Name()
		}
		fmt.Fprintf(&s, "%s  %s\n", p.outcome(c, width), text.Printable(label))
	}
	for i := range r.Findings {
		s.WriteString("\n" + p.finding(r, &r.Findings[i]))
	}
	if c := slices.IndexFunc(r.Cells, func(c sweep.CellResult) bool { return c.Note != "" }); c >= 0 {
		fmt.Fprintf(&s, "\n%s %s\n", r.Cells[c].Name(), r.Cells[c].Note)
	}
	fmt.Fprintf(&s, "\n%s\n", p.paint(bold+";"+colorOf(sweep.ExactlyOnce, r.Broken > 0), summary(r)))
	return s.String()
}

// introduction says what the program does without faults, and what is compared.
func introduction(r *sweep.Result) (lines []string) {
	command := text.Printable(ShellQuote(r.Command...))
	switch {
	case r.Input > 0:
		lines = append(lines, fmt.Sprintf("%s gets %s of %s", command, text.Plural(r.Input, "record"), strings.Join(r.InputTopics, ", ")))
	case r.Service:
		lines = append(lines, command+" runs without input")
	default:
		lines = append(lines, fmt.Sprintf("%s sends %d produce requests and %d init_producer_id requests", command, r.Workload.Produces, r.Workload.Inits))
	}
	if r.Input > 0 && !r.Service {
		lines = append(lines, "  it ends by itself, so no cell kills it: --service sweeps it as a service")
	}
	for _, s := range r.Compared {
		name, unit := s.Name, "record"
		if name == compare.Effects {
			name, unit = "--effects", "line"
		}
		lines = append(lines, fmt.Sprintf("  %s: %s without faults, %s", name, text.Plural(s.Records, unit), methods[s.Method]))
	}
	if len(r.NotCompared) > 0 {
		lines = append(lines, "  not compared: "+strings.Join(r.NotCompared, ", "))
	}
	if r.AtLeastOnce {
		lines = append(lines, "  duplicates are allowed")
	}
	return lines
}

var methods = map[compare.Method]string{
	compare.ByWords:    "traced to the input by its words",
	compare.ByIdentity: "compared by identity",
	compare.ByLast:     "compared by the last value of each key",
	compare.ByCount:    "only counted. This is weak, because a duplicate hides a loss: use --identity, or --last for an aggregate",
	compare.NotAtAll:   "not compared, because the program writes them before it has input",
}

// headlines say in a few words what an outcome means.
var headlines = map[sweep.Outcome]string{
	sweep.Lost: "the program loses records", sweep.Duplicated: "the program handles records twice",
	sweep.Unexpected: "the program writes what it should not", sweep.Stalled: "the program stalls",
	sweep.ProgramFailed: "the program fails", sweep.Hung: "the program does not finish", sweep.CouldNotRun: "a cell could not run",
}

func headline(r *sweep.Result, f *sweep.Finding) string {
	if c := r.Cell(f); f.Verdict != "" {
		return fmt.Sprintf("%s: %s (exit code %d, %.1f s)", c.Name(), f.Outcome, c.ExitCode, c.Seconds)
	}
	return cmp.Or(headlines[f.Outcome], string(f.Outcome))
}

// maxMoments is the number of moments that a finding lists.
const maxMoments = 4

// where says in which cells a finding is.
func where(r *sweep.Result, f *sweep.Finding) string {
	moments := strings.Join(f.Moments[:min(maxMoments, len(f.Moments))], "; ")
	if more := len(f.Moments) - maxMoments; more > 0 {
		moments += fmt.Sprintf("; and %d more", more)
	}
	switch again := r.Cell(f).BrokeAgain; {
	case again == nil:
	case *again:
		moments += " (also in a second run)"
	default:
		moments += " (not in a second run, so it depends on timing)"
	}
	return fmt.Sprintf("in %s: %s", text.Plural(len(f.Cells), "cell"), moments)
}

// The text of a finding has this many events before the fault, this many from it on, and this many lines of output.
const (
	eventsBefore = 4
	eventsAfter  = 7
	outputLines  = 4
)

func (p palette) finding(r *sweep.Result, f *sweep.Finding) string {
	var s strings.Builder
	line := func(depth int, lines string) {
		for l := range strings.SplitSeq(lines, "\n") {
			s.WriteString(strings.Repeat("  ", depth) + l + "\n")
		}
	}
	line(0, p.paint(bold, headline(r, f)))
	depth := 2
	if f.Verdict != "" {
		depth = 1
		line(1, text.PrintableLines(f.Verdict))
	} else {
		line(1, p.paint(colorOf(f.Outcome, f.Breaks), string(f.Outcome))+"  "+text.PrintableLines(f.Text))
	}
	line(depth, where(r, f))
	c := r.Cell(f)
	if len(f.Cells) > 1 && f.Verdict == "" {
		line(depth, "the run of "+c.Name()+":")
	}
	for _, e := range around(c.Events, eventsBefore, eventsAfter) {
		code := faint
		if e.Fault != "" {
			code = bold
		}
		line(depth+1, p.paint(code, fmt.Sprintf("%6.2f s  %s", e.Seconds, text.Printable(eventText(e)))))
	}
	heading, printed := "the end of its output:", c.Output
	if c.FirstOutput != "" && f.Outcome != sweep.Hung && f.Outcome != sweep.ProgramFailed {
		if printed = c.FirstOutput; c.Restarts > 0 {
			heading = "the end of its output before the restart:"
		}
	}
	if output := strings.Split(strings.TrimSpace(printed), "\n"); output[0] != "" && f.Outcome != sweep.CouldNotRun {
		line(depth, heading)
		for _, l := range output[max(0, len(output)-outputLines):] {
			line(depth+1, p.paint(faint, shorten(text.Printable(strings.TrimSuffix(l, "\r")))))
		}
	}
	if f.Advice != "" && !strings.Contains(f.Verdict, f.Advice) {
		line(depth, "to do: "+f.Advice)
	}
	if f.Repeat != "" {
		line(depth, "repeat with: "+text.Printable(f.Repeat))
	}
	return s.String()
}

// maxLine is the length of the longest line of a program's output that is shown, in bytes.
const maxLine = 200

func shorten(line string) string {
	if len(line) > maxLine {
		return strings.ToValidUTF8(line[:maxLine/3]+" ... "+line[len(line)-maxLine*2/3:], "") // a log line has its message at the end
	}
	return line
}

// around returns some events before the first fault and some from it on. Equal events in a row become one.
func around(all []trace.Event, before, after int) []trace.Event {
	var events []trace.Event
	for i := 0; i < len(all); {
		e, n := all[i], 1
		for ; i+n < len(all); n++ {
			if next := all[i+n]; next.Text != e.Text || next.Fault != e.Fault || fate(next) != fate(e) {
				break
			}
		}
		if n > 1 {
			e.Text += fmt.Sprintf(", %d times", n)
		}
		events, i = append(events, e), i+n
	}
	at := max(0, slices.IndexFunc(events, func(e trace.Event) bool { return e.Fault != "" }))
	return events[max(0, at-before):min(len(events), at+after)]
}

// fate says what became of a request, "" if nothing special.
func fate(e trace.Event) string {
	switch {
	case e.Error != "" && e.Request == trace.Delivered && e.Fault != "":
		return "handled, but " + e.Error + " is returned"
	case e.Error != "":
		return e.Error
	case e.Request == trace.NotDelivered:
		return "never handled"
	case e.Response == trace.NotDelivered:
		return "handled, but the response is lost"
	}
	return ""
}

func eventText(e trace.Event) string {
	if f := fate(e); f != "" {
		return e.Text + ": " + f
	}
	if e.Fault != "" && e.Request != "" {
		return e.Text + ": " + e.Fault
	}
	return e.Text
}

// SingleText returns what a single run adds to the report of the verdict.
func SingleText(r *sweep.SingleResult) string {
	var s strings.Builder
	if r.Restarts > 0 {
		fmt.Fprintf(&s, "the program was started again %s\n", text.Plural(r.Restarts, "time"))
	}
	switch {
	case r.Whole && r.Compared:
		s.WriteString("the outputs are as without faults\n")
	case r.Whole:
		fmt.Fprintf(&s, "each input record has its output (%d)\n", r.Input)
	case r.Compared:
		s.WriteString("the outputs are not as without faults\n")
	}
	for _, p := range r.Problems {
		fmt.Fprintf(&s, "  %s  %s\n", p.Outcome, p.Text)
		if p.Breaks {
			fmt.Fprintf(&s, "    to do: %s\n", p.Advice)
		}
	}
	if r.Note != "" {
		s.WriteString(r.Note + "\n")
	}
	return text.PrintableLines(s.String())
}
