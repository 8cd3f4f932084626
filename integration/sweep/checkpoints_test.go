//go:build unix

package sweep_test

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/fencepostmq/fencepost/internal/text"
)

// TestSecondRunAfterAbort has a correct service that commits the transaction of a killed process long after its restart.
// The sweep aborts that transaction in the first run, and so loses an invoice. Only the second run may count.
func TestSecondRunAfterAbort(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	const kill = "end_txn/before/kill/first"
	runs, mayWrite := sharedFile(t)
	r := sweepService(t, nil, "checkpoints", "", "--only", kill, mayWrite, "--teardown", `echo "$FENCEPOST_CELL" >>`+text.ShellWord(runs))
	if c := wantCell(t, r, kill, cell.ExactlyOnce); c.Breaks || !strings.Contains(c.Note, "--abort-transactions") {
		t.Errorf("breaks is %v, with the note %q; want a pass after a wait for the transaction", c.Breaks, c.Note)
	}
	if n := strings.Count(readFile(t, runs), kill); n != 2 {
		t.Errorf("the cell has run %d times, want 2", n)
	}
}
