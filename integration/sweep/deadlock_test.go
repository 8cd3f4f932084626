//go:build unix

package sweep_test

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

func TestDependencyDeadlock(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	testDependencyDeadlock(t, postgres.Get(t))
}

func testDependencyDeadlock(t *testing.T, server sqlServer) {
	pair{"sql-repeats", "drops-rejected", "deadlock", dependencyFlags(t, server, "sql-repeats"), problem{outcome: cell.Lost, mistake: cause.CommitsPastFailure}, cell.ExactlyOnce}.check(t)
	t.Run("it exits", func(t *testing.T) {
		tier.Need(t, tier.Full)
		t.Parallel()
		wantCells(t, sweepCommand(t, nil, append(dependencyFlags(t, server, "sql-inbox"), "--only", "deadlock"), service(t, "sql-inbox", "")), 1, cell.ExactlyOnce)
	})
}
