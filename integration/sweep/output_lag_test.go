//go:build unix

package sweep_test

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

func TestOutputLag(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	flags := []string{"--topic", "invoices:3", "--only", "produce/before/lag"}
	t.Run("it commits the highest acknowledged offset", func(t *testing.T) {
		t.Parallel()
		r := sweepService(t, nil, "async-sends", "commits-highest", flags...)
		wantCellsWith(t, r, 1, problem{outcome: cell.Lost, mistake: cause.CommitsEarly, data: data{"leader"}})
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
