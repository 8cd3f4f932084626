package schedule

import (
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// withoutFault is for a cell whose script also feeds the input at its own pace. That alone changes an output which names the first record of each poll.
var withoutFault = &reason{
	name: "without its fault", may: acquit,
	applies: func(_ *Scheduler, a attempt) bool {
		if a.baseline.Program != spec.Service || !faults.Of(a.trial.Cell).HasOwnPace {
			return false
		}
		return a.result.Breaks && !a.has(func(p result.Problem) bool { return p.Mistake.NeedsItsFault() })
	},
	change: func(_ *Scheduler, _ attempt, next *setup) bool {
		next.trial.Purpose, next.trial.WithoutFault = trial.Confirm, true
		return true
	},
	merge: func(_ *Scheduler, first, again attempt) attempt {
		if again.result.Breaks {
			const why = "the outputs also differ if the same steps run without the fault"
			first.result = result.CellResult{Cell: first.result.Cell, Output: first.result.Output, Outcome: cell.NotReached, Note: why}
		}
		return first
	},
}
