package sweep_test

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
)

// cancelsTwice is killed at an order, so that neither cancellation is sent, and at the first cancellation.
var cancelsTwice = recordedSweep{design: "api-cancels", as: "api-cancels-twice", requests: "cancel-twice.http", only: list{"produce/after/kill"}}

func TestSavedUnsentRequests(t *testing.T) {
	t.Parallel()
	checkSweeps(t, each(cell.ExactlyOnce, []recordedSweep{cancelsTwice}))
}

// TestRunOfOtherCell wants no comparison with the run that leaves out only the first cancellation, although another cell has played it.
func TestRunOfOtherCell(t *testing.T) {
	program, all := cancelsTwice.load(t)
	if !slices.ContainsFunc(all, func(r *recording.Recording) bool { return slices.Equal(r.LeftOut, []int{1}) }) {
		t.Fatal("no run leaves out only the first cancellation")
	}
	known := calibrate(t, program, all).App.Known([]recording.Exchange{{Sends: 1}, {}, {}})
	if !slices.ContainsFunc(known, func(e *baseline.Expected) bool { return recording.IsGood(e.Statuses[0]) }) {
		t.Error("no state has the order")
	}
	for _, e := range known {
		if e.Statuses[2] != 0 {
			t.Errorf("a state has the statuses %v", e.Statuses)
		}
	}
}
