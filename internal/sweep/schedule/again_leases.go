package schedule

// withLeases is for a cell in which the sweep has moved a time, to end a lease. That may have been the time of an order which a job then
// cancels as too old.
var withLeases = &reason{
	name: "with the leases", may: soften | acquit, isAboutRun: true,
	applies: func(_ *Scheduler, a attempt) bool { return len(a.recording.Expiries) > 0 && a.result.Breaks },
	change: func(_ *Scheduler, _ attempt, next *setup) bool {
		next.trial.KeepLeases = true
		return true
	},
	merge: func(s *Scheduler, first, again attempt) attempt {
		if again.result.Breaks {
			return first
		}
		return takeIfReached(s, first, again)
	},
}
