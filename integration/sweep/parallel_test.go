//go:build unix

package sweep_test

import (
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

func TestJoinDuringWork(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	join := pair{"drains", "discards-offsets", "join", append(flagsOf(t, "ledger"), twoPartitions...), problem{outcome: cell.Duplicated, mistake: cause.RepeatsWork}, cell.ExactlyOnce}
	join.check(t)
	t.Run("where duplicates are allowed", func(t *testing.T) {
		t.Parallel()
		allowed := join
		allowed.flags = slices.Concat(join.flags, []string{"--expect", "at-least-once"})
		r := allowed.sweep(t, join.bug)
		wantState(t, r, result.Passed)
		wantNote(t, r, note.Rebalance)
	})
}

func TestDisorderWithoutFaults(t *testing.T) {
	t.Parallel()
	flags := []string{"--input", "orders=" + fileOfOrders(t, 50), "--input-key", "customer", "--ordered"}
	t.Run("wrong, whatever is selected", func(t *testing.T) {
		t.Parallel()
		r := sweepCommand(t, nil, slices.Concat(flags, []string{"--only", "backlog"}), service(t, "workers", "any-worker"))
		wantFinding(t, r, problem{outcome: cell.Reordered, mistake: cause.SharesKey})
		isOrder := func(u trial.Untried) bool { return data{"order"}.in(u.What) }
		if r.Broken != 1 || slices.ContainsFunc(r.NotTried, isOrder) {
			t.Errorf("%d cells break, want 1; not tried: %v", r.Broken, r.NotTried)
		}
	})
	t.Run("right", func(t *testing.T) {
		t.Parallel()
		wantCells(t, sweepCommand(t, nil, slices.Concat(flags, []string{"--only", "order"}), service(t, "workers", "")), 1, cell.ExactlyOnce)
	})
}

func TestOnePartitionFails(t *testing.T) {
	t.Parallel()
	pair{"bulk", "repeats-all", "one-partition", append(flagsOf(t, "bulk"), "--topic", "invoices:2"), problem{outcome: cell.Duplicated, mistake: cause.Resends}, cell.ExactlyOnce}.check(t)
}
