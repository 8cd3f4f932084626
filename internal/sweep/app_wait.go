package sweep

import (
	"reflect"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/state"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// This file gathers what Next needs to decide when an application is done with a request.

// awaitFlow waits for a goal of an application, and returns the silence then. It keeps the last look up to date, and assess adds what that shows.
func (q *requester) awaitFlow(g pace.Goal, assess func(*pace.Situation, *stage.Snapshot)) (silence time.Duration) {
	situation := func(v *stage.Snapshot, sinceLook time.Duration, isOutdated bool) pace.Situation {
		s := q.situation(g, v)
		s.Reached, s.Flow = q.reached(), pace.Flow{Silence: silence, SinceLook: sinceLook}
		if !isOutdated {
			s.Outputs = pace.Some
			assess(&s, v)
		}
		if !isOutdated && q.stage.Outputs.Unreadable() != nil {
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
			v = q.stage.Snapshot()
			silence = min(silence, v.Idle)
			step = q.next(situation(v, 0, false))
		}
		return q.take(step)
	})
	return silence
}

func (q *requester) look() {
	q.stage.Outputs.Poll()
	before := q.rec.Outputs
	q.rec.Outputs = q.withoutInjected(q.stage.Outputs.Look())
	if q.views != nil && (q.view == nil || !reflect.DeepEqual(before, q.rec.Outputs)) {
		q.view, q.matched = q.views.Next(q.rec.Outputs), nil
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
func (q *requester) hasUncommitted(v *stage.Snapshot) bool {
	return q.base.Pace.Commits && isBehind(&v.State)
}

// awaitCommits waits for the commits of earlier requests, if a trap would take them for those of the next one.
func (q *requester) awaitCommits(isNeeded bool) {
	if isNeeded {
		q.awaitFor(q.base.Pace.CommitPause(q.spec.Timers), func(v *stage.Snapshot) bool { return !isBehind(&v.State) })
	}
}

// awaitEarlyCommit waits while the write of a consumer is held, because a timer may commit the record that it works on.
func (q *requester) awaitEarlyCommit() {
	if usual := q.base.Pace; q.trial.isAfterFetch && usual.Commits && usual.CommitLag > q.spec.Timers.Hold {
		q.awaitCommits(true)
	}
}

// match compares the last look with the states that the responses so far allow.
func (q *requester) match() match {
	a := q.base.App
	known := a.known(q.run.Exchanges)
	if q.matched == nil || len(known) != q.compared {
		q.matched, q.compared = new(a.closest(known, len(q.run.Exchanges)-1, q.view)), len(known)
		q.matched.isGivenUp = q.base.hasGivenUp(q.trial.request, *q.matched)
	}
	return *q.matched
}

// isUnderway reports whether the application may still correct a wrong state: a record is not committed, or a row waits in a table that is polled.
func (q *requester) isUnderway(v *stage.Snapshot, m match) bool {
	waits := func(sink string) bool {
		isDifferent := func(d state.Difference) bool {
			return d.Sink == sink && d.Kind != compare.Lost && d.Kind != compare.Duplicated
		}
		return slices.ContainsFunc(m.differences, isDifferent) || slices.Contains(q.base.App.lens.Strays(m.want, q.view), sink)
	}
	if m.isGivenUp {
		return false
	}
	return q.hasUncommitted(v) || len(v.Abandoned()) > 0 || slices.ContainsFunc(q.base.App.polled, waits)
}

// assessCell adds to a situation how the state of a cell compares with those without faults.
func (q *requester) assessCell(s *pace.Situation, v *stage.Snapshot) {
	switch m := q.match(); {
	case m.isRight() && len(q.base.App.lens.Strays(m.want, q.view)) == 0:
		s.Flow.State = pace.Right
	case m.isRight():
		s.Flow.State = pace.Strays
	case q.isUnderway(v, m):
		s.Flow.State = pace.Waiting
	default:
		s.Flow.State = pace.Wrong
		s.Flow.OnlyInMemory = s.Flow.IsHit && !m.isGivenUp && m.mayHeal() && q.isConfirmed() && !isBehind(&v.State)
	}
	_, s.HadFailure = q.lastFailure(v)
	s.MayKill = q.trial.mayKill && !q.rec.Killed
}

// isConfirmed reports whether the response to the request with the fault has said that it is done.
func (q *requester) isConfirmed() bool {
	i := q.trial.request
	return isGood(q.run.Exchanges[i].Status) && q.denialOf(i, q.run.Exchanges[i]) == ""
}

// settle waits for the effects of a request in a cell, and reports whether the state is right.
func (q *requester) settle(i int, wasRight bool) bool {
	q.awaitUnblocked()
	q.awaitFlow(pace.SameState, func(s *pace.Situation, v *stage.Snapshot) {
		s.Flow.IsHit, s.Flow.AtCommit, s.Flow.WasWrong = i == q.trial.request, q.trial.isAtCommit(), !wasRight
		q.assessCell(s, v)
		s.MayAbort = s.HasOrphans && !q.trial.keepOrphans
	})
	if q.failed() {
		return false
	}
	m := q.match()
	isLacking := slices.ContainsFunc(m.differences, func(d state.Difference) bool { return d.Kind == compare.Lost })
	q.run.Overtaken = q.run.Overtaken || isLacking && i < len(q.base.App.requests)-1
	return m.isRight()
}

// conclude waits for the end of a cell. If work is missing then, all processes are stopped and started again, which may let them finish it.
func (q *requester) conclude() {
	q.rec.Silence = q.awaitEnd(pace.SameEnd)
	if q.failed() {
		return
	}
	if m := q.match(); m.isRight() || m.isGivenUp || !m.mayHeal() {
		return
	}
	outputs := q.rec.Outputs
	if q.rec.Restarts == 0 {
		q.rec.FirstOutput = q.stage.Commands.Output()
	}
	for _, in := range q.stage.Processes() {
		in.Note(trace.Stopped, "", "SIGTERM, "+stopStalled)
		in.Stop(q.spec.Timers.Flush + q.base.Pace.Startup)
	}
	q.awaitEnd(pace.SameEndAgain)
	if slices.ContainsFunc([]Ending{Crashing, TimedOut}, q.hasEnded) { // the restart is no fault of the cell
		q.rec.Ending, q.rec.Outputs = Completed, nil
	}
	q.run.Restarted, q.rec.Outputs = q.rec.Outputs, outputs
}

// awaitEnd waits for the end of a cell, takes a last look, and returns the silence before that.
func (q *requester) awaitEnd(g pace.Goal) time.Duration {
	silence := q.awaitFlow(g, q.assessCell)
	if !q.failed() {
		q.stage.Outputs.PollLast()
		q.look()
	}
	return silence
}
