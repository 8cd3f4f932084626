package result

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
)

func atBadRecord(fault string, p Problem) CellResult {
	return CellResult{Cell: cell.New("input", cell.Before, fault, cell.First, ""), Outcome: p.Outcome, Problems: []Problem{p}}
}

func TestBaselineOfGarbage(t *testing.T) {
	loss := Breaking(judge.Problem{Outcome: cell.Lost, Sink: "orders"})
	earlier := atBadRecord(cell.Garbage, loss)
	for _, fault := range []string{cell.EmptyObject, cell.Unstorable} {
		c := atBadRecord(fault, loss)
		c.Regate(Policy{KnownBugs: earlier.bugs()})
		if c.Breaks {
			t.Errorf("the loss in %s is not known", fault)
		}
	}
}
