package result

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
)

func TestUnknownCauseJoinsOnlyTheSameKindOfFault(t *testing.T) {
	lost := func(fault string, m cause.Mistake) CellResult {
		p := Breaking(judge.Problem{Outcome: cell.Lost, Sink: "invoices", Mistake: m})
		return CellResult{Cell: cell.New("produce", cell.Before, fault, cell.First, ""), Problems: []Problem{p}}
	}
	for fault, want := range map[string]int{cell.Kill: 2, cell.Disconnect: 1} {
		if got := FindingsOf([]CellResult{lost(cell.Fatal, cause.CommitsPastFailure), lost(fault, "")}); len(got) != want {
			t.Errorf("%s: %d findings, want %d", fault, len(got), want)
		}
	}
}

func TestFindingsOfMistakes(t *testing.T) {
	at := func(fault, process string, m cause.Mistake, o cell.Outcome) CellResult {
		p := Breaking(judge.Problem{Outcome: o, Sink: "invoices", Mistake: m, Process: process, Cause: fault})
		return CellResult{Cell: cell.New("produce", cell.Before, fault, cell.First, ""), Problems: []Problem{p}}
	}
	first := at(cell.Kill, "billing", cause.CommitsEarly, cell.Lost)
	for name, c := range map[string]struct {
		second CellResult
		want   int
	}{
		"the same mistake at another fault":  {at(cell.Fatal, "billing", cause.CommitsEarly, cell.Lost), 1},
		"the same mistake of any process":    {at(cell.Fatal, "", cause.CommitsEarly, cell.Lost), 1},
		"the same mistake of another one":    {at(cell.Fatal, "relay", cause.CommitsEarly, cell.Lost), 2},
		"another mistake with the same harm": {at(cell.Kill, "billing", cause.ForgetsState, cell.Lost), 2},
	} {
		if got := FindingsOf([]CellResult{first, c.second}); len(got) != c.want {
			t.Errorf("%s: %d findings, want %d", name, len(got), c.want)
		}
	}
	if got := FindingsOf([]CellResult{at(cell.Kill, "", "", cell.Lost), at(cell.Fatal, "", "", cell.Duplicated)}); len(got) != 2 {
		t.Errorf("two unknown causes give %d findings", len(got))
	}
}

func TestNoIgnoreAfterLoss(t *testing.T) {
	reasons := phrase.Say("it ran twice").With(phrase.OfferIgnore("if that table may differ", "ledger"))
	for sink, want := range map[string]string{"ledger": "it ran twice", "audit": reasons.String()} {
		r := &Result{Cells: []CellResult{
			{Problems: []Problem{Breaking(judge.Problem{Outcome: cell.Lost, Sink: sink})}},
			{Problems: []Problem{Breaking(judge.Problem{Outcome: cell.Duplicated, Sink: "ledger"})}},
		}}
		r.Cells[1].Problems[0].SetBecause(slices.Clone(reasons))
		withdrawIgnores([]cellProblem{{Problem: &r.Cells[0].Problems[0]}, {Problem: &r.Cells[1].Problems[0]}})
		if got := r.Cells[1].Problems[0].Because; got != want || strings.Contains(got, "--ignore ledger") != (sink == "audit") {
			t.Errorf("after a loss in %s: got %q", sink, got)
		}
	}
}

// Whichever cell finishes first gets the second run.
func TestFindingsDoNotDependOnSecondRun(t *testing.T) {
	kill := func(api string, sinks ...string) CellResult {
		return lossIn(cell.New(api, cell.After, cell.Kill, cell.First, ""), "", sinks...)
	}
	cellsOfFindings := func(first int) (all [][]string) {
		cells := []CellResult{kill("fetch", "a"), kill("produce", "b"), kill("offset_commit", "a", "b")}
		cells[first].BrokeAgain = new(true)
		for _, f := range FindingsOf(cells) {
			all = append(all, f.Cells)
		}
		return all
	}
	for first := range 3 {
		if got, want := cellsOfFindings(first), cellsOfFindings(0); !slices.EqualFunc(got, want, slices.Equal) {
			t.Errorf("if cell %d finishes first, the findings have %q, and otherwise %q", first, got, want)
		}
	}
}
