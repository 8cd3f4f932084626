package schedule

import (
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
)

// maxTries is how often a run is played if chance may have spoilt it.
const maxTries = 3

// notReached is for a fault that may have missed by chance. For example, a program that ends may group its records into other batches in each run.
var notReached = &reason{
	name: "until the fault happens", may: convict | doubt | soften | acquit, // --forbid not-reached fails the first run
	times: func(a attempt) int {
		if a.trial.Lag.IsByChance { // two events get different partitions in only every second run
			return 2*maxTries - 1
		}
		return maxTries - 1
	},
	applies: func(_ *Scheduler, a attempt) bool {
		mayBeChance := a.baseline.Program == spec.Ends || a.recording.MissedInput || a.trial.Lag.IsByChance
		return a.result.Outcome == cell.NotReached && mayBeChance
	},
	merge: takeAlways,
}
