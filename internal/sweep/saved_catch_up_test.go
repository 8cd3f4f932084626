package sweep_test

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
)

// Both programs are killed when o-01 is billed and committed, and has no invoice. The next process would send it from the ledger.
var (
	catchesUp = recordedSweep{design: "catches-up", effects: true, only: list{"produce/before/kill/first"}, outcome: cell.ExactlyOnce}
	staleLock = recordedSweep{
		design: "catches-up", bug: "stale-lock", effects: true, only: catchesUp.only, outcome: cell.ProgramFailed,
		bugs: mistakes{""},
	}
)

func TestSavedCatchUp(t *testing.T) {
	t.Parallel()
	checkSweeps(t, []recordedSweep{catchesUp, staleLock})
}
