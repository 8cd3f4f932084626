package pace

import "time"

// A Flow is how far an application has come with a request.
type Flow struct {
	Silence   time.Duration // since the last sign of work, and since the response
	SinceLook time.Duration // at the outputs; 0 if Next has just asked for one
	State     State
	Writes    bool // the method of the request says so
	IsLast    bool // request of the file

	IsHit    bool // the fault of the cell is at this request
	AtCommit bool // and at a commit of offsets, which may come on a timer
	WasWrong bool // the state after the request before

	// OnlyInMemory says that a confirmed request lacks effects, and that no record and no polled row can still bring them.
	OnlyInMemory bool
}

// A State says what the last look at the outputs of an application has shown.
type State uint8

// The results of a look. Situation.Outputs only says whether it is outdated, and whether the effects can be read.
const (
	Unknown State = iota // there is nothing to compare with
	Wrong
	Lacking        // a run without faults has fewer records than the first
	Waiting        // a record is not committed, or a row waits in a table that is polled
	HasSideOutputs // it is right, but a sink outside the usual flow has more than it should
	Right
)

// nextRequest decides when an application is done with a request.
func nextRequest(s Situation, p Pace, t Timers) Step {
	f := s.Flow
	isOver, needsNoLook := f.Silence >= silenceFor(s, p, t), s.Goal == FirstEnd || s.Goal == PastSecond
	switch {
	case needsNoLook && isOver:
		return Done
	case needsNoLook, f.Silence < t.Handler:
		return Wait
	case s.Outputs == Outdated, f.SinceLook >= max(t.Wave, f.Silence/4), isOver && f.SinceLook > 0:
		return Look
	case s.MayAbort && s.Idle >= t.Flush:
		return Abort
	case f.OnlyInMemory && s.HadFailure && s.MayKill && f.Silence >= t.Quiet:
		return Kill
	case s.HasLeases && lacksWork(s) && f.Silence >= max(t.Lost, 2*p.flowPause(t)):
		return Expire
	case s.Recovers && (lacksWork(s) || mayLackWork(s, t)):
	case isOver && (s.Outputs != Unreadable || f.Silence >= t.Lost):
		return Done
	}
	return Wait
}

// lacksWork reports whether the last look has shown that an output is missing. Without faults, a state may differ on purpose.
func lacksWork(s Situation) bool {
	return s.Flow.State == Lacking || s.Flow.State == Waiting || s.Flow.State == Wrong && s.Goal != UsualState
}

// mayLackWork reports whether a run without faults has been silent for long, and nothing shows yet what the request should have caused.
// A relay that is still starting would otherwise send the events of all requests during the last one.
func mayLackWork(s Situation, t Timers) bool {
	return s.Goal == UsualState && s.Flow.State == Unknown && s.Flow.Silence >= t.Flush
}

// flowPause returns the silence after which the flow of a request is over: 1.3 times its longest pause.
func (p Pace) flowPause(t Timers) time.Duration { return max(t.Hold, p.Silence*13/10, t.Late) }

// WaitsAsLongAs reports whether the flow of a request would also be over at another pace, which has a margin.
func (p Pace) WaitsAsLongAs(other Pace, t Timers) bool {
	return p.flowPause(t) <= other.flowPause(t)*11/10
}

// LongestHold returns how long a request waits for another at most, because a consumer may try again until the first is committed.
func (p Pace) LongestHold(t Timers) time.Duration { return p.flowPause(t) + t.LongestPause() }

// CommitPause returns how long the commit of a request's record may take.
func (p Pace) CommitPause(t Timers) time.Duration { return max(t.LongestPause(), p.CommitTime()) }

// silenceFor returns the silence after which a goal is reached.
func silenceFor(s Situation, p Pace, t Timers) time.Duration {
	f, flow := s.Flow, p.flowPause(t)
	switch s.Goal {
	case SameState:
		return silenceInCell(s, p, t)
	case FirstState:
		return max(silenceInFirstRun(f, t), t.Late)
	case FirstEnd:
		if f.State == Waiting {
			return max(t.LongestPause(), t.Late, t.Stalled)
		}
		return max(t.LongestPause(), t.Late)
	case UsualState:
		return silenceWithoutFaults(f, p, t)
	case PastSecond:
		if f.State == Waiting { // for its response; it may wait for a lock that the sweep cannot see
			return max(t.Quiet, flow)
		}
		return flow
	}
	switch {
	case f.State >= HasSideOutputs:
		return flow
	case f.State == Waiting:
		return max(t.Stalled, 2*flow, p.CommitPause(t))
	case s.Goal == SameEndAgain:
		return max(2*t.Quiet, 2*flow)
	}
	return max(t.Lost, 2*flow)
}

// silenceInCell waits for the effects of a request. Once the state has been wrong, it only waits for the usual silence.
func silenceInCell(s Situation, p Pace, t Timers) time.Duration {
	switch f, flow := s.Flow, p.flowPause(t); {
	case f.IsHit && !s.Reached && f.AtCommit:
		return p.CommitPause(t)
	case f.IsHit && !s.Reached:
		return max(t.Lost, flow)
	case f.State == Right && !f.IsHit:
		return t.Handler
	case f.State >= HasSideOutputs, f.WasWrong:
		return flow
	case f.State == Waiting:
		return max(t.Silent, 2*flow)
	default:
		return max(2*t.Quiet, 2*flow)
	}
}

func silenceInFirstRun(f Flow, t Timers) time.Duration {
	switch {
	case f.State == Waiting:
		return t.LongestPause()
	case f.Writes:
		return t.Quiet
	}
	return t.Wave
}

// silenceWithoutFaults waits for what earlier runs have shown, because a process on a busy machine may be silent for long.
func silenceWithoutFaults(f Flow, p Pace, t Timers) time.Duration {
	switch flow := p.flowPause(t); {
	case f.State == Lacking:
		return max(t.Lost, flow)
	case f.IsLast && f.State == Waiting:
		return max(t.Silent, 2*flow)
	case f.IsLast && f.State != Unknown:
		return max(t.Flush, 2*flow)
	case f.State == Right:
		return t.Handler
	case f.Writes || f.IsLast:
		return flow
	}
	return max(t.Handler, p.Silence)
}
