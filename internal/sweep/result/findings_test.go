package result

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
)

func TestUnknownCauseJoinsOnlyTheSameKindOfFault(t *testing.T) {
	lost := func(fault string, m cause.Mistake) CellResult {
		p := judge.Problem{Outcome: cell.Lost, Breaks: true, Sink: "invoices", Mistake: m}
		return CellResult{Cell: cell.New("produce", cell.Before, fault, cell.First, ""), Problems: []judge.Problem{p}}
	}
	for fault, want := range map[string]int{cell.Kill: 2, cell.Disconnect: 1} {
		if got := FindingsOf([]CellResult{lost(cell.Fatal, cause.CommitsPastFailure), lost(fault, "")}); len(got) != want {
			t.Errorf("%s: %d findings, want %d", fault, len(got), want)
		}
	}
}
