package schedule

import (
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// withoutAbort is for a run in which the sweep has aborted a transaction. That may have done the damage, see trial.Purpose.AbortsOrphans.
var withoutAbort = &reason{
	name: "without the abort", may: replace, isSecondRun: true,
	applies: func(_ *Scheduler, a attempt) bool {
		return a.recording.Aborted && a.has(func(p result.Problem) bool {
			return p.IsBug() || p.Outcome == cell.Stalled || p.Outcome == cell.Hung || p.Outcome == cell.ProgramFailed
		})
	},
	change: asConfirmation,
	merge: func(_ *Scheduler, first, again attempt) attempt {
		if again.result.Breaks {
			again.result.BrokeAgain = new(first.result.Breaks)
		}
		return again
	},
}
