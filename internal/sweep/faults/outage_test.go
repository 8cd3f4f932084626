package faults

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// A payment has a transaction of two writes, and a loop outside it. A refund has the same calls.
func TestOutageOfEachTransactionAndKind(t *testing.T) {
	points := []dependency.Point{
		{Shape: "insert inbox", Nth: 1, Writes: true, InTxn: true}, {Shape: "insert ledger", Nth: 1, Writes: true, InTxn: true}, {Shape: "commit", Nth: 1, Writes: true},
		{Shape: "insert lines", Nth: 1, Writes: true}, {Shape: "insert lines", Nth: 2, Writes: true},
	}
	payment, refund := trial.Kind{Name: "events-2", Record: 1}, trial.Kind{Name: "events-4", Record: 3}
	for i, p := range points {
		payment.Steps = append(payment.Steps, trial.Step{Point: p, Dependency: "DB", Number: i + 1, HasCells: true})
		refund.Steps = append(refund.Steps, trial.Step{Point: p, Dependency: "DB", Number: i + 1})
	}
	plan, _ := Plan(&trial.Profile{Records: 9, Inputs: []string{"events"}, Calls: []trial.Calls{{Dependency: "DB", Points: points}}, Kinds: []trial.Kind{payment, refund}})
	MarkQuick(plan)
	var all, quick []string
	for _, c := range plan {
		if c.Fault == cell.Outage {
			all = append(all, c.Position)
		}
		if c.Fault == cell.Outage && c.IsQuick {
			quick = append(quick, c.Position)
		}
	}
	if want := []string{"1", "4", "1@events-4"}; !slices.Equal(all, want) || !slices.Equal(quick, want[:1]) {
		t.Errorf("got outages at %q, and quick ones at %q; want %q, and only the first", all, quick, want)
	}
}
