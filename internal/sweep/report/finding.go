package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/program/logs"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// This file tells one finding.

// heading says what happens in the finding with an index, and when.
func heading(r *result.Result, i int) string {
	f, label := &r.Findings[i], "Warning"
	if f.IsBug() {
		label = fmt.Sprintf("Bug %d%s", i+1, standing(f))
	} else if f.Breaks {
		label = "Error"
	} else if f.IsOpen {
		label = "Undecided"
	}
	if f.Outcome == cell.CouldNotRun && r.Cell(f).HasRunError() {
		return label + ": the cell " + text.Printable(f.Cells[0]) + " could not run"
	}
	if f.IsOpen && f.Outcome == cell.NotReached {
		return label + ": a planned fault did not happen"
	}
	return label + ": " + harm(r, r.Widest(f)) + " " + when(r, f)
}

// harms say what happens at the outcomes that need no number.
var harms = map[cell.Outcome]string{
	cell.Unexpected: "an output appeared that should not exist", cell.WrongValue: "a wrong value was stored", cell.Stalled: "the program stalled",
	cell.ProgramFailed: "the program failed", cell.Hung: "the program did not finish", cell.CouldNotRun: "the sweep could not finish its run",
	cell.NotReached:                        "the fault did not happen",
	cell.Blocked:                           "a partition was blocked",
	cell.Undecided:                         "the outputs may be wrong",
	cell.OutcomeOfKind(verdict.WrongCount): "the number of records changed",
	cell.OutcomeOfKind(verdict.CommitUnconfirmed): "a commit was never confirmed",
}

func harm(r *result.Result, f *result.Problem) string {
	if f.Outcome == cell.ProgramFailed && !r.Service {
		return "the program gave up"
	}
	if line, ok := harms[f.Outcome]; ok {
		return line
	}
	subject := "records were"
	switch {
	case r.Requests > 0:
		subject = "a request was"
	case f.Finding != nil && len(f.Finding.Subjects) == 0 && f.Records > 0: // one record may have several outputs, such as two fields of a hash
		subject = text.Plural(f.Records, "output was", "outputs were")
	case f.Records == 1:
		subject = "1 record was"
	case f.Records > 1:
		subject = fmt.Sprint(f.Records, " records were")
	}
	return subject + " " + string(f.Outcome)
}

func when(r *result.Result, f *result.Finding) string {
	return "when " + text.Printable(r.Cell(f).When())
}

// whenAll is when, and counts the other cells.
func whenAll(r *result.Result, f *result.Finding) string {
	return when(r, f) + after(", and under ", counted(len(f.Cells)-1, "more fault"))
}

// maxMoments is the number of further moments that a finding lists.
const maxMoments = 3

// details returns the lines between the outcome of a finding and its story.
func details(r *result.Result, f *result.Finding) []string {
	c := r.Cell(f)
	because := f.Because
	if f.Reasons.BeginWithMoment() { // the heading has that
		because = f.Reasons[1:].String()
	}
	lines := []string{because, f.Remarks()}
	if widest := r.Widest(f); widest.Sink != f.Sink {
		lines = append(lines, "in the same run: "+widest.Text)
	}
	lines = append(lines, after("also: ", strings.Join(text.FirstFew(f.Moments[1:], maxMoments), "; ")), after("for ", kindsOf(f)))
	if len(f.Sinks) > 1 {
		lines = append(lines, fmt.Sprintf("in %d outputs: %s", len(f.Sinks), strings.Join(f.Sinks, ", ")))
	} else if f.Sink != phrase.UserName(compare.Effects) && !strings.Contains(f.Text, f.Sink) {
		lines = append(lines, string(f.Outcome)+" in "+f.Sink)
	}
	if showsVerdict(f) {
		lines = append(lines, fmt.Sprintf("in %s, with exit code %d", c.Name(), c.ExitCode))
	} else if f.Verdict != "" {
		lines = append(lines, "in "+c.Name())
	}
	if c.BrokenRuns > 0 {
		lines = append(lines, "it "+brokeIn(c))
	} else if c.BrokeAgain != nil && !*c.BrokeAgain {
		lines = append(lines, "it depends on timing: a second run did not show it")
	}
	for i := range lines {
		lines[i] = text.PrintableLines(lines[i])
	}
	return nonEmpty(lines...)
}

// advice is adviceInHTML for a report that has less to show.
func advice(f *result.Finding) string {
	if f.Advice != "" || f.Outcome == cell.CouldNotRun {
		return adviceInHTML(f)
	}
	return adviceInHTML(f) + "; --report FILE.html shows the requests around the fault, and more of the program's log"
}

// adviceInHTML returns what to do about a finding. Without a known cause, that is where to look.
func adviceInHTML(f *result.Finding) string {
	switch {
	case f.Advice != "":
		return f.Advice
	case f.Outcome == cell.CouldNotRun:
		return "correct what the error names, and run the sweep again"
	case f.Story != nil:
		return "the cause is unknown. Look at the code of the first step that differs from the run without faults"
	}
	return "the cause is unknown. Look at what the program does after this fault"
}

func (w *textWriter) finding(r *result.Result, i int) {
	f := &r.Findings[i]
	w.line("")
	w.prose("--- ", w.paint(bold, heading(r, i)))
	if showsVerdict(f) {
		w.prose("  ", text.PrintableLines(withoutAdvice(f)))
	} else {
		w.prose("  "+w.paint(colorOf(f.Outcome, f.Breaks), string(f.Outcome))+"  ", text.PrintableLines(f.Text))
	}
	for _, line := range details(r, f) {
		w.prose("  - ", line)
	}
	isWarning := !f.Breaks && !f.IsBug()
	if !isWarning || r.Verbose || len(bugs(r)) == 0 { // beside a bug, a warning is short
		w.course(f, r.Cell(f))
		w.log(f, r.Cell(f))
	}
	w.prose("  "+w.paint(bold, toDo(f)+":")+" ", text.PrintableLines(advice(f)))
	if f.Repeat != "" {
		w.line("  repeat with: " + text.Printable(f.Repeat))
	}
}

// showsVerdict reports whether a finding begins with the verdict. That of a program which has given up would only list what it has not sent.
func showsVerdict(f *result.Finding) bool { return f.Verdict != "" && f.Outcome != cell.ProgramFailed }

// withoutAdvice returns the verdict of a finding without the advice that the finding ends with.
func withoutAdvice(f *result.Finding) string {
	isAdvice := func(line string) bool { return strings.HasPrefix("to do: "+f.Advice+";", strings.TrimSpace(line)+";") }
	return strings.Join(slices.DeleteFunc(strings.Split(f.Verdict, "\n"), isAdvice), "\n")
}

// course writes the story of a finding's record, or else the timeline of its cell.
func (w *textWriter) course(f *result.Finding, c *result.CellResult) {
	if f.Story == nil && len(c.Events) == 0 {
		return
	}
	w.line("")
	switch {
	case f.Story != nil:
		w.story(f.Story)
	case causeUnknown(f):
		w.prose("    ", strings.Join(w.timeline(c.Events, textWideWindow), "\n"))
	default:
		w.prose("    ", strings.Join(w.timeline(c.Events, textWindow), "\n"))
	}
	w.line("")
}

// log writes the lines of logLines.
func (w *textWriter) log(f *result.Finding, c *result.CellResult) {
	lines := logLines(f, c)
	for i, line := range lines {
		lines[i] = w.paint(faint, line)
	}
	if len(lines) > 0 {
		w.prose("  its log: ", strings.Join(lines, "\n"))
	}
}

// logLines returns what is new in the program's log. If the program has failed or hung without a new error, it returns its last lines.
func logLines(f *result.Finding, c *result.CellResult) (lines []string) {
	if f.Log != nil {
		lines = slices.Clone(f.Log.Lines)
	} else if printed := strings.TrimSpace(c.Output); printed != "" && f.IsWithoutRecovery() {
		lines = logs.LastLines(printed, outputLines)
	}
	for i, line := range lines {
		lines[i] = text.CutMiddle(text.Printable(strings.TrimSuffix(line, "\r")), maxLogLine)
	}
	return lines
}

// The text of a finding has these events. Without a known cause, it has more.
var (
	textWindow     = window{4, 7}
	textWideWindow = window{10, 20}
)

// maxLogLine is the length of the longest line of a log that is shown whole, in bytes. Wrapped errors are longer than a command.
const maxLogLine = 2 * maxLine

// outputLines is the number of last lines that a finding has of a program that has failed or hung.
const outputLines = 4

// causeUnknown reports whether the reader has to find the cause in the timeline.
func causeUnknown(f *result.Finding) bool {
	return f.Advice == "" && f.Story == nil && f.Verdict == "" && f.Outcome != cell.CouldNotRun
}

// toDo returns the label of a finding's advice.
func toDo(f *result.Finding) string {
	if f.Process == "" {
		return "to do"
	}
	return "to do in " + text.Printable(f.Process)
}
