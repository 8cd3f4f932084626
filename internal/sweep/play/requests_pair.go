package play

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// deliverPair sends both requests of the trial's pair. The exchange of the second waits in RequestPlayer.early for its place in the file.
func (q *RequestPlayer) deliverPair(x *recording.Exchange) {
	pair := q.Trial.Pair
	x.Second = pair.Second
	first, second := q.prepare(pair.First, x), q.prepare(pair.Second, &q.early)
	switch pair.Order {
	case trial.AtOnce:
		q.overlap(first, second)
	case trial.Swapped:
		first, second = second, first
	}
	q.deliver(first)
	if pair.Order != trial.AtOnce {
		q.awaitFlow(pace.UsualState, func(s *pace.Situation, _ *stage.Snapshot) { s.Flow.Writes = true })
	}
	q.deliver(second)
}

// overlap begins one request, and another when the first has come to the trap. It lets the first go on when the second is done, or waits for it.
func (q *RequestPlayer) overlap(first, second *preparedRequest) {
	if first == nil || second == nil {
		q.Abandon("one of the two requests lacks a value of an earlier response")
		return
	}
	first.begun = q.send(first)
	q.Await(func(*stage.Snapshot) bool { return q.Triggered() || first.begun.isDone() })
	if !q.Triggered() {
		q.Abandon("")
		return
	}
	second.begun = q.send(second)
	last, hasResponse := time.Now(), false
	q.AwaitFor(q.Base.Pace.LongestHold(q.Spec.Timers), func(v *stage.Snapshot) bool {
		if !hasResponse && second.begun.isDone() {
			last, hasResponse = time.Now(), true
		}
		s := q.situation(pace.PastSecond, v)
		s.Flow.Silence = min(time.Since(v.Active), time.Since(last))
		if !hasResponse {
			s.Flow.State = pace.Waiting
		}
		return q.next(s) == pace.Done
	})
	q.Trap.Release()
}
