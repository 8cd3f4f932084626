package services

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
)

// orders is how many orders of simultaneous events a test tries.
const orders = 6

// After a pause, the Fetch and the heartbeat are due together. The service repeats work only if the Fetch comes first.
func TestTiesAtResume(t *testing.T) {
	seen := map[cell.Outcome]bool{}
	for ties := range uint64(orders) {
		outcome := func() cell.Outcome {
			return sweepDesign(t, plain(design{style: style{Ties: ties}, Records: 6, Startup: 2 * heartbeatInterval, AtLeastOnce: true}), only("fetch/after/pause")).Cells[0].Outcome
		}
		first, second := outcome(), outcome()
		if first != second {
			t.Errorf("order %d is %s in one sweep, and %s in the next", ties, first, second)
		}
		seen[first] = true
	}
	if !seen[cell.Duplicated] || !seen[cell.ExactlyOnce] {
		t.Errorf("want both outcomes, got %v", seen)
	}
}

// The sweep holds only one heartbeat. If that is the one of the metrics, the group that does the work learns of the rebalance seconds later.
func TestRebalanceOfTwoGroups(t *testing.T) {
	for ties := range uint64(orders) {
		s := sweepDesign(t, plain(design{style: style{Ties: ties}, Commits: oneShort, Counts: true, AtLeastOnce: true}), only("fetch/after/rebalance"))
		if s.Cells[0].Outcome != cell.Duplicated {
			t.Errorf("want the last record before the rebalance twice:\n%s", s)
		}
	}
}
