//go:build unix

package sweep_test

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestDependencyCauses has mistakes that a request shows, and for which the steps of a record would suggest other advice.
func TestDependencyCauses(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	input := []string{"--input", "orders=" + ordersFile(t)}
	t.Run("acks=0", func(t *testing.T) {
		t.Parallel()
		r := sweepCommand(t, nil, append([]string{"--topic", "invoices", "--only", "produce/before/fatal/first"}, input...), service(t, "no-acks", ""))
		wantFinding(t, r, problem{outcome: cell.Lost, mistake: cause.WeakAcks, data: data{"acks=0", "acks=all"}})
	})
	t.Run("acks=1", func(t *testing.T) {
		t.Parallel()
		r := sweepCommand(t, nil, append([]string{"--topic", "invoices", "--only", "produce/after/disconnect/first"}, input...), service(t, "relay", "acks-1"))
		wantFinding(t, r, problem{outcome: cell.Duplicated, mistake: cause.Resends, data: data{"kgo.DisableIdempotentWrite", "kgo.RequiredAcks"}})
	})
	t.Run("acks=1 and one broker", func(t *testing.T) {
		t.Parallel()
		flags := append([]string{"--topic", "invoices", "--expect", "at-least-once", "--only", "lose"}, input...)
		wantFinding(t, sweepCommand(t, nil, flags, service(t, "relay", "acks-1")), problem{outcome: cell.Lost, mistake: cause.WeakAcks, data: data{"acks=all", "--allow lose"}})
		if r := sweepCommand(t, nil, append(flags, "--allow", "lose"), service(t, "relay", "acks-1")); !r.Passed() {
			t.Error("the sweep fails with --allow lose")
		}
	})
	t.Run("a paused instance", func(t *testing.T) {
		t.Parallel()
		flags := []string{"--effects", "cat {dir}/ledger", "--setup", "touch {dir}/ledger", "--only", "fetch/after/pause"}
		wantFinding(t, sweepCommand(t, nil, append(flags, input...), service(t, "rewrites", "")), problem{outcome: cell.Lost, mistake: cause.Overwrites})
	})
}

// TestDependencyDropsTable has a mistake that a statement shows.
func TestDependencyDropsTable(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	testDependencyDropsTable(t, postgres.Get(t))
}

func testDependencyDropsTable(t *testing.T, server sqlServer) {
	flags := append(dependencyFlags(t, server, "recreates"), "--only", "offset_commit/after/kill")
	wantFinding(t, sweepCommand(t, nil, flags, service(t, "recreates", "")), problem{outcome: cell.Lost, mistake: cause.WipesTables, data: data{"DROP TABLE IF EXISTS parcels"}})
}
