//go:build unix

package sweep_test

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

func TestTransactionTimeout(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	const fault = "transaction-timeout"
	t.Run("it reads on", func(t *testing.T) {
		t.Parallel()
		r := sweepService(t, nil, "txn-renews", "reads-on", "--only", fault, "--quick")
		wantCellsWith(t, r, 2, problem{outcome: cell.Lost, mistake: cause.IgnoresFencing, name: "o-01"})
		wantState(t, r, result.Failed)
	})
	for name, design := range map[string]string{"it seeks back": "txn-renews", "it leaves that to its client, or exits": "txn"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := sweepService(t, nil, design, "", "--only", fault, "--ignore", "invoices.value.number")
			if wantCells(t, r, 2, cell.ExactlyOnce); !r.Passed() || len(r.Notes) > 0 {
				t.Errorf("the sweep has the notes %v", r.Notes)
			}
		})
	}
}
