//go:build unix

package sweep_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestDependencyRetryTopic has a service whose failed orders go to the topic later.
func TestDependencyRetryTopic(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	testDependencyRetryTopic(t, postgres.Get(t))
}

func testDependencyRetryTopic(t *testing.T, server sqlServer) {
	// The patterns do not name the fault, so its cell runs only if the cut shows the topic.
	oneCall := []string{"--only", "DATABASE_URL/before/cut/3", "--only", "DATABASE_URL/before/retry-*"}
	sweep := func(t *testing.T, command []string, flags ...string) result.Result {
		return sweepCommand(t, nil, append(dependencyFlags(t, server, "sql-retries"), flags...), command)
	}
	wantLoss := func(t *testing.T, r result.Result) {
		t.Helper()
		wantFinding(t, r, problem{outcome: cell.Lost, mistake: cause.CommitsRetryEarly, name: "o-02", data: data{"later"}})
	}
	wantOneCell := func(t *testing.T, r result.Result) {
		t.Helper()
		cells := slices.DeleteFunc(r.Cells, func(c result.CellResult) bool { return c.Fault != "retry-topic" })
		if !r.Passed() || len(cells) != 1 || cells[0].Outcome != cell.ExactlyOnce {
			t.Errorf("%d cells break; want none, and one cell retry-topic that is exactly once: %+v", r.Broken, cells)
		}
	}
	t.Run("wrong", func(t *testing.T) {
		t.Parallel()
		wantLoss(t, sweep(t, service(t, "sql-retries", "side-by-side"), append(oneCall, "--topic", "later")...))
	})
	t.Run("right", func(t *testing.T) {
		t.Parallel()
		wantOneCell(t, sweep(t, service(t, "sql-retries", ""), append(oneCall, "--topic", "later")...))
	})
	t.Run("wrong in a process of its own, with several partitions", func(t *testing.T) {
		tier.Need(t, tier.Full)
		t.Parallel()
		line := func(design, bug string) string { return strings.Join(service(t, design, bug)[1:], " ") }
		processes := []string{"--process", "billing=" + line("sql-first-try", ""), "--process", "retries=" + line("sql-second-try", "side-by-side")}
		wantLoss(t, sweep(t, nil, slices.Concat(oneCall, processes, []string{"--topic", "later:16"})...))
	})
	for n := range repeats(server, 5) {
		t.Run("right in all cells/"+strconv.Itoa(n+1), func(t *testing.T) {
			tier.Need(t, tier.Weekly)
			wantOneCell(t, sweep(t, service(t, "sql-retries", ""), "--topic", "later"))
		})
	}
}
