package report

import (
	"regexp"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
)

func TestLastLinesNameOutputAndMistake(t *testing.T) {
	r := passing()
	breakCell(r, "DATABASE_URL/before/cut/1", judge.Problem{Outcome: cell.Lost, Records: 1, Sink: "ledger", Mistake: cause.CommitsPastFailure, Process: "worker"}).Call = insert
	r.Findings[0].Sinks = []string{"ledger", "invoices"}
	breakCell(r, "DATABASE_URL/after/cut/1", judge.Problem{Outcome: cell.Duplicated, Records: 2, Sink: "accounts"}).Call = insert
	savedtext.Check(t, "means: bug 1 has its outputs, its process and its mistake, and bug 2 its output and its fault", strings.Join(bugs(r), "\n"))
	got := written(t, r, Text, false)
	for _, line := range bugs(r) {
		if strings.LastIndex(got, line) < strings.LastIndex(got, result.Failed.Word()) {
			t.Errorf("%q does not follow the result:\n%s", line, got)
		}
	}
}

func TestWarningsLeaveTheScreenToBugs(t *testing.T) {
	r := passing()
	r.Notes = []note.Note{{Name: note.Bypass, Text: "the program connects to Redis"}, {Name: note.Bypass, Text: "the program connects to MySQL"}}
	breakCell(r, "fetch/after/kill/first", judge.Problem{Outcome: cell.Lost, Text: "o-01", Advice: "commit later"})
	breakCell(r, "produce/before/fatal/first", judge.Problem{Outcome: cell.Stalled, Text: "it did nothing", Advice: "exit"}, request(1, trace.Written, "Produce to audit"))
	r.Findings[1].Breaks = false

	got := written(t, r, Text, false)
	above, below, _ := strings.Cut(got, "o-01")
	for _, want := range []string{"connects to Redis", "connects to MySQL", "it did nothing", "exit", "fencepost sweep --only produce/before/fatal/first"} {
		if !strings.Contains(above, want) {
			t.Errorf("%q is not above the bug:\n%s", want, got)
		}
	}
	savedtext.Check(t, "means: below the bug, one short warning about real data is directly above the result", "o-01"+below)
	r.Verbose = true
	if verbose := written(t, r, Text, false); strings.Contains(got, "Produce to audit") || !strings.Contains(verbose, "Produce to audit") {
		t.Errorf("want the timeline of the warning only with --verbose:\n%s\n%s", got, verbose)
	}
}

func TestJUnitHasNumbersOfBugs(t *testing.T) {
	r := passing()
	breakCell(r, "fetch/after/kill/last", judge.Problem{Outcome: cell.Lost, Mistake: cause.CommitsEarly})
	breakCell(r, "produce/after/kill/last", judge.Problem{Outcome: cell.Duplicated, Mistake: cause.RepeatsWork})
	r.Broken = 0
	r.Summarize()
	messages := regexp.MustCompile(`<failure message="[^"]*"`).FindAllString(written(t, r, JUnit, false), -1)
	savedtext.Check(t, "means: each cell that breaks has the number of its bug", strings.Join(messages, "\n"))
}
