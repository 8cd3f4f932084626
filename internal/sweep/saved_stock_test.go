package sweep_test

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

var deliveries = recordedSweep{
	design: "deliveries", input: "orders-12.jsonl", schema: "stock.sql", only: list{"resent"}, outcome: cell.Undecided,
	mentions: list{"deliveries.source"},
}

var subtracts = recordedSweep{
	design: "subtracts", input: "orders-12.jsonl", schema: billing + " stock.sql", only: list{"fetch/after/pause"}, outcome: cell.Duplicated,
	bugs: mistakes{cause.RepeatsWork}, cellsMean: "the stock is 973 and not 978, because of o-01",
}

func TestSavedStock(t *testing.T) {
	t.Parallel()
	checkSweeps(t, []recordedSweep{deliveries, subtracts})
}

func TestArchiveOfDeliveriesPasses(t *testing.T) {
	program, all := deliveries.load(t)
	b := calibrate(t, program, all)
	policy := result.Policy{Forbid: []ended.Selector{{Pattern: note.Resent}, {Pattern: string(cell.Undecided)}}}
	r := &result.Result{Cells: []result.CellResult{result.Judge(cellsOf(all)[0], b, policy)}}
	planned, _ := faults.Plan(&b.Profile)
	r.Conclude(b, planned, nil, policy)
	r.Summarize()
	if !r.Passed() || r.Undecided != 1 {
		t.Errorf("%d cells are undecided, with the notes %v; want one, and a pass", r.Undecided, r.Notes)
	}
}
