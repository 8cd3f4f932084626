package report

import (
	"encoding/json"
	"encoding/xml"
	"fmt"
	"html"
	"os"
	"path/filepath"
	"regexp"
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
	"github.com/fencepostmq/fencepost/internal/verdict"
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
	for _, c := range []struct {
		change func(*result.Result)
		name   string // what the saved lines must mean
		state  result.State
		tone   string
	}{
		{func(*result.Result) {}, "billing kept its promise, exactly once, in 2 cells", result.Passed, "good"},
		{func(r *result.Result) { r.AtLeastOnce, r.Cells[0].Outcome = true, cell.Duplicated }, "billing kept its promise, at least once, in 2 cells", result.Passed, "good"},
		{func(r *result.Result) { r.MayRepeat = []string{"invoices"} }, "no record was lost, and duplicates are allowed in invoices", result.Passed, "good"},
		{func(r *result.Result) { r.Cells[0].Outcome = cell.Lost }, "billing kept its promise, exactly once, in 1 of 2 cells; 1 has another outcome, which is allowed: lost", result.Passed, "good"},
		{func(r *result.Result) { r.Cells[0].Outcome, r.Cells[1].Outcome = cell.NotReached, cell.NotReached }, "billing broke 0 of 2 cells; 2 were not reached", result.Passed, "warn"},
		{func(r *result.Result) { r.Undecided, r.Cells[0].Outcome = 1, cell.Undecided }, "billing kept its promise, exactly once, in 1 of 2 cells; 1 is undecided", result.Passed, "warn"},
		{func(r *result.Result) { r.Cells[0].Outcome, r.Cells[0].IsOpen = cell.Stalled, true }, "the sweep of billing is undecided: something went wrong under 1 fault, but no run proves that it has a bug", result.Undecided, "warn"},
		{func(r *result.Result) { r.Cells, r.Notes = nil, []note.Note{{Name: note.NoCell, IsOpen: true}} }, "the sweep of billing is undecided: no fault was tried, because it has no cell", result.Undecided, "warn"},
		{func(r *result.Result) { r.Cells[0].Outcome = cell.NotReached }, "billing kept its promise, exactly once, in 1 of 2 cells; 1 was not reached", result.Passed, "good"},
		{func(r *result.Result) { r.Untested = []string{"relay got no cell", "mailer got no cell"} }, "billing kept its promise, exactly once, in 2 cells; but relay got no cell, and mailer got no cell", result.Passed, "warn"},
		{func(r *result.Result) { r.Cells = nil }, "the sweep of billing has no cell to run", result.Passed, "warn"},
		{func(r *result.Result) { r.Broken, r.Cells[0].Breaks = 1, true }, "billing broke its promise, exactly once, in 1 of 2 cells", result.Failed, "bad"},
		{func(r *result.Result) { r.Broken, r.CouldNotRun, r.Cells[0].Breaks = 1, 1, true }, "the sweep of billing failed: 1 of 2 cells could not run", result.Failed, "bad"},
		{func(r *result.Result) { r.Notes[0].Forbidden = true }, "billing did not pass: the note blocked is forbidden", result.Failed, "bad"},
		{func(r *result.Result) { r.Interrupted = true }, "the sweep of billing was interrupted after 2 of 2 cells", result.Failed, "bad"},
		{func(r *result.Result) { r.Interrupted, r.Cells = true, nil }, "the sweep of billing was interrupted before the first cell", result.Failed, "bad"},
		{func(r *result.Result) { r.NotRun = []string{"a/b/c/d"} }, "the sweep of billing ended after 2 of 3 cells", result.Failed, "bad"},
		{func(r *result.Result) { r.Error = "a kill has missed" }, "the sweep of billing failed after 2 of 2 cells", result.Failed, "bad"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r, fails := results()["green"], c.state != result.Passed
			c.change(r)
			var suite junitSuite
			if err := xml.Unmarshal([]byte(written(t, r, JUnit, false)), &suite); err != nil {
				t.Fatal(err)
			}
			line := suite.Properties[0].Value
			if !strings.HasPrefix(line, c.state.Word()) || suite.Failures+suite.Errors > 0 != fails || len(suite.Cases) == 0 {
				t.Errorf("JUnit: %+v", suite)
			}
			code := map[string]string{"good": green, "warn": yellow, "bad": red}[c.tone]
			if got := written(t, r, Text, true); !strings.HasSuffix(strings.TrimSuffix(got, lastLine(r)+"\n"), "\x1b[1;"+code+"m"+line+"\x1b[0m\n") {
				t.Errorf("text: %q", got)
			}
			var head struct{ Result string }
			inJSON := written(t, r, JSON, false)
			if err := json.Unmarshal([]byte(inJSON), &head); err != nil || !strings.HasPrefix(inJSON, fmt.Sprintf("{\n  \"result\": %q,\n  \"passed\": %v,", head.Result, !fails)) {
				t.Errorf("JSON: %v\n%s", err, inJSON)
			}
			savedtext.Check(t, "", line+"\n"+head.Result)
			if got := written(t, r, HTML, false); !strings.Contains(got, `<h1 class="`+c.tone+`">`+html.EscapeString(line)+"<") {
				t.Errorf("HTML: %s", got)
			}
			for _, format := range []Format{Text, JSON, JUnit, HTML} {
				got := written(t, r, format, false)
				if r.State() == result.Undecided && (strings.Contains(got, "PASSED") || !strings.Contains(strings.ToUpper(got), "UNDECIDED")) {
					t.Errorf("%s of an undecided sweep: %s", format, got)
				}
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
	savedtext.Check(t, "", got)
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
			isCommand := slices.ContainsFunc(r.Findings, func(f result.Finding) bool { return strings.HasSuffix(line, f.Repeat) })
			if !isCommand && utf8.RuneCountInString(line) > 80 {
				t.Errorf("%s: too wide: %s", name, line)
			}
		}
		for _, f := range r.Findings {
			if strings.Count(narrow.String(), f.Repeat) != strings.Count(piped, f.Repeat) {
				t.Errorf("%s: the command is broken: %s", name, f.Repeat)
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
	savedtext.Check(t, "means: the allowed loss, --quick and the untested relay are directly above the result", written(t, r, Text, false))
}

func TestPageHasAdviceOnce(t *testing.T) {
	r := zombie()
	r.Findings[0].Advice = "turn on idempotence"
	topic := verdict.Topic{Name: "refunds", State: verdict.NotExactlyOnce, Totals: map[verdict.Kind]int{verdict.Duplicated: 1}}
	topic.Findings = []verdict.Finding{{Kind: verdict.Duplicated, Records: 1, Text: "record o-77", Advice: r.Findings[0].Advice}}
	r.Findings[0].Verdict = (&verdict.Report{State: topic.State, Topics: []verdict.Topic{topic}}).String()
	if !strings.Contains(r.Findings[0].Verdict, r.Findings[0].Advice) {
		t.Fatalf("the verdict lacks the advice:\n%s", r.Findings[0].Verdict)
	}
	page := written(t, r, HTML, false)
	if n := strings.Count(page, "turn on idempotence"); n != 1 || !strings.Contains(page, "o-77") {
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
	if widest := r.Widest(&r.Findings[0]); r.Findings[0].Sink != "levels" || widest.Sink != "movements" {
		t.Errorf("the finding is in %s, and its widest problem in %s", r.Findings[0].Sink, widest.Sink)
	}
	savedtext.Check(t, "means: the heading and the last lines count 28 records, and both problems are told", written(t, r, Text, false))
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

// openStall returns an undecided sweep with a stall whose cause is unknown.
func openStall() *result.Result {
	r := passing()
	c := breakCell(r, "produce/before/fatal/first", judge.Problem{Outcome: cell.Stalled, Text: "the program ran on and did nothing"})
	c.Breaks, c.IsOpen, r.Findings[0].Breaks, r.Findings[0].IsOpen, r.Broken = false, true, false, true, 0
	c.Problems[0].Breaks, c.Problems[0].IsOpen = false, true
	flags := " fatal=stalled --input orders=orders.jsonl --expect at-least-once --only produce/before/fatal -- ./billing"
	r.Question = &result.Question{Allow: "fencepost sweep --allow" + flags, Forbid: "fencepost sweep --forbid" + flags}
	return r
}

// wordsOfPage returns the lines of a report in HTML, without its tags.
func wordsOfPage(t *testing.T, r *result.Result) (lines []string) {
	_, body, _ := strings.Cut(written(t, r, HTML, false), "<h1")
	for line := range strings.Lines(html.UnescapeString(regexp.MustCompile(`<[^>]*>`).ReplaceAllString("<h1"+body, " "))) {
		if words := strings.Fields(line); len(words) > 0 {
			lines = append(lines, strings.Join(words, " "))
		}
	}
	return lines
}

func TestUndecidedPage(t *testing.T) {
	savedtext.Check(t, "means: a stall is no bug if something restarts the program", strings.Join(wordsOfPage(t, openStall()), "\n"))
}

func TestGridIsExplained(t *testing.T) {
	page := func(steps ...result.CoveredStep) []string {
		r := passing()
		r.Kinds = []result.CoveredKind{{Label: "orders", Steps: steps}}
		return wordsOfPage(t, r)
	}
	withoutGrid := page()
	added := slices.DeleteFunc(page(result.CoveredStep{Text: "Produce"}), func(line string) bool { return slices.Contains(withoutGrid, line) })
	savedtext.Check(t, "means: only a page with a grid says what a gap is", strings.Join(added, "\n"))
}
