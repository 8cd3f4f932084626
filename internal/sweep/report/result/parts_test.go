package result

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// TestCellWithParts wants a sweep that accepts a loss at one part of a cell to accept it in that cell, too.
func TestCellWithParts(t *testing.T) {
	rejectedCommit := cell.New("end_txn", cell.Before, "error", cell.First, "")
	for name, c := range map[string]struct {
		cell   cell.Cell
		allow  string
		known  cell.FaultClass
		breaks bool
	}{
		"an allowed outage":            {cell: stopInOutage, allow: "DB/before/outage/1"},
		"an allowed SIGTERM":           {cell: stopInOutage, allow: "sigterm"},
		"the outage of another server": {cell: stopInOutage, allow: "API/before/outage", breaks: true},
		"a known loss after a failure": {cell: stopInOutage, known: cell.ClassFailure},
		"a known loss after a stop":    {cell: stopInOutage, known: cell.ClassStop},
		"a known loss at a bad record": {cell: stopInOutage, known: cell.ClassBadInput, breaks: true},
		"an allowed abort":             {cell: rejectedCommit, allow: "produce/before/fatal"},
		"an allowed unknown commit":    {cell: rejectedCommit, allow: "end_txn/after/error"},
		"a known loss after an exit":   {cell: rejectedCommit, known: cell.ClassStop},
		"an allowed disconnect":        {cell: rejectedCommit, allow: "disconnect", breaks: true},
	} {
		t.Run(name, func(t *testing.T) {
			r := lossIn(c.cell, "", "ledger")
			r.Regate(Policy{
				Allow:     []ended.Selector{{Pattern: c.allow, Outcome: cell.Lost}},
				KnownBugs: []Bug{{Outcome: cell.Lost, Sink: "ledger", Class: c.known}},
			}.inCell(c.cell, &trial.Profile{}, true))
			if r.Breaks != c.breaks {
				t.Errorf("breaks is %v", r.Breaks)
			}
		})
	}
}

func TestGivingUpIsOneBug(t *testing.T) {
	atShutdown := lossIn(stopInOutage, cause.CommitsAtShutdown, "ledger")
	atShutdown.Problems[0].Reach = cause.AtShutdown
	if all := FindingsOf([]CellResult{atShutdown, lossIn(outageOfDB, cause.CommitsPastFailure, "ledger")}); len(all) != 1 || all[0].Mistake != cause.CommitsPastFailure {
		t.Errorf("with a loss in the outage alone: %+v", all)
	}
	if all := FindingsOf([]CellResult{atShutdown, lossIn(rejectedSend, cause.CommitsPastFailure, "invoices")}); len(all) != 2 {
		t.Errorf("with a loss elsewhere: %+v", all)
	}
}
