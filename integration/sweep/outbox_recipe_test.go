//go:build unix

package sweep_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestOutboxRecipe sweeps a service whose relay is a process of its own, and exits if a send fails. The relay comes first, although the
// other process reads the input.
func TestOutboxRecipe(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	sweep := func(t *testing.T, relayBug string, flags ...string) result.Result {
		t.Parallel()
		line := func(design, bug string) string { return strings.Join(service(t, design, bug)[1:], " ") }
		return sweepCommand(t, nil, flags, []string{
			"--input", "orders=" + ordersFile(t), "--expect", "invoices=at-least-once",
			"--process", "relay=" + line("outbox", relayBug), "--process", "billing=" + line("ledger", ""),
		})
	}
	t.Run("right", func(t *testing.T) {
		r := sweep(t, "", "--only", "fatal", "--only", "produce/after/kill/first", "--only", "billing:offset_commit/before/kill")
		var reached []string
		for _, c := range r.Cells {
			if c.Outcome != cell.NotReached && c.Restarts == 1 {
				reached = append(reached, c.Name())
			}
		}
		want := []string{"billing:offset_commit/before/kill/first", "relay:produce/after/kill/first", "relay:produce/before/fatal/first"}
		if !r.Passed() || !slices.Equal(reached, want) {
			t.Errorf("%d cells break, and these have restarted one process: %q", r.Broken, reached)
		}
	})
	t.Run("wrong", func(t *testing.T) {
		tier.Need(t, tier.Full)
		wantFinding(t, sweep(t, "marks-first", "--only", "produce/before/kill"), problem{outcome: cell.Lost, name: "o-01", data: data{"relay"}})
	})
}
