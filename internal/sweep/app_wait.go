package sweep

import (
	"reflect"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/state"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// This file decides when an application is done with a request.

// flowPause returns the silence after which the flow of a request is over: 1.3 times its longest pause.
func (q *requester) flowPause() time.Duration {
	t := q.spec.Timers
	return max(t.Hold, q.base.Pace.Silence*13/10, t.Late)
}

// awaitSilence waits until all processes are ready, and have been silent for as long as pause says. It keeps the last look up to date.
func (q *requester) awaitSilence(pause func(*stage.Snapshot) time.Duration) (silence time.Duration) {
	t := q.spec.Timers
	q.await(func(v *stage.Snapshot) bool {
		silence = min(v.Idle, time.Since(q.responded))
		if silence < t.Handler {
			return false
		}
		if q.looked.Before(v.Active) || q.looked.Before(q.responded) || time.Since(q.looked) >= max(t.Wave, silence/4) || silence >= pause(v) {
			q.look()
			v = q.stage.Snapshot()
			silence = min(silence, v.Idle)
		}
		return silence >= pause(v) && (q.stage.Outputs.Unreadable() == nil || silence >= t.Lost)
	})
	return silence
}

func (q *requester) look() {
	q.stage.Outputs.Poll()
	before := q.rec.Outputs
	q.rec.Outputs = q.stage.Outputs.Look()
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
		q.awaitFor(q.commitPause(), func(v *stage.Snapshot) bool { return !isBehind(&v.State) })
	}
}

// awaitEarlyCommit waits while the write of a consumer is held, because a timer may commit the record that it works on.
func (q *requester) awaitEarlyCommit() {
	if pace := q.base.Pace; q.trial.isAfterFetch && pace.Commits && pace.CommitLag > q.spec.Timers.Hold {
		q.awaitCommits(true)
	}
}

func (q *requester) commitPause() time.Duration {
	return max(q.spec.Timers.Lost+q.spec.Timers.Quiet, q.base.Pace.CommitLag*3/2)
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

// settle waits for the effects of a request in a cell, and reports whether the state is right. Once it has been wrong, it only waits for a silence.
func (q *requester) settle(i int, wasRight bool) bool {
	t, isHit := q.spec.Timers, i == q.trial.request
	q.awaitSilence(func(v *stage.Snapshot) time.Duration {
		q.abortOrphans(v)
		switch m := q.match(); {
		case isHit && !q.sprung() && q.trial.isAtCommit():
			return q.commitPause()
		case isHit && !q.sprung():
			return max(t.Lost, q.flowPause())
		case m.isRight() && !isHit && len(q.base.App.lens.Strays(m.want, q.view)) == 0:
			return t.Handler
		case m.isRight(), !wasRight:
			return q.flowPause()
		case q.isUnderway(v, m):
			return max(t.Silent, 2*q.flowPause())
		}
		return max(2*t.Quiet, 2*q.flowPause())
	})
	if q.failed() {
		return false
	}
	m := q.match()
	isLacking := slices.ContainsFunc(m.differences, func(d state.Difference) bool { return d.Kind == compare.Lost })
	q.run.Overtaken = q.run.Overtaken || isLacking && i < len(q.base.App.requests)-1
	return m.isRight()
}

// abortOrphans ends the transactions of dead processes, which would hide records until they time out.
func (q *requester) abortOrphans(v *stage.Snapshot) {
	if len(v.Abandoned()) > 0 && v.Idle >= q.spec.Timers.Flush && !q.trial.keepOrphans {
		q.rec.Aborted = len(q.stage.Kafka.AbortAbandoned()) > 0 || q.rec.Aborted
	}
}

// conclude waits for the end of a cell. If work is missing then, all processes are stopped and started again, which may let them finish it.
func (q *requester) conclude() {
	q.rec.Silence = q.awaitEnd(q.spec.Timers.Lost)
	if q.failed() {
		return
	}
	m := q.match()
	mayHeal := func(d state.Difference) bool { return d.Kind != compare.Duplicated && d.Kind != state.Repeated }
	if m.isRight() || m.isGivenUp || !slices.ContainsFunc(m.differences, mayHeal) {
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
	q.awaitEnd(2 * q.spec.Timers.Quiet)
	if slices.ContainsFunc([]Ending{Crashing, TimedOut}, q.hasEnded) { // the restart is no fault of the cell
		q.rec.Ending, q.rec.Outputs = Completed, nil
	}
	q.run.Restarted, q.rec.Outputs = q.rec.Outputs, outputs
}

// awaitEnd waits for a silence, which is at least long if the state is wrong, and takes a last look.
func (q *requester) awaitEnd(long time.Duration) time.Duration {
	t := q.spec.Timers
	silence := q.awaitSilence(func(v *stage.Snapshot) time.Duration {
		switch m := q.match(); {
		case m.isRight():
			return q.flowPause()
		case q.isUnderway(v, m):
			return max(t.Stalled, 2*q.flowPause(), q.commitPause())
		}
		return max(long, 2*q.flowPause())
	})
	if !q.failed() {
		q.stage.Outputs.PollLast()
		q.look()
	}
	return silence
}
