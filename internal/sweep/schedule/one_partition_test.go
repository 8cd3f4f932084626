package schedule

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// TestOnePartition has a program that passes records to itself through the topic middle, and a cell that loses one.
func TestOnePartition(t *testing.T) {
	for withOne, breaks := range map[string]bool{"a pass": false, "a loss": true, "no fault": true} {
		first := sampleRuns(result.Policy{})["a loss"]
		first.baseline.Partitions.Inner = []string{"middle"}
		got := New(t.Context(), Config{Times: 1}).playAgain(t.Context(), first, reasons, func(_ context.Context, next setup) attempt {
			if !slices.Equal(next.trial.OnePartition, []string{"middle"}) {
				t.Errorf("a further run gives one partition to %q", next.trial.OnePartition)
			}
			again := sampleRuns(result.Policy{})[withOne]
			again.setup = next
			return again
		}).result
		if got.Breaks != breaks || got.IsOpen == breaks || strings.Contains(got.Report, "--topic middle:1") == breaks {
			t.Errorf("after %s with one partition, breaks is %v and open is %v:\n%s", withOne, got.Breaks, got.IsOpen, got.Report)
		}
	}
}
