package report

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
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
func colorOfSweep(r *sweep.Result) string {
	switch {
	case !passed(r):
		return red
	case len(bugs(r)) > 0, len(r.Untested) > 0:
	case slices.ContainsFunc(r.Cells, func(c sweep.CellResult) bool { return c.Outcome != cell.NotReached }):
		return green
	}
	return yellow
}

// outcomeWidth fits most outcomes.
const outcomeWidth = len(cell.ProgramFailed)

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

// report returns the overview, one line for each cell, and then the findings.
func (p palette) report(r *sweep.Result) string {
	var s strings.Builder
	s.WriteString(p.overviewText(r))
	if len(r.Cells) == 0 && (r.Interrupted || r.Error != "") {
		return s.String()
	} else if r.Listed != nil {
		return s.String() + "\n" + listing(r)
	}
	s.WriteString("\n" + workload(r) + "\n")
	width := outcomeWidth
	for _, c := range r.Cells {
		width = max(width, len(c.Outcome))
	}
	for i := range r.Cells {
		c := &r.Cells[i]
		label := c.Rule
		if r.Service || label == "" {
			label = c.Name()
		}
		if c.Call != "" {
			label += "  " + shorten(c.Call)
		}
		fmt.Fprintf(&s, "%s  %s%s\n", p.outcome(c, width), text.Printable(label), remark(c))
	}
	for i := range r.Findings {
		s.WriteString("\n" + p.finding(r, i))
	}
	if notes := cellNotes(r); len(notes) > 0 {
		s.WriteString("\n" + strings.Join(notes, "\n") + "\n")
	}
	s.WriteString(p.bugsText(r) + "\n")
	for _, line := range closing(r) {
		s.WriteString(p.paint(bold+";"+colorOfSweep(r), line) + "\n")
	}
	return s.String()
}

// remark returns what follows the name of a cell.
func remark(c *sweep.CellResult) string {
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

func brokeIn(c *sweep.CellResult) string {
	return fmt.Sprintf("broke in %d of %d runs", c.BrokenRuns, c.Runs)
}

// listing returns the cells of a sweep that has run none.
func listing(r *sweep.Result) string {
	var s strings.Builder
	width := 0
	for _, c := range r.Listed {
		width = max(width, len(c.Name()))
	}
	s.WriteString(workload(r) + "\n")
	for _, c := range r.Listed {
		fmt.Fprintf(&s, "  %-*s  %s\n", width, text.Printable(c.Name()), text.Printable(c.Moment))
	}
	return s.String()
}

// cellNotes returns each note of the cells once, after the first cell that has it.
func cellNotes(r *sweep.Result) (lines []string) {
	cells := make(map[string]int)
	for _, c := range r.Cells {
		cells[c.Note]++
	}
	for _, c := range r.Cells {
		name, n := c.Name(), cells[c.Note]
		if c.Note == "" || n == 0 {
			continue
		}
		if n > 1 {
			name += " and " + text.Plural(n-1, "more cell")
		}
		lines = append(lines, text.Printable(name)+": "+text.PrintableLines(c.Note))
		delete(cells, c.Note)
	}
	return lines
}

// headlines say in a few words what an outcome means.
var headlines = map[cell.Outcome]string{
	cell.Lost: "the program loses records", cell.Duplicated: "the program handles records twice",
	cell.Unexpected: "the program writes what it should not", cell.Stalled: "the program stalls",
	cell.ProgramFailed: "the program fails", cell.Hung: "the program does not finish", cell.CouldNotRun: "a cell could not run",
	cell.Undecided: "the sweep cannot tell whether the outputs are right",
	"reordered":    "the program writes records out of order", "wrong value": "the program stores a wrong value",
}

// requestHeadlines replace those for an application with requests.
var requestHeadlines = map[cell.Outcome]string{
	cell.Lost: "the application loses requests", cell.HalfDone: "the application leaves requests half done",
	cell.Duplicated: "the application does the work of requests twice", cell.Undecided: "the sweep cannot tell whether the state is right",
}

// heading returns the headline of the finding with an index, after its number in the list of bugs.
func heading(r *sweep.Result, i int) string {
	if i < len(bugs(r)) {
		return fmt.Sprintf("%d. %s%s", i+1, headline(r, &r.Findings[i]), standing(&r.Findings[i]))
	}
	return headline(r, &r.Findings[i])
}

func headline(r *sweep.Result, f *sweep.Finding) string {
	if c := r.Cell(f); f.Verdict != "" {
		return fmt.Sprintf("%s: %s (exit code %d, %.1f s)", text.Printable(c.Name()), f.Outcome, c.ExitCode, c.Seconds)
	}
	if line, ok := requestHeadlines[f.Outcome]; ok && r.Requests > 0 {
		return line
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
	case r.Cell(f).BrokenRuns > 0:
		moments += " (" + brokeIn(r.Cell(f)) + ")"
	case again == nil:
	case *again:
		moments += " (run twice, and it broke both times)"
	default:
		moments += " (run twice, and it broke only once, so it depends on timing)"
	}
	return fmt.Sprintf("in %s: %s", text.Plural(len(f.Cells), "cell"), text.Printable(moments))
}

func outputsOf(f *sweep.Finding) string {
	return fmt.Sprintf("in %s: %s", text.Plural(len(f.Sinks), "output"), text.Printable(strings.Join(f.Sinks, ", ")))
}

// The text of a finding has these events. Without a known cause, it has more.
var (
	textWindow     = window{4, 7}
	textWideWindow = window{10, 20}
)

// outputLines is the number of lines of the program's output that the text of a finding has.
const outputLines = 4

// causeUnknown reports whether the reader has to find the cause in the timeline.
func causeUnknown(f *sweep.Finding) bool {
	return f.Advice == "" && f.Story == nil && f.Verdict == "" && f.Outcome != cell.CouldNotRun
}

func (p palette) finding(r *sweep.Result, i int) string {
	f := &r.Findings[i]
	var s strings.Builder
	line := func(depth int, lines string) {
		for l := range strings.SplitSeq(lines, "\n") {
			s.WriteString(strings.Repeat("  ", depth) + l + "\n")
		}
	}
	line(0, p.paint(bold, heading(r, i)))
	depth := 2
	if f.Verdict != "" {
		depth = 1
		line(1, text.PrintableLines(f.Verdict))
	} else {
		line(1, p.paint(colorOf(f.Outcome, f.Breaks), string(f.Outcome))+"  "+text.PrintableLines(f.Text))
	}
	if f.Because != "" {
		line(depth, text.PrintableLines(f.Because))
	}
	if f.Evidence != "" {
		line(depth, text.Printable(f.Evidence))
	}
	line(depth, where(r, f))
	if len(f.Sinks) > 1 {
		line(depth, outputsOf(f))
	}
	if len(f.Kinds) > 0 {
		line(depth, "for "+kindsOf(f))
	}
	c := r.Cell(f)
	for _, l := range p.course(f, c) {
		line(depth, l)
	}
	title, printed := "the end of its output:", c.Output
	if c.FirstOutput != "" && f.Outcome != cell.Hung && f.Outcome != cell.ProgramFailed {
		if printed = c.FirstOutput; c.Restarts > 0 {
			title = "the end of its output before the restart:"
		}
	}
	if output := strings.Split(strings.TrimSpace(printed), "\n"); output[0] != "" && f.Outcome != cell.CouldNotRun {
		line(depth, title)
		for _, l := range output[max(0, len(output)-outputLines):] {
			line(depth+1, p.paint(faint, shorten(text.Printable(strings.TrimSuffix(l, "\r")))))
		}
	}
	if f.Advice != "" && !strings.Contains(f.Verdict, f.Advice) {
		line(depth, toDo(f)+": "+text.PrintableLines(f.Advice))
	} else if causeUnknown(f) && !strings.Contains(f.Text, "cause unknown") {
		line(depth, "cause unknown")
	}
	if f.Repeat != "" {
		line(depth, "repeat with: "+text.Printable(f.Repeat))
	}
	return s.String()
}

// course returns the story of a finding's record, or else the timeline of its cell.
func (p palette) course(f *sweep.Finding, c *sweep.CellResult) (lines []string) {
	if f.Story != nil {
		return p.story(f.Story, f.Moments[0])
	}
	if len(f.Cells) > 1 && f.Verdict == "" {
		lines = append(lines, "the run of "+text.Printable(c.Name())+":")
	}
	if c.Call != "" {
		lines = append(lines, "the fault hit: "+text.Printable(shorten(c.Call)))
	}
	shown := textWindow
	if causeUnknown(f) {
		shown = textWideWindow
	}
	for _, l := range p.timeline(c.Events, shown) {
		lines = append(lines, "  "+l)
	}
	return lines
}

// maxLine is the length of the longest command, statement or line of output that is shown, in bytes.
const maxLine = 200

func shorten(line string) string { return text.CutMiddle(line, maxLine) }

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
		if p.Because != "" {
			fmt.Fprintf(&s, "    %s\n", p.Because)
		}
		if p.Breaks && p.Advice != "" {
			fmt.Fprintf(&s, "    to do: %s\n", p.Advice)
		}
	}
	if r.Note != "" {
		s.WriteString(r.Note + "\n")
	}
	return text.PrintableLines(s.String())
}
