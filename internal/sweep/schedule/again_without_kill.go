package schedule

import (
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
)

// withoutKill is for an application that was killed after a failure. Only a run without that kill shows whether its work needs a restart.
var withoutKill = &reason{
	name: "without the kill", may: convict | doubt, isAboutRun: true,
	applies: func(_ *Scheduler, a attempt) bool {
		return a.baseline.Program == spec.Application && a.recording.Killed && len(a.result.Problems) == 0
	},
	change: func(_ *Scheduler, _ attempt, next *setup) bool {
		next.trial.MayKill = false
		return true
	},
	merge: takeAlways,
}
