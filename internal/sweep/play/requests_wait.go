package play

import (
	"reflect"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/state"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// This file gathers what Next needs to decide when an application is done with a request.

// awaitFlow waits for a goal of an application, and returns the silence then. It keeps the last look up to date, and assess adds what that shows.
func (q *RequestPlayer) awaitFlow(g pace.Goal, assess func(*pace.Situation, *stage.Snapshot)) (silence time.Duration) {
	situation := func(v *stage.Snapshot, sinceLook time.Duration, isOutdated bool) pace.Situation {
		s := q.situation(g, v)
		s.Reached, s.Flow = q.Reached(), pace.Flow{Silence: silence, SinceLook: sinceLook}
		if !isOutdated {
			s.Outputs = pace.Some
			assess(&s, v)
		}
		if !isOutdated && q.Stage.Outputs.Unreadable() != nil {
			s.Outputs = pace.Unreadable
		}
		return s
	}
	q.await(func(v *stage.Snapshot) bool {
		silence = min(v.Idle, time.Since(q.responded))
		isOutdated := q.looked.IsZero() || q.looked.Before(v.Active) || q.looked.Before(q.responded)
		step := q.next(situation(v, max(1, time.Since(q.looked)), isOutdated))
		if step == pace.Look {
			q.look()
			v = q.Stage.Snapshot()
			silence = min(silence, v.Idle)
			step = q.next(situation(v, 0, false))
		}
		return q.take(step)
	})
	return silence
}

func (q *RequestPlayer) look() {
	q.Stage.Outputs.Poll()
	before := q.Rec.Outputs
	q.Rec.Outputs, q.Rec.Unnamed.Outputs = q.withoutInjected(q.Stage.Outputs.Look()), q.Stage.Outputs.Apart().Outputs
	if q.views != nil && (q.view == nil || !reflect.DeepEqual(before, q.Rec.Outputs)) {
		q.view, q.matched = q.views.Next(q.Rec.Outputs), nil
	}
	q.looked = time.Now()
}

// isBehind reports whether a group has not committed all that the application has written to the partitions that it reads.
func isBehind(s *trace.State) bool {
	for p, end := range s.Written {
		for _, offset := range s.Inputs[p].Groups {
			if offset < end {
				return true
			}
		}
	}
	return false
}

// hasUncommitted reports whether a group is behind that commits everything without faults.
func (q *RequestPlayer) hasUncommitted(v *stage.Snapshot) bool {
	return q.Base.Pace.Commits && isBehind(&v.State)
}

// awaitCommits waits for the commits of earlier requests, if a trap would take them for those of the next one.
func (q *RequestPlayer) awaitCommits(isNeeded bool) {
	if isNeeded {
		q.AwaitFor(q.Base.Pace.CommitPause(q.Spec.Timers), func(v *stage.Snapshot) bool { return !isBehind(&v.State) })
	}
}

// AwaitEarlyCommit waits while the write of a consumer is held, because a timer may commit the record that it works on.
func (q *RequestPlayer) AwaitEarlyCommit() {
	if usual := q.Base.Pace; q.Trial.IsAfterFetch && usual.Commits && usual.CommitLag > q.Spec.Timers.Hold {
		q.awaitCommits(true)
	}
}

// match compares the last look with the states that the responses so far allow.
func (q *RequestPlayer) match() shortfall.Match {
	a := q.Base.App
	known := a.Known(q.run.Exchanges)
	if q.matched == nil || len(known) != q.compared {
		q.matched, q.compared = new(shortfall.Closest(a, known, len(q.run.Exchanges)-1, q.view)), len(known)
		q.matched.IsGivenUp = shortfall.HasGivenUp(q.Base, q.Trial.RequestIndex, *q.matched)
	}
	return *q.matched
}

// isUnderway reports whether the application may still correct a wrong state: a record is not committed, or a row waits in a table that is polled.
func (q *RequestPlayer) isUnderway(v *stage.Snapshot, m shortfall.Match) bool {
	waits := func(sink string) bool {
		isDifferent := func(d state.Difference) bool {
			return d.Sink == sink && d.Kind != compare.Lost && d.Kind != compare.Duplicated
		}
		return slices.ContainsFunc(m.Differences, isDifferent) || slices.Contains(q.Base.App.Comparer.SideSinks(m.Want, q.view), sink)
	}
	if m.IsGivenUp {
		return false
	}
	return q.hasUncommitted(v) || len(v.Abandoned()) > 0 || slices.ContainsFunc(q.Base.App.Polled, waits)
}

// assessCell adds to a situation how the state of a cell compares with those without faults.
func (q *RequestPlayer) assessCell(s *pace.Situation, v *stage.Snapshot) {
	switch m := q.match(); {
	case m.IsRight() && len(q.Base.App.Comparer.SideSinks(m.Want, q.view)) == 0:
		s.Flow.State = pace.Right
	case m.IsRight():
		s.Flow.State = pace.HasSideOutputs
	case q.isUnderway(v, m):
		s.Flow.State = pace.Waiting
	default:
		s.Flow.State = pace.Wrong
		s.Flow.OnlyInMemory = s.Flow.IsHit && !m.IsGivenUp && m.MayHeal() && q.isConfirmed() && !isBehind(&v.State)
	}
	_, s.HadFailure = q.lastFailure(v)
	s.MayKill = q.Trial.MayKill && !q.Rec.Killed
}

// isConfirmed reports whether the response to the request with the fault has said that it is done.
func (q *RequestPlayer) isConfirmed() bool {
	i := q.Trial.RequestIndex
	return recording.IsGood(q.run.Exchanges[i].Status) && q.denialOf(i, q.run.Exchanges[i]) == ""
}

// settle waits for the effects of a request in a cell, and reports whether the state is right.
func (q *RequestPlayer) settle(i int, wasRight bool) bool {
	q.awaitUnblocked()
	q.awaitFlow(pace.SameState, func(s *pace.Situation, v *stage.Snapshot) {
		isHit := i == q.Trial.RequestIndex || q.Trial.Lag.Spans(i)
		s.Flow.IsHit, s.Flow.AtCommit, s.Flow.WasWrong = isHit, q.Trial.IsAtCommit(), !wasRight
		q.assessCell(s, v)
		s.MayAbort = s.HasOrphans && q.Trial.Purpose.AbortsOrphans()
	})
	if q.Failed() {
		return false
	}
	m := q.match()
	isLacking := slices.ContainsFunc(m.Differences, func(d state.Difference) bool { return d.Kind == compare.Lost })
	q.run.Overtaken = q.run.Overtaken || isLacking && i < q.requestCount()-1
	if m.Expected != nil && !m.IsRight() {
		q.noteWrongState(i)
	}
	return m.IsRight()
}

// noteWrongState keeps the last request after which the state was wrong, because the next one may have overwritten the damage.
func (q *RequestPlayer) noteWrongState(i int) {
	switch {
	case i < q.Trial.RequestIndex, q.Trial.Pair.Second > 0:
	case !q.isConfirmed(): // the state without the request may not be known yet
	case i+1 == q.requestCount(): // the end shows it
		q.Rec.ShorterEnd = 0
	default:
		q.Rec.ShorterEnd = i + 1
	}
}

// conclude waits for the end of a cell. If work is missing then, all processes are stopped and started again, which may let them finish it.
func (q *RequestPlayer) conclude() {
	q.Rec.Silence = q.awaitEnd(pace.SameEnd)
	if !q.Failed() && q.match().IsRight() {
		q.recheck()
	}
	if q.Failed() {
		return
	}
	q.Rec.Failing = q.failing(q.Stage.Snapshot())
	if m := q.match(); m.IsRight() || m.IsGivenUp || !m.MayHeal() {
		return
	}
	outputs, unnamed := q.Rec.Outputs, q.Rec.Unnamed.Outputs
	q.stopAll(q.stopStalled())
	q.awaitEnd(pace.SameEndAgain)
	if slices.ContainsFunc([]recording.Ending{recording.Crashing, recording.TimedOut}, q.hasEnded) { // the restart is no fault of the cell
		q.Rec.Ending, q.Rec.Outputs = recording.Completed, nil
	}
	q.run.Restarted, q.Rec.Outputs = q.Rec.Outputs, outputs
	q.Rec.Unnamed.Restarted, q.Rec.Unnamed.Outputs = q.Rec.Unnamed.Outputs, unnamed
}

// stopAll sends SIGTERM to all processes. The next wait starts them again.
func (q *RequestPlayer) stopAll(reason string) {
	if q.Rec.Restarts == 0 {
		q.Rec.FirstOutput = q.Stage.Commands.Output()
	}
	for _, in := range q.Stage.Processes() {
		in.Note(trace.Stopped, "", "SIGTERM, "+reason)
		in.Stop(q.Spec.Timers.Flush + q.Base.Pace.Startup)
	}
}

// awaitEnd waits for the end of a cell, takes a last look, and returns the silence before that.
func (q *RequestPlayer) awaitEnd(g pace.Goal) time.Duration {
	stall := q.newStallWait()
	silence := q.awaitFlow(g, func(s *pace.Situation, v *stage.Snapshot) {
		q.assessCell(s, v)
		if g == pace.SameEnd {
			stall.apply(s, v)
		}
	})
	if !q.Failed() {
		q.Stage.Outputs.PollLast()
		q.look()
	}
	return silence
}
