//go:build unix

package sweep_test

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestDependencyExitsWhenIdle has a service that is gone before its first input, between two records that come alone, and when the copy of an event comes.
func TestDependencyExitsWhenIdle(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	for bug, want := range map[string]cell.Outcome{"no-inbox": cell.Duplicated, "": cell.ExactlyOnce} {
		t.Run(string(want), func(t *testing.T) {
			command := service(t, "exits-when-idle", bug)
			t.Parallel()
			flags := []string{"--service", "--input=orders=" + ordersFile(t), "--dependency=DATABASE_URL=" + newBilling(t, postgres.Get(t)), "--only=resent"}
			r := sweepCommand(t, nil, flags, command)
			if len(r.Cells) != 1 || r.Cells[0].Outcome != want || r.Cells[0].Breaks {
				t.Errorf("got %+v, want one cell that is %s and passes", r.Cells, want)
			}
			if !slices.ContainsFunc(r.NotTried, func(u trial.Untried) bool { return u.Why == trial.NotAlone }) {
				t.Errorf("not tried: %+v, want the program's exit as a reason", r.NotTried)
			}
		})
	}
}
