package schedule

// stallInFile is for a run of laterFile whose program has not finished an input file in time. The next file then waits as long as the restart.
// For example, an order is retried after a minute, and its payment must not come before that.
var stallInFile = &reason{
	name: "with patience before the next file", may: soften | acquit | settle,
	applies: func(s *Scheduler, a attempt) bool {
		if delay := a.trial.FileDelay; delay == 0 || delay >= a.baseline.Spec.Timers.LongestStall() {
			return false
		}
		wasStuck := a.recording.StuckBefore > 0 && a.result.IsOpen && !s.hasAwaitedStall.Load()
		return wasStuck || s.mustAwaitStall(a)
	},
	change: func(_ *Scheduler, first attempt, next *setup) bool {
		wait, t := first.baseline.Spec.Timers.LongestStall(), &next.trial
		t.AwaitsStall, t.FileDelay, t.ExtraTime = true, wait, t.ExtraTime+wait-t.FileDelay
		return true
	},
	merge: func(s *Scheduler, first, again attempt) attempt {
		if patient := s.takeIfPatient(first, again); !patient.result.Breaks {
			return patient
		}
		return first // the next file may have come too soon again
	},
}
