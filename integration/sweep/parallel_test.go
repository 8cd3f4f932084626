//go:build unix

package sweep_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
)

func TestJoinDuringWork(t *testing.T) {
	t.Parallel()
	join := pair{"drains", "discards-offsets", "join", append(flagsOf(t, "ledger"), twoPartitions...), "when partitions are revoked, commit what is done", cell.ExactlyOnce}
	join.check(t)
	t.Run("where duplicates are allowed", func(t *testing.T) {
		t.Parallel()
		allowed := join
		allowed.flags = slices.Concat(join.flags, []string{"--expect", "at-least-once"})
		if _, code, report := allowed.sweep(t, join.bug); code != 0 || !strings.Contains(report, "\nrebalance: the program repeats work") {
			t.Errorf("exit code %d, want 0 and a note:\n%s", code, report)
		}
	})
}

func TestDisorderWithoutFaults(t *testing.T) {
	t.Parallel()
	flags := []string{"--input", "orders=" + fileOfOrders(t, 50), "--input-key", "customer", "--ordered"}
	t.Run("wrong, whatever is selected", func(t *testing.T) {
		t.Parallel()
		r := sweepCommand(t, nil, slices.Concat(flags, []string{"--only", "backlog"}), service(t, "workers", "any-worker"))
		wantFinding(t, r, cell.Reordered, "no fault is needed", "choose the worker by the key")
		if r.Broken != 1 || hasUntried(r.NotTried, "order") {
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
	pair{"bulk", "repeats-all", "one-partition", append(flagsOf(t, "bulk"), "--topic", "invoices:2"), "send only the failed records again", cell.ExactlyOnce}.check(t)
}
