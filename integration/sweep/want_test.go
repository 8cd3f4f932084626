//go:build unix

package sweep_test

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
)

// This file has the checks of a JSON report. They compare its fields, and search its sentences only for data, such as an id or a flag.
// The saved reports in internal/sweep/testdata pin the wording.

// data lists what any wording has to name: ids, values, tables, flags, settings and SQL.
type data []string

// in reports whether a text has all the data. No entry counts as a part of a longer word or number.
func (d data) in(text string) bool {
	for _, entry := range d {
		if !regexp.MustCompile(`(^|\W)` + regexp.QuoteMeta(entry) + `(\W|$)`).MatchString(text) {
			return false
		}
	}
	return true
}

// inAny reports whether one of the texts has all the data.
func (d data) inAny(texts []string) bool { return slices.ContainsFunc(texts, d.in) }

var tooHigh, tooLow = phrase.Direction(true), phrase.Direction(false)

// A problem has the fields that a test expects of a result.Problem. Only the outcome is required.
type problem struct {
	outcome     cell.Outcome
	mistake     cause.Mistake
	sink        string
	process     string
	name        string // of one of its records, requests or rows
	records     int
	direction   string
	forbiddenBy string
	isUnproven  bool
	data        data
}

func (want problem) matchesFields(p result.Problem) bool {
	return p.Outcome == want.outcome &&
		isUnsetOr(want.mistake, p.Mistake) &&
		isUnsetOr(want.sink, p.Sink) &&
		isUnsetOr(want.process, p.Process) &&
		isUnsetOr(want.records, p.Records) &&
		isUnsetOr(want.direction, p.Direction) &&
		isUnsetOr(want.forbiddenBy, p.ForbiddenBy) &&
		isUnsetOr(want.isUnproven, p.Doubt != "") &&
		(want.name == "" || slices.Contains(p.Names, want.name))
}

func isUnsetOr[T comparable](want, got T) bool { return cmp.Or(want, got) == got }

// describeProblem returns the fields that problem has, for the message of a failed test.
func describeProblem(p result.Problem) string {
	return fmt.Sprintf("%s: mistake %q, sink %q, process %q, %d records %q, direction %q, forbidden by %q, doubt %q, breaks %t",
		p.Outcome, p.Mistake, p.Sink, p.Process, p.Records, p.Names, p.Direction, p.ForbiddenBy, p.Doubt, p.Breaks)
}

// wantState fails unless a sweep has a result.
func wantState(t *testing.T, r result.Result, want result.State) {
	t.Helper()
	if r.State() != want {
		t.Errorf("the sweep is %s, want %s; %d cells break, and the notes are %v", r.State(), want, r.Broken, r.Notes)
	}
}

// wantFinding fails unless a finding has a problem, and that problem breaks its cell.
func wantFinding(t *testing.T, r result.Result, want problem) {
	t.Helper()
	var found []string
	for _, f := range r.Findings {
		problems := []result.Problem{f.Problem}
		for _, c := range r.Cells { // one mistake may do another harm to another output
			problems = append(problems, slices.DeleteFunc(slices.Clone(c.Problems), func(p result.Problem) bool { return p.Number != f.Number || p.Outcome == f.Outcome })...)
		}
		for _, p := range problems {
			text := strings.Join(append(f.Moments, p.Text, p.Because, f.Advice), "\n")
			if p.Breaks && want.matchesFields(p) && want.data.in(text) {
				return
			}
			found = append(found, describeProblem(p)+"\n"+text)
		}
	}
	t.Errorf("want %+v, got:\n%s", want, strings.Join(found, "\n\n"))
}

// wantCell returns a cell, and fails unless it has run with an outcome.
func wantCell(t *testing.T, r result.Result, name string, outcome cell.Outcome) result.CellResult {
	t.Helper()
	i := slices.IndexFunc(r.Cells, func(c result.CellResult) bool { return c.Name() == name })
	if i < 0 {
		t.Fatalf("none of the %d cells is %s", len(r.Cells), name)
	}
	wantOutcome(t, r.Cells[i], outcome)
	return r.Cells[i]
}

// wantCellWith is wantCell for a cell with a problem.
func wantCellWith(t *testing.T, r result.Result, name string, want problem) result.CellResult {
	t.Helper()
	c := wantCell(t, r, name, want.outcome)
	wantProblem(t, c, want)
	return c
}

// wantCells ends the test unless a sweep has n cells, and fails unless they all have an outcome.
func wantCells(t *testing.T, r result.Result, n int, outcome cell.Outcome) {
	t.Helper()
	for _, c := range r.Cells {
		wantOutcome(t, c, outcome)
	}
	if len(r.Cells) != n {
		t.Fatalf("%d cells, want %d", len(r.Cells), n)
	}
}

// wantCellsWith is wantCells for cells that each have a problem.
func wantCellsWith(t *testing.T, r result.Result, n int, want problem) {
	t.Helper()
	wantCells(t, r, n, want.outcome)
	for _, c := range r.Cells {
		wantProblem(t, c, want)
	}
}

func wantOutcome(t *testing.T, c result.CellResult, want cell.Outcome) {
	t.Helper()
	if c.Outcome != want {
		t.Errorf("%s is %s, want %s:\n%s", c.Name(), c.Outcome, want, c.Report)
	}
}

// wantProblem fails unless a cell has a problem, whether or not that breaks the cell. The data may be anywhere in the cell's report.
func wantProblem(t *testing.T, c result.CellResult, want problem) {
	t.Helper()
	if want.outcome == cell.ExactlyOnce { // the right program in a table of cases
		return
	}
	lines := []string{c.Report}
	var found []string
	for _, p := range c.Problems {
		lines, found = append(lines, p.Because, p.Doubt), append(found, describeProblem(p))
	}
	if text := strings.Join(lines, "\n"); !slices.ContainsFunc(c.Problems, want.matchesFields) || !want.data.in(text) {
		t.Errorf("%s: want %+v, got:\n%s\n%s", c.Name(), want, strings.Join(found, "\n"), text)
	}
}

// hasNote reports whether a note has a name and the data.
func hasNote(r result.Result, name string, want ...string) bool {
	return slices.ContainsFunc(r.Notes, func(n note.Note) bool { return n.Name == name && data(want).in(n.Text) })
}

func wantNote(t *testing.T, r result.Result, name string, want ...string) {
	t.Helper()
	if !hasNote(r, name, want...) {
		t.Errorf("want the note %s with %q, got %v", name, want, r.Notes)
	}
}

// warnsOfRealData reports whether the program has reached something outside the sweep, or has tried to.
func warnsOfRealData(r result.Result) bool {
	return hasNote(r, note.Refused) || slices.ContainsFunc(r.Notes, note.Note.IsAboutRealData)
}

// hasUntried reports whether one entry under "not tried" has the data.
func hasUntried(r result.Result, want ...string) bool {
	return slices.ContainsFunc(r.NotTried, func(u trial.Untried) bool { return data(want).in(u.What + "\n" + u.Why + "\n" + u.Flag) })
}

// wantUntested fails unless a sweep names a part with the data as untested.
func wantUntested(t *testing.T, r result.Result, want ...string) {
	t.Helper()
	if !data(want).inAny(r.Untested) {
		t.Errorf("untested are %q, want one with %q", r.Untested, want)
	}
}

// jsonReport returns the flag for a report in a file, and a function that reads it after the sweep.
func jsonReport(t *testing.T) (flag string, read func() result.Result) {
	file, read := commandtest.ReportFile[result.Result](t)
	return "--report=" + file, read
}

// pasteCommand gives a shell the command of a sweep that a report has printed.
func pasteCommand(t *testing.T, command string) (code int, r result.Result) {
	t.Helper()
	rest, ok := strings.CutPrefix(command, "fencepost sweep ")
	if !ok {
		t.Fatalf("%q is no sweep", command)
	}
	flag, read := jsonReport(t)
	code = commandtest.Start(t, nil, "", "sh", "-c", `exec "$0" sweep "$1" `+rest, commandtest.Path(t), flag).Wait(t)
	return code, read()
}
