package report

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

func TestLastLinesNameOutputAndMistake(t *testing.T) {
	r := passing()
	breakCell(r, "DATABASE_URL/before/cut/1", judge.Problem{Outcome: cell.Lost, Records: 1, Sink: "ledger", Mistake: cause.CommitsPastFailure, Process: "worker"}).Call = insert
	r.Findings[0].Sinks = []string{"ledger", "invoices"}
	breakCell(r, "DATABASE_URL/after/cut/1", judge.Problem{Outcome: cell.Duplicated, Records: 2, Sink: "accounts"}).Call = insert
	const want = `
FAILED in 14 s: billing has 2 bugs
  Bug 1: 1 record was lost in ledger (with damage in invoices), because worker goes on after a failed call or write
  Bug 2: 2 records were duplicated in accounts when the connection was cut after a call to DATABASE_URL
2 of 4 cells break (seed 42)
`
	if got := written(t, r, Text, false); !strings.HasSuffix(got, want) {
		t.Errorf("got:\n%s\nwant the end:%s", got, want)
	}
}

func TestWarningsLeaveTheScreenToBugs(t *testing.T) {
	r := passing()
	r.Notes = []note.Note{{Name: note.Bypass, Text: "the program connects to Redis"}, {Name: note.Bypass, Text: "the program connects to MySQL"}}
	breakCell(r, "fetch/after/kill/first", judge.Problem{Outcome: cell.Lost, Text: "o-01", Advice: "commit later"})
	breakCell(r, "produce/before/fatal/first", judge.Problem{Outcome: cell.Stalled, Text: "it did nothing", Advice: "exit"}, request(1, trace.Written, "Produce to audit"))
	r.Findings[1].Breaks = false

	got := written(t, r, Text, false)
	above, below, _ := strings.Cut(got, "--- Bug 1")
	for _, want := range []string{"connects to Redis", "connects to MySQL", "  stalled  it did nothing", "  to do: exit", "  repeat with: fencepost sweep --only produce/before/fatal/first"} {
		if !strings.Contains(above, want) {
			t.Errorf("%q is not above the bug:\n%s", want, got)
		}
	}
	if strings.Count(below, "WARNING") != 1 || !strings.Contains(below, "real data; the top of this report says where\n\nFAILED") {
		t.Errorf("want one short warning above the result:\n%s", got)
	}
	r.Verbose = true
	if verbose := written(t, r, Text, false); strings.Contains(got, "Produce to audit") || !strings.Contains(verbose, "Produce to audit") {
		t.Errorf("want the timeline of the warning only with --verbose:\n%s\n%s", got, verbose)
	}
}
