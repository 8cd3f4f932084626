//go:build unix

package sweep_test

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

func TestOutputLag(t *testing.T) {
	t.Parallel()
	flags := []string{"--topic", "invoices:3", "--only", "produce/before/lag"}
	t.Run("it commits the highest acknowledged offset", func(t *testing.T) {
		t.Parallel()
		r := sweepService(t, nil, "async-sends", "commits-highest", flags...)
		wantCells(t, r, 1, cell.Lost, "committed while a partition had no leader", "the first record whose output is not acknowledged")
		wantState(t, r, result.Failed)
	})
	t.Run("it commits in order", func(t *testing.T) {
		t.Parallel()
		r := sweepService(t, nil, "async-sends", "", flags...)
		if wantCells(t, r, 1, cell.ExactlyOnce); !r.Passed() || len(r.Notes) > 0 {
			t.Errorf("the sweep has the notes %v", r.Notes)
		}
	})
}
