package play

import (
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
)

// Swapped sends the second request of Trial.Swap before the first, and records which effects then depend on the order.
var Swapped = withRequests(func(q *RequestPlayer) {
	q.awaitUp()
	swap, isRight := q.Trial.Swap, true
	for i := range swap.First {
		q.exchange(i, func() { isRight = q.settle(i, isRight) })
	}
	q.Reach()
	early, ok := q.sendOutOfTurn(swap.Second)
	if !ok {
		return // it needs the first request
	}
	swap.Sinks = lists.Filter(swap.Sinks, func(sink string) bool { return !slices.Contains(early, sink) })
	if !swap.IsSet() {
		return
	}
	late, _ := q.sendOutOfTurn(swap.First)
	swap.Sinks = lists.Filter(swap.Sinks, func(sink string) bool { return slices.Contains(late, sink) })
	q.run.Swap = swap
})

// sendOutOfTurn returns the sinks that a request changes, and reports whether it has succeeded. No run without faults says when its work is
// done, so it waits as long as for a lost effect.
func (q *RequestPlayer) sendOutOfTurn(request int) (sinks []string, ok bool) {
	comparer := q.Base.App.Comparer
	q.look()
	before := comparer.View(q.Rec.Outputs)
	var x recording.Exchange
	q.clock.restart()
	q.deliver(q.prepare(request, &x))
	if !recording.IsGood(x.Status) {
		return nil, false
	}
	patience := q.Base.Pace.Patience(q.Spec.Timers.Lost) + q.Spec.Wait
	q.AwaitFor(patience+q.Spec.Timers.Silent, func(v *stage.Snapshot) bool { return min(v.Idle, time.Since(q.responded)) >= patience })
	if q.Failed() {
		return nil, false
	}
	q.look()
	return comparer.Changed(before, comparer.View(q.Rec.Outputs)), true
}
