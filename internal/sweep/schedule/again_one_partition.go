package schedule

import (
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// onePartition is for a program that passes records to itself, through a topic for which the sweep has chosen two partitions.
// After a fault they may overtake each other there, which they cannot if that topic has one in production.
var onePartition = &reason{
	name: "with one partition between its steps", may: soften | acquit,
	applies: func(_ *Scheduler, a attempt) bool {
		return len(a.baseline.Partitions.Inner) > 0 && a.trial.Fault != cell.Lag && a.has(result.MayBeOvertaken)
	},
	change: func(_ *Scheduler, first attempt, next *setup) bool {
		next.trial.Purpose, next.trial.OnePartition = trial.Confirm, first.baseline.Partitions.Inner
		return true
	},
	merge: func(_ *Scheduler, first, again attempt) attempt {
		if again.result.IsDecided() && !again.has(result.MayBeOvertaken) {
			first.result = result.BlamePartitions(first.result, again.trial.OnePartition)
		}
		return first
	},
}
