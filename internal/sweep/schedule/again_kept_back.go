package schedule

import (
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// keptBack is for a consumer that seems to stall, but may have thrown away records that it had polled. A restart reads those again.
// In production a further record comes first, and its commit loses them.
var keptBack = &reason{
	name: "with one more record", may: convict,
	applies: func(_ *Scheduler, a attempt) bool {
		return mayHaveDropped(a) && !a.has(hasLost) && a.has(func(p result.Problem) bool { return p.Outcome == cell.Stalled })
	},
	change: func(_ *Scheduler, _ attempt, next *setup) bool {
		next.trial.Purpose, next.trial.KeepsBack = trial.Confirm, true
		return true
	},
	merge: func(_ *Scheduler, first, again attempt) attempt {
		if !again.has(func(p result.Problem) bool { return hasLost(p) && p.Breaks }) {
			return first
		}
		return again
	},
}

func hasLost(p result.Problem) bool { return p.Outcome == cell.Lost && p.IsWrong }

// mayHaveDropped reports whether a consumer went on fetching during its stall, and a run can keep its last records back.
func mayHaveDropped(a attempt) bool {
	switch b := a.baseline; {
	case b.Program != spec.Service, b.Profile.Commits+b.Profile.TxnCommits == 0:
		return false
	case a.trial.InputEnd > 0, b.Spec.Input.Order != nil: // the run already controls when its input ends
		return false
	}
	return !a.recording.HasStoppedFetching
}
