package pace

import "time"

// A Start is how far the processes of a program have come before their first work.
type Start struct {
	IsOver     bool          // each process has been ready
	HasTimeout bool          // the user has said how long a run may take
	SinceSign  time.Duration // that a start goes on

	// Only the run that learns the habits of an application has these.
	SinceHabit time.Duration // since a process has done something new
	IsSilent   bool          // one has done nothing at all
	IsClosed   bool          // nothing listens at the address of a request

	SecondJoined, SecondAssigned bool
	SecondConnects               bool // it has made no call yet, and the first has
}

// hasStarted reports whether the wait for a start is over.
func hasStarted(s Situation, p Pace, t Timers) bool {
	at := s.Start
	isReading := s.Ready && s.Connected && at.IsOver
	switch s.Goal {
	case FirstRead:
		return isReading || at.IsOver && !at.HasTimeout && at.SinceSign >= t.Stalled
	case KnownHabits:
		idle := min(at.SinceHabit, at.SinceSign)
		switch {
		case at.IsClosed || !s.Ready:
			return !at.HasTimeout && idle >= t.Stalled
		case at.IsSilent:
			return idle >= t.Stalled
		}
		return at.SinceHabit >= t.Polls && idle >= t.Wave
	case SecondIn:
		limit := p.StallTime(t, false)
		if at.SecondJoined { // in a consumer or Streams group, a partition moves only after a heartbeat of each member
			limit *= 2
		}
		return at.SecondAssigned || !s.HasSecond || at.SinceSign >= limit
	}
	return isReading
}
