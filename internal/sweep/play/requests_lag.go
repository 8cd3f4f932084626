package play

import (
	"fmt"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// BeginLag waits until the rule has fired, because a Fetch that is already in flight would return the event.
func (q *RequestPlayer) BeginLag() {
	q.Arm()
	v := q.AwaitFor(q.Base.Pace.LongestHold(q.Spec.Timers), func(*stage.Snapshot) bool { return q.Triggered() })
	q.beforeLag = v.Written
}

// settleInLag is settle for the requests of the trial's lag. It waits for effects only after the second, and ends the lag before that.
func (q *RequestPlayer) settleInLag(i int, wasRight bool) bool {
	lag, longest := q.Trial.Lag, q.Base.Pace.LongestHold(q.Spec.Timers)
	if i == lag.First {
		q.run.Lag = lag
	}
	if x := q.run.Exchanges[i]; q.isRejectedNow(i, x) {
		q.Abandon(fmt.Sprintf("%s %s while an event was late, which is no bug", q.Spec.RequestFile.Requests[i], x))
		return wasRight
	}
	switch i {
	case lag.First:
		q.AwaitFor(longest, func(*stage.Snapshot) bool { return q.Triggered() })
		if lag.OfPartition {
			q.narrowLag(longest)
		}
	case lag.Second:
		q.AwaitFor(longest, func(v *stage.Snapshot) bool {
			s := q.situation(pace.PastSecond, v)
			s.Flow.Silence = min(v.Idle, time.Since(q.responded))
			return q.next(s) == pace.Done
		})
		q.Trap.Release()
		q.responded = time.Now() // the silence so far says nothing about the late event
		return q.settle(i, wasRight)
	}
	return wasRight
}

// narrowLag waits for the first event, and then lets only its partition lag. Until then the whole topic has to, because the key may be random.
func (q *RequestPlayer) narrowLag(longest time.Duration) {
	lag, isWritten := &q.run.Lag, false
	topic := naming.InRun(phrase.UserName(lag.Topic), q.Rec.Name)
	q.AwaitFor(longest, func(v *stage.Snapshot) bool {
		for p, end := range v.Written {
			if p.Topic == topic && end > q.beforeLag[p] {
				lag.Partition, isWritten = p.Partition, true
			}
		}
		return isWritten
	})
	if !isWritten || !q.Triggered() {
		return // no event overtakes another, which the judge sees
	}
	at := q.Trial.Point
	at.Requests += fmt.Sprint(" partition=", lag.Partition)
	if narrow := q.Stage.Arm(at, q.Trial.Action); narrow != nil {
		q.Reach()
		q.Trap.Release()
		q.Trap = narrow
	}
}

// isRejectedNow reports whether a request has failed that succeeds without faults.
func (q *RequestPlayer) isRejectedNow(i int, x recording.Exchange) bool {
	hasFailed := !recording.IsGood(x.Status) || x.Denial != ""
	return hasFailed && recording.IsGood(q.Base.App.Whole.Statuses[i])
}
