package schedule

// alone is for a run that has ended with an error, as when --setup finds no free connection or the disk is full. The other runs may be the cause.
var alone = &reason{
	name: "alone", may: replace, isAboutRun: true,
	applies: func(_ *Scheduler, a attempt) bool { return a.recording.Error != "" },
	change: func(_ *Scheduler, _ attempt, next *setup) bool {
		next.trial.HasMachine = true
		return true
	},
	merge: takeAlways,
}
