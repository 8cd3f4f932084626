package pace

import (
	"cmp"
	"slices"
	"time"
)

// An Exit is the end of a process, and what the run knows then.
type Exit struct {
	Goal     Goal
	ByItself bool // it was neither killed nor stopped
	Code     int
	Failures int // its exits in a row without any work, with this one if it counts

	IsStarting  bool // some processes of the program have not been ready yet
	CannotStart bool // the shell has not found the command

	ReadsInput bool // only such a process may have nothing left to do
	Service    bool // the user says that the program does not end by itself
	Connected  bool
	Provoked   bool // a fault has happened
	AtEnd      bool // it has handled all its input
	IsWatched  bool // the run looks at what the program does before it gets input
	Restarts   int
	Exits      int // by the process itself, with this one; 0 unless it may have met a bad record
}

// A Reaction is what a run does after the program has ended.
type Reaction uint8

// The reactions.
const (
	StartAgain Reaction = iota
	Rest                // the program had nothing left to do, and stays down
	EndExited
	EndCrashing
	EndStuck
	EndHung
	EndBroken // it does not even run without faults
)

const (
	// MaxFailures is how often in a row a program may exit without any work. With the pauses between them, that outlasts an outage.
	MaxFailures = 8
	// maxExitsAtStart is how often a process may exit without faults before it is ready.
	maxExitsAtStart = 3
	// maxExitsAtBadRecord is how often a program may exit before a bad record counts as blocking it.
	maxExitsAtBadRecord = 3
)

// AfterExit decides whether a program starts again.
func AfterExit(e Exit) Reaction {
	alone := e.Goal == AnyOutputs
	switch {
	case !e.ByItself:
		return StartAgain
	case !e.ReadsInput && alone && (!e.IsStarting || e.CannotStart || e.Failures >= maxExitsAtStart):
		return EndBroken
	case e.ReadsInput && alone && (e.Code == 0 && !e.Service || !e.Provoked && (e.Code != 0 || !e.Connected)):
		return EndExited
	case e.ReadsInput && e.Code == 0 && e.AtEnd && (e.Restarts > 0 || alone):
		return Rest
	case e.ReadsInput && e.Code == 0 && e.IsWatched: // a restart brings the input, whose work would look like that of a background
		return Rest
	case e.Goal == PastBadRecord && e.Exits >= maxExitsAtBadRecord:
		return EndStuck
	case e.Failures > MaxFailures:
		return EndCrashing
	}
	return StartAgain
}

// An ExitLoop has the exits of one process before the program has been ready for the first time.
type ExitLoop struct {
	Exits                 int
	SinceFirst, SinceLast time.Duration
}

// GoesOn reports whether the process has exited several times, and has not lived much longer since than it did before.
func (l ExitLoop) GoesOn(t Timers) bool {
	if l.Exits < maxExitsAtStart {
		return false
	}
	usualLife := (l.SinceFirst - l.SinceLast) / time.Duration(l.Exits-1)
	return l.SinceLast < 2*usualLife+t.MaxBackoff
}

// IsHopeless reports whether a start without faults ends because several processes keep exiting. Each excuses the exits of the others, because it
// has always just started, so AfterExit never ends them. loops has one entry for each process. timeout is the user's, or 0.
func IsHopeless(loops []ExitLoop, timeout time.Duration, t Timers) bool {
	limit := 2 * t.Stalled
	if slices.ContainsFunc(loops, func(l ExitLoop) bool { return !l.GoesOn(t) }) {
		limit = MaxBusyStart // they may wait for the process that lives
	}
	hopeless := 0
	for _, l := range loops {
		if l.GoesOn(t) && l.Exits > MaxFailures && l.SinceFirst >= cmp.Or(timeout, limit) {
			hopeless++
		}
	}
	return hopeless > 1
}
