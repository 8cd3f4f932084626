package schedule

import (
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// stall decides whether a program has stalled, or only needs longer. The first run of a cell restarts a silent program soon, so that
// only a cell that seems to stall pays for the long wait.
var stall = &reason{
	name: "with patience", may: convict | soften | acquit | settle,
	applies: func(s *Scheduler, a attempt) bool { return s.mustAwaitStall(a) },
	change: func(_ *Scheduler, _ attempt, next *setup) bool {
		next.trial.Purpose, next.trial.AwaitsStall = trial.Confirm, true
		return true
	},
	merge: (*Scheduler).takeIfPatient,
}

// mustAwaitStall reports whether a cell seems to stall, and a longer wait can change the result of the sweep.
func (s *Scheduler) mustAwaitStall(a attempt) bool {
	if s.hasAwaitedStall.Load() {
		return false
	}
	hasOtherBug := a.has(func(p result.Problem) bool { return p.Breaks && p.Outcome != cell.Stalled })
	return a.has(isOpenStall) && !hasOtherBug
}

// isOpenStall reports whether a problem is a stall that the user has not excused.
func isOpenStall(p result.Problem) bool { return p.Outcome == cell.Stalled && (p.IsOpen || p.Breaks) }

// takeIfPatient keeps the first run if the patient one says nothing about the stall.
func (s *Scheduler) takeIfPatient(first, patient attempt) attempt {
	if patient.result.Outcome == cell.NotReached {
		return first
	}
	if patient.recording.Ending == recording.TimedOut { // the wait has used up --timeout
		s.hasAwaitedStall.Store(true)
		return first
	}
	if patient.has(isOpenStall) {
		s.hasAwaitedStall.Store(true)
	}
	return patient
}
