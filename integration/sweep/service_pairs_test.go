//go:build unix

package sweep_test

import (
	"strconv"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// A pair is a design with a bug that one cell finds.
type pair struct {
	design, bug, cell string
	flags             []string
	wrong             problem      // of the wrong program
	right             cell.Outcome // of the right program
}

// check wants the sweep of the wrong program to fail, and that of the right one to pass.
func (c pair) check(t *testing.T) {
	t.Run("wrong", func(t *testing.T) {
		t.Parallel()
		r := c.sweep(t, c.bug)
		wantCellsWith(t, r, 1, c.wrong)
		wantState(t, r, result.Failed)
	})
	t.Run("right", func(t *testing.T) {
		t.Parallel()
		r := c.sweep(t, "")
		wantCells(t, r, 1, c.right)
		wantState(t, r, result.Passed)
	})
}

// sweep returns a result with one cell.
func (c pair) sweep(t *testing.T, bug string) result.Result {
	t.Helper()
	r := sweepCommand(t, nil, append([]string{"--only", c.cell}, c.flags...), service(t, c.design, bug))
	if len(r.Cells) != 1 {
		t.Fatalf("%d cells, want one", len(r.Cells))
	}
	return r
}

func TestServiceThatStaysBroken(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	flags := append(dependencyFlags(t, nil, "payments"), "--forbid", "cut=undecided")
	pair{"reconnect", "stays-broken", "PAYMENTS_URL/before/cut/1", flags, problem{outcome: cell.Undecided, sink: "orders.DLT"}, cell.ExactlyOnce}.check(t)
}

func TestServiceWithFullBatches(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	pair{"batches", "only-when-full", "alone", flagsOf(t, "batch"), problem{outcome: cell.Lost, name: "o-01"}, cell.ExactlyOnce}.check(t)
}

func TestServiceWithDeadLetters(t *testing.T) {
	t.Parallel()
	pair{"dead-letters", "only-counts", "dead-letter", flagsOf(t, "batch"), problem{outcome: cell.Lost, mistake: cause.DropsDeadLetter, sink: "orders.DLT"}, cell.ExactlyOnce}.check(t)
}

func TestServiceWithTwoRelays(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	flags := append(flagsOf(t, "outbox"), "--instances", "2", "--forbid", "doubled")
	pair{"relays", "no-leader", "side-by-side", flags, problem{outcome: cell.Duplicated, mistake: cause.SharesOutbox, sink: "invoices"}, cell.ExactlyOnce}.check(t)
}

func TestServiceWithResponse(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	flags := append(dependencyFlags(t, nil, "payments"), "--response", "PAYMENTS_URL="+commandtest.WriteFile(t, "rejected.json", `{"errors": true}`))
	pair{"payments", "ignores-body", "response", flags, problem{outcome: cell.Lost, mistake: cause.CommitsPastFailure}, cell.ExactlyOnce}.check(t)
}

func TestServiceWithBuffer(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	flags := []string{"--input", "orders=" + fileOfOrders(t, 50), "--effects", "cat {dir}/ledger*", "--topic", "orders:2"}
	pair{"cooperative", "drops-overflow", "handover", flags, problem{outcome: cell.Lost, mistake: cause.CommitsEarly}, cell.ExactlyOnce}.check(t)
	t.Run("a dozen records hide the bug", func(t *testing.T) {
		t.Parallel()
		r := sweepService(t, nil, "cooperative", "drops-overflow", "--only", "handover", "--topic", "orders:2")
		if !r.Passed() || !hasUntried(r, "--input", strconv.Itoa(faults.EnoughRecords)) {
			t.Errorf("%d cells break; not tried: %v", r.Broken, r.NotTried)
		}
	})
}
