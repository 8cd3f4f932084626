package sweep

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/state"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// This file has the scripts of an application's runs without faults.

// firstRequests learns when the application is ready, which calls are polls, and how long it may be silent while it works.
var firstRequests = &Fault{Goal: pace.AnyOutputs, Script: withRequests(func(q *requester) {
	q.rec.Survey = &Survey{}
	q.learnHabits(q.closed)
	if q.failed() || len(q.rec.Survey.Unknown) > 0 && q.spec.topics == nil {
		return
	}
	q.learnPolls(true)
	atStart, sent := q.shapesSoFar(), map[string]int{}
	outboxes := polledTables(&Survey{Tables: q.stage.Outputs.Tables(), Calls: q.rec.Survey.Calls})
	for i, r := range q.spec.requests.Requests {
		sent[r.Route]++
		if r.Writes && sent[r.Route] <= 2 {
			outboxes = q.exchangePatiently(i, outboxes)
		} else {
			q.exchangeAlone(i, pace.FirstState, func(*pace.Situation, *stage.Snapshot) {})
		}
		if slices.ContainsFunc(q.run.Exchanges, Exchange.lacksResponse) { // that is an error, and each later request may wait as long
			q.concludeAlone()
			return
		}
	}
	v := q.await(func(v *stage.Snapshot) bool {
		s := q.situation(pace.FirstEnd, v)
		s.Flow.Silence = min(time.Since(v.Worked), time.Since(q.lastWrite(v, atStart)), time.Since(q.responded))
		if isBehind(&v.State) {
			s.Flow.State = pace.Waiting
		}
		return q.next(s) == pace.Done
	})
	if q.failed() {
		return
	}
	q.learnSlowPolls(v, atStart)
	q.meter.pace.Silence, q.meter.pace.CommitLag = max(q.longestPause(), q.longestPoll(), q.longestFirstSend()), v.CommitLag
	q.meter.pace.Commits = len(v.Commits) > 0 && !isBehind(&v.State)
	q.concludeAlone()
})}

// exchangePatiently sends a request of the first run, and waits longer while it has changed a polled table and no record has followed. It
// returns the tables without those that it has waited for in vain, so that a table which is no outbox costs that time only once.
func (q *requester) exchangePatiently(i int, outboxes []string) []string {
	before, written := q.rec.Outputs, q.stage.Kafka.Trace.State().Written
	if i == 0 {
		before = q.rec.Survey.Early
	}
	isSent := false
	waits := func(table string) bool {
		return !isSent && !slices.EqualFunc(before[table], q.rec.Outputs[table], func(a, b compare.Record) bool { return reflect.DeepEqual(a, b) })
	}
	q.exchangeAlone(i, pace.FirstState, func(s *pace.Situation, v *stage.Snapshot) {
		isSent, s.Flow.Writes = !maps.Equal(written, v.Written), true
		if slices.ContainsFunc(outboxes, waits) {
			s.Flow.State = pace.Waiting
		}
	})
	return slices.DeleteFunc(outboxes, waits)
}

// longestFirstSend returns the longest time from the first request of a route to its record, if later requests have overtaken that. The first
// record of a topic counts as such if it comes during a later request of the route, and the topic gets as many records as the route has requests.
func (q *requester) longestFirstSend() (longest time.Duration) {
	requests, exchanges, seen := q.spec.requests.Requests, q.run.Exchanges, map[string]bool{}
	topics := q.stage.Kafka.Trace.State().Topics
	for _, a := range q.stage.Kafka.Trace.Acts() {
		if a.Kind != trace.Written || seen[a.Topic] || !q.stage.Outputs.IsOutput(a.Topic) {
			continue
		}
		seen[a.Topic] = true
		during := len(exchanges) - 1
		for during > 0 && exchanges[during].Began > a.Seconds {
			during--
		}
		var ofRoute []int
		for i, x := range exchanges {
			if requests[i].Writes && requests[i].Route == requests[during].Route && isGood(x.Status) {
				ofRoute = append(ofRoute, i)
			}
		}
		if len(ofRoute) > 0 && ofRoute[0] < during && topics[a.Topic].Records >= len(ofRoute) {
			longest = max(longest, time.Duration((a.Seconds-exchanges[ofRoute[0]].Began)*float64(time.Second)))
		}
	}
	return min(longest, q.spec.Timers.LongestPause())
}

// plainRequests sends the requests of an application whose pace is known.
var plainRequests = &Fault{Goal: pace.AnyOutputs, Script: withRequests(func(q *requester) {
	q.rec.Survey = &Survey{Calls: slices.Clone(q.base.Load.Calls)}
	q.awaitUp()
	q.stage.RaiseSequences()
	q.marks = q.stage.Marks()
	q.lookEarly()
	for i := range q.spec.requests.Requests {
		q.exchangeAlone(i, pace.UsualState, func(s *pace.Situation, v *stage.Snapshot) {
			s.Flow.Writes, s.Flow.IsLast = q.spec.requests.Requests[i].Writes, i == len(q.spec.requests.Requests)-1
			s.Flow.State = q.stateAlone(i, s.Flow.IsLast, v)
		})
	}
	q.concludeAlone()
})}

// stateAlone compares the last look of a run without faults with what earlier runs have shown.
func (q *requester) stateAlone(i int, isLast bool, v *stage.Snapshot) pace.State {
	switch a := q.base.App; {
	case a == nil && !hasAsMany(q.rec.Outputs, q.base.first.Requests.Exchanges[i].Change):
		return pace.Lacking
	case a == nil:
		return pace.Unknown
	case isLast && q.hasBacklog(v):
		return pace.Waiting
	case !isLast && a.closest([]*Expected{a.whole}, i, q.view).isRight():
		return pace.Right
	}
	return pace.Wrong
}

// hasBacklog reports whether a record is not committed, or a row waits for a relay. If a relay deletes its rows, the table then has more than
// the run with all requests has left in it. If it marks them, a row lacks a mark.
func (q *requester) hasBacklog(v *stage.Snapshot) bool {
	a := q.base.App
	end := a.whole.Steps[len(a.whole.Steps)-1]
	hasMore := func(table string) bool { return q.view.Count(table) > end.Count(table) }
	areMissing := func(m state.Marks) bool { return m.AreMissing(q.view) }
	return q.hasUncommitted(v) || slices.ContainsFunc(a.polled, hasMore) || slices.ContainsFunc(a.marks, areMissing)
}

// hasAsMany reports whether a run has as many records in each sink as another. A table that a relay empties may have more.
func hasAsMany(run compare.Run, other state.Change) bool {
	return !slices.ContainsFunc(slices.Collect(maps.Keys(other)), func(sink string) bool { return len(run[sink]) < other[sink].Len() })
}

// exchangeAlone sends a request, and records its calls and the state after it.
func (q *requester) exchangeAlone(i int, g pace.Goal, assess func(*pace.Situation, *stage.Snapshot)) {
	marks := q.stage.Marks()
	if i > 0 {
		q.earlier = q.rec.Outputs
	}
	q.exchange(i, func() {
		q.awaitFlow(g, assess)
		x := &q.run.Exchanges[i]
		x.Change = state.Diff(q.earlier, q.rec.Outputs)
		for n, proxy := range q.stage.Proxies {
			x.Calls = append(x.Calls, proxy.Calls.CallsSince(marks[n]))
		}
	})
}

func (q *requester) concludeAlone() {
	q.lookLast()
	if q.failed() {
		return
	}
	q.run.Exchanges[len(q.run.Exchanges)-1].Change = state.Diff(q.earlier, q.rec.Outputs)
	q.survey()
}

// shapesSoFar returns the shapes of all calls that the application has made.
func (q *requester) shapesSoFar() (shapes []string) {
	for _, proxy := range q.stage.Proxies {
		shapes = append(shapes, shapesOf(proxy.Calls.CallsSince(0))...)
	}
	return shapes
}

// mayBePoll reports whether a late call may be a poll with a long interval. A slow worker makes late calls, too, but new ones that write.
func mayBePoll(c dependency.Call, atStart []string) bool {
	return !c.Writes || slices.Contains(atStart, c.Shape)
}

// lastWrite returns when the last call ended that is no poll. A poll may write, as a lease does. So a write is a poll, too, if it comes long
// after any other sign of work.
func (q *requester) lastWrite(v *stage.Snapshot, atStart []string) (last time.Time) {
	limit := slices.MaxFunc([]time.Time{v.Worked, q.responded}, time.Time.Compare).Add(q.spec.Timers.Stalled)
	for i, proxy := range q.stage.Proxies {
		for _, c := range proxy.Calls.CallsSince(q.marks[i]) {
			switch {
			case mayBePoll(c, atStart) || c.Began.After(limit):
			case c.Ended.IsZero():
				return time.Now()
			case c.Ended.After(last):
				last = c.Ended
			}
		}
	}
	return last
}

// learnSlowPolls adds the calls to the polls that the application has made since it was done.
func (q *requester) learnSlowPolls(v *stage.Snapshot, atStart []string) {
	done := slices.MaxFunc([]time.Time{v.Worked, q.lastWrite(v, atStart), q.responded}, time.Time.Compare).Add(q.spec.Timers.Wave)
	for i, proxy := range q.stage.Proxies {
		late := slices.DeleteFunc(proxy.Calls.CallsSince(q.marks[i]), func(c dependency.Call) bool { return c.Began.Before(done) })
		q.rec.Survey.Calls[i].Idle = append(q.rec.Survey.Calls[i].Idle, late...)
	}
}

// longestPoll returns the longest interval of the polls that may bring work. One request does not show it, because it may come just before a poll.
func (q *requester) longestPoll() (longest time.Duration) {
	for i, proxy := range q.stage.Proxies {
		written := writtenTables(q.stage.Outputs.Tables(), proxy.Calls.CallsSince(q.marks[i]))
		for _, c := range q.rec.Survey.Calls[i].Idle {
			if slices.ContainsFunc(written, func(sink string) bool { return namesTable(c.WholeText(), userName(sink)) }) || proxy.Kind == dependency.TCP {
				longest = max(longest, proxy.Calls.Interval(c.Shape))
			}
		}
	}
	return longest
}

// longestPause returns the longest silence before a write, between two requests. It leaves out commits of offsets, which may come on a timer.
func (q *requester) longestPause() (longest time.Duration) {
	acts := q.stage.Kafka.Trace.Acts()
	slices.SortStableFunc(acts, func(a, b trace.Act) int { return cmp.Compare(a.Seconds, b.Seconds) })
	isPoll := func(a *trace.Act) bool {
		return slices.ContainsFunc(q.rec.Survey.Calls, func(c Calls) bool {
			return slices.ContainsFunc(c.Idle, func(poll dependency.Call) bool { return poll.WholeText() == a.WholeText() && !a.Writes })
		})
	}
	last := q.run.Exchanges[0].Began
	fetched := map[int]float64{} // by instance, when it got records that it has not worked on yet; a later request does not end that pause
	for _, a := range acts {
		isWork := a.Kind == trace.Written || a.Kind == trace.Fetched || a.Kind == trace.Effects || a.Kind == trace.Called && !isPoll(&a) || a.Txn == trace.Commits
		since := last
		if a.Kind != trace.Fetched && fetched[a.Instance] > 0 {
			since = min(last, fetched[a.Instance])
		}
		if isWork && (a.Kind != trace.Written || q.stage.Outputs.IsOutput(a.Topic)) {
			longest = max(longest, time.Duration((a.Seconds-since)*float64(time.Second)))
		}
		if isWork || a.Kind == trace.Committed {
			delete(fetched, a.Instance)
		}
		if a.Kind == trace.Fetched {
			fetched[a.Instance] = a.Ended
		}
		if isWork || a.Kind == trace.Requested || a.Kind == trace.Responded {
			last = max(last, a.Ended)
		}
	}
	return longest
}
