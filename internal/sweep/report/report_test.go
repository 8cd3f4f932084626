package report

import (
	"encoding/json"
	"encoding/xml"
	"fmt"
	"html"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/program/logs"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/google/go-cmp/cmp"
)

func written(t *testing.T, r *result.Result, format Format, color bool) string {
	t.Helper()
	var s strings.Builder
	if err := Write(&s, r, format, Style{Color: color}); err != nil {
		t.Fatal(err)
	}
	return s.String()
}

func TestGolden(t *testing.T) {
	for name, r := range results() {
		for _, ending := range []string{".txt", ".xml"} {
			golden(t, name+ending, written(t, r, FormatOf(ending), false))
		}
	}
	golden(t, "failed.json", written(t, results()["failed"], JSON, false))
}

func golden(t *testing.T, name, got string) {
	t.Helper()
	file := filepath.Join("testdata", name)
	if *savedtext.Update {
		os.WriteFile(file, []byte(got), 0o644) // ReadFile tells
	}
	want, err := os.ReadFile(file)
	if diff := cmp.Diff(strings.ReplaceAll(string(want), "\r\n", "\n"), got); err != nil || diff != "" {
		t.Errorf("%s differs (-file +now); -update rewrites it: %v\n%s", file, err, diff)
	}
}

// TestResultInAllFormats changes a sweep that has passed.
func TestResultInAllFormats(t *testing.T) {
	stalled := func(name string) string {
		return "something went wrong under 1 fault, but no run proves that " + name + " has a bug"
	}
	for _, c := range []struct {
		change             func(*result.Result)
		inJSON, want, tone string
	}{
		{func(*result.Result) {}, "billing kept its promise, exactly once, in 2 cells",
			"PASSED in 14 s: no record was lost or duplicated under 2 faults", "good"},
		{func(r *result.Result) { r.AtLeastOnce, r.Cells[0].Outcome = true, cell.Duplicated }, "billing kept its promise, at least once, in 2 cells",
			"PASSED in 14 s: no record was lost under 2 faults", "good"},
		{func(r *result.Result) { r.Cells[0].Outcome = cell.Lost }, "billing kept its promise, exactly once, in 1 of 2 cells; 1 has another outcome, which is allowed: lost",
			`PASSED in 14 s: no record was lost or duplicated under 1 fault; for the other 1, see "allowed"`, "good"},
		{func(r *result.Result) { r.Cells[0].Outcome, r.Cells[1].Outcome = cell.NotReached, cell.NotReached }, "billing broke 0 of 2 cells; 2 were not reached",
			"PASSED in 14 s: nothing fails the sweep, but no fault has shown that the outputs stay right", "warn"},
		{func(r *result.Result) { r.Undecided, r.Cells[0].Outcome = 1, cell.Undecided }, "billing kept its promise, exactly once, in 1 of 2 cells; 1 is undecided",
			`PASSED in 14 s: no record was lost or duplicated under 1 fault; for the other 1, see "not judged"`, "warn"},
		{func(r *result.Result) { r.Cells[0].Outcome, r.Cells[0].IsOpen = cell.Stalled, true }, "the sweep of billing is undecided: " + stalled("it"),
			"UNDECIDED in 14 s: " + stalled("billing"), "warn"},
		{func(r *result.Result) { r.Cells, r.Notes = nil, []note.Note{{Name: note.NoCell, IsOpen: true}} }, "the sweep of billing is undecided: no fault was tried, because it has no cell",
			"UNDECIDED in 14 s: no fault was tried, because billing has no cell", "warn"},
		{func(r *result.Result) { r.Cells[0].Outcome = cell.NotReached }, "billing kept its promise, exactly once, in 1 of 2 cells; 1 was not reached",
			`PASSED in 14 s: no record was lost or duplicated under 1 fault; for the other 1, see "note"`, "good"},
		{func(r *result.Result) { r.Untested = []string{"relay got no cell", "mailer got no cell"} }, "billing kept its promise, exactly once, in 2 cells; but relay got no cell, and mailer got no cell",
			"PASSED in 14 s, with 2 untested parts: no record was lost or duplicated under 2 faults", "warn"},
		{func(r *result.Result) { r.Cells = nil }, "the sweep of billing has no cell to run",
			"PASSED in 14 s: there was no fault to try", "warn"},
		{func(r *result.Result) { r.Broken, r.Cells[0].Breaks = 1, true }, "billing broke its promise, exactly once, in 1 of 2 cells",
			"FAILED in 14 s: billing has 1 bug", "bad"},
		{func(r *result.Result) { r.Broken, r.CouldNotRun, r.Cells[0].Breaks = 1, 1, true }, "the sweep of billing failed: 1 of 2 cells could not run",
			"FAILED in 14 s: 1 cell could not run", "bad"},
		{func(r *result.Result) { r.Notes[0].Forbidden = true }, "billing did not pass: the note blocked is forbidden",
			"FAILED in 14 s: the note blocked is forbidden", "bad"},
		{func(r *result.Result) { r.Interrupted = true }, "the sweep of billing was interrupted after 2 of 2 cells",
			"FAILED in 14 s: the sweep was interrupted after 2 of 2 cells", "bad"},
		{func(r *result.Result) { r.Interrupted, r.Cells = true, nil }, "the sweep of billing was interrupted before the first cell",
			"FAILED in 14 s: the sweep was interrupted before the first cell", "bad"},
		{func(r *result.Result) { r.NotRun = []string{"a/b/c/d"} }, "the sweep of billing ended after 2 of 3 cells",
			"FAILED in 14 s: the sweep ended after 2 of 3 cells", "bad"},
		{func(r *result.Result) { r.Error = "a kill has missed" }, "the sweep of billing failed after 2 of 2 cells",
			"FAILED in 14 s: the sweep stopped with an error after 2 of 2 cells", "bad"},
	} {
		t.Run(c.inJSON, func(t *testing.T) {
			r, want, fails := results()["green"], c.want, !strings.HasPrefix(c.want, "PASSED")
			c.change(r)
			code := map[string]string{"good": green, "warn": yellow, "bad": red}[c.tone]
			if got := written(t, r, Text, true); !strings.HasSuffix(strings.TrimSuffix(got, lastLine(r)+"\n"), "\x1b[1;"+code+"m"+want+"\x1b[0m\n") {
				t.Errorf("text: %q", got)
			}
			if got := written(t, r, JSON, false); !strings.HasPrefix(got, fmt.Sprintf("{\n  \"result\": %q,\n  \"passed\": %v,", c.inJSON+" (14 s)", !fails)) {
				t.Errorf("JSON: %s", got)
			}
			if got := written(t, r, HTML, false); !strings.Contains(got, `<h1 class="`+c.tone+`">`+html.EscapeString(want)+"<") {
				t.Errorf("HTML: %s", got)
			}
			for _, format := range []Format{Text, JSON, JUnit, HTML} {
				got := written(t, r, format, false)
				if r.State() == result.Undecided && (strings.Contains(got, "PASSED") || !strings.Contains(strings.ToUpper(got), "UNDECIDED")) {
					t.Errorf("%s of an undecided sweep: %s", format, got)
				}
			}
			var suite junitSuite
			if err := xml.Unmarshal([]byte(written(t, r, JUnit, false)), &suite); err != nil {
				t.Fatal(err)
			}
			if suite.Properties[0].Value != want || suite.Failures+suite.Errors > 0 != fails || len(suite.Cases) == 0 {
				t.Errorf("JUnit: %+v", suite)
			}
		})
	}
}

// TestJSONIsASCII guards a report that PowerShell redirects to a file, because it decodes the output with the console's code page.
func TestJSONIsASCII(t *testing.T) {
	r := results()["failed"]
	r.Notes = []note.Note{{Name: "blocked", Text: "größe 🙂"}}
	if got, want := written(t, r, JSON, false), `"gr\u00f6\u00dfe \ud83d\ude42"`; !strings.Contains(got, want) {
		t.Errorf("the report does not have %s:\n%s", want, got)
	}
}

func TestJSONHasTheWholeResult(t *testing.T) {
	want, got := results()["zombie"], new(result.Result)
	if err := json.Unmarshal([]byte(written(t, want, JSON, false)), got); err != nil {
		t.Fatal(err)
	}
	a, _ := json.Marshal(want)
	b, _ := json.Marshal(got)
	if diff := cmp.Diff(string(a), string(b)); diff != "" {
		t.Error(diff)
	}
}

func TestSingleText(t *testing.T) {
	got := SingleText(&result.SingleResult{Problems: []result.Problem{{Problem: judge.Problem{Outcome: cell.Lost, Text: "o-1", Because: "it ran no INSERT"}, Breaks: true}}})
	if want := "  lost  o-1\n    it ran no INSERT\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestUsersText(t *testing.T) {
	r := everywhere("<script>\x1b[2J\u202e\x00")
	for _, format := range []Format{Text, JSON, JUnit, HTML} {
		got := written(t, r, format, false)
		if strings.ContainsAny(got, "\x1b\u202e\x00") || format != Text && strings.Contains(got, "<script>") {
			t.Errorf("%s has the text as it is:\n%q", format, got)
		}
	}
	if page := written(t, r, HTML, false); strings.Contains(page, "src=") || strings.Count(page, "href=") != strings.Count(page, `href="#`) {
		t.Error("the page loads something")
	}
}

func TestLanesOfProcesses(t *testing.T) {
	d := draw(application().Cells[0].Events, textWideWindow)
	if got := strings.Join(d.Lanes, " "); got != "api Broker DATABASE_URL worker" {
		t.Errorf("the lanes are %s", got)
	}
	if fetch := d.Rows[0]; fetch.Arrow != "right" || fetch.Left+fetch.Width != 100 {
		t.Errorf("the worker's records do not go to its lane: %+v", fetch)
	}
}

func TestTerminal(t *testing.T) {
	for name, r := range results() {
		var narrow strings.Builder
		if err := Write(&narrow, r, Text, Style{Width: 80}); err != nil {
			t.Fatal(err)
		}
		piped := written(t, r, Text, false)
		for line := range strings.SplitSeq(narrow.String(), "\n") {
			if isCommand := strings.HasPrefix(line, "  repeat with: "); isCommand && !strings.Contains(piped, line+"\n") {
				t.Errorf("%s: the command is broken: %s", name, line)
			} else if !isCommand && utf8.RuneCountInString(line) > 80 {
				t.Errorf("%s: too wide: %s", name, line)
			}
		}
		words := func(s string) []string { return slices.Sorted(strings.FieldsSeq(strings.ReplaceAll(s, "|", ""))) }
		if diff := cmp.Diff(words(piped), words(narrow.String())); diff != "" {
			t.Errorf("%s: -piped +terminal:\n%s", name, diff)
		}
	}
}

func TestLimitsOfPass(t *testing.T) {
	r := results()["green"]
	r.Cells[0].Outcome, r.NotTried = cell.Lost, append(r.NotTried, trial.Deselected(9, "--quick"))
	r.Untested, r.Remedies = []string{"relay got no cell"}, result.Remedies{"relay got no cell": "add input"}
	const want = `
  allowed   1 fault lost records
  left out  9 other cells, each a run with one fault; to try them, leave out --quick
  UNTESTED  relay got no cell; add input

PASSED in 14 s, with 1 untested part and only some of the faults: no record was lost or duplicated under 1 fault; for the other 1, see "allowed"
0 of 2 cells break (seed 42)
`
	if got := written(t, r, Text, false); !strings.HasSuffix(got, want) {
		t.Errorf("got:\n%s\nwant the end:%s", got, want)
	}
}

func TestPageHasAdviceOnce(t *testing.T) {
	r := zombie()
	r.Findings[0].Advice = "turn on idempotence"
	r.Findings[0].Verdict = "orders is not exactly once\n    to do: turn on idempotence"
	page := written(t, r, HTML, false)
	if n := strings.Count(page, "turn on idempotence"); n != 1 || !strings.Contains(page, "orders is not exactly once") {
		t.Errorf("want the verdict, and its advice once; got it %d times", n)
	}
}

// TestWidestLoss has a loss that shows in 3 rows of a table of totals, which explains it, and in 28 rows of another.
func TestWidestLoss(t *testing.T) {
	lost := func(sink string, records int, text string) result.Problem {
		return result.Problem{Breaks: true, Problem: judge.Problem{Outcome: cell.Lost, Sink: sink, Records: records, Text: text}}
	}
	r := passing()
	r.Cells = r.Cells[:1]
	r.Cells[0].Outcome, r.Cells[0].Breaks = cell.Lost, true
	r.Cells[0].Problems = []result.Problem{lost("levels", 3, "three items"), lost("movements", 28, "28 movements")}
	r.Summarize()
	got := written(t, r, Text, false)
	for _, want := range []string{"--- Bug 1: 28 records were lost when", "lost  three items", "in the same run: 28 movements", "28 records were lost in movements (with damage in levels)"} {
		if !strings.Contains(got, want) {
			t.Errorf("the report lacks %q:\n%s", want, got)
		}
	}
}

func TestPassingCellHasNoLog(t *testing.T) {
	for _, format := range []Format{JSON, JUnit, HTML} {
		r := passing()
		for i := range r.Cells {
			c := &r.Cells[i]
			c.Output, c.FirstOutput = "log of a pass", "log of a pass"
			c.Problems = []result.Problem{{Problem: judge.Problem{Outcome: cell.Duplicated, Log: &logs.Quote{Lines: []string{"log of a pass"}}}}}
		}
		breakCell(r, "offset_commit/after/kill/last", judge.Problem{Outcome: cell.Lost}).Output = "log of a bug"
		if got := written(t, r, format, false); strings.Contains(got, "log of a pass") || !strings.Contains(got, "log of a bug") {
			t.Errorf("the report in %s is:\n%s", format, got)
		}
	}
}
