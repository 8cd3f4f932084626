package play

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/state"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// This file has the scripts of an application's runs without faults.

// FirstRequests learns when the application is ready, which calls are polls, and how long it may be silent while it works.
var FirstRequests = surveying(withRequests(func(q *RequestPlayer) {
	q.Rec.Survey = &recording.Survey{}
	q.learnHabits(q.closed)
	if q.Failed() || len(q.Rec.Survey.Unknown) > 0 && q.Spec.Topics == nil {
		return
	}
	q.learnPolls(true)
	q.lookBeforeInput()
	atStart, sent := q.shapesSoFar(), map[string]int{}
	outboxes := baseline.PolledTables(&recording.Survey{Tables: q.Stage.Outputs.Tables(), Calls: q.Rec.Survey.Calls})
	for i, r := range q.Spec.RequestFile.Requests {
		sent[r.Route]++
		if r.Writes && sent[r.Route] <= 2 {
			outboxes = q.exchangePatiently(i, outboxes)
		} else {
			q.exchangeAlone(i, pace.FirstState, func(*pace.Situation, *stage.Snapshot) {})
		}
		if slices.ContainsFunc(q.run.Exchanges, recording.Exchange.LacksResponse) { // that is an error, and each later request may wait as long
			q.concludeAlone()
			return
		}
	}
	if v := q.Stage.Snapshot(); !q.Failed() {
		q.measurePace(v)
		q.shareSoFar(v)
	}
	v := q.await(func(v *stage.Snapshot) bool {
		s := q.situation(pace.FirstEnd, v)
		s.Flow.Silence = min(time.Since(v.Worked), time.Since(q.lastWrite(v, atStart)), time.Since(q.responded))
		if isBehind(&v.State) {
			s.Flow.State = pace.Waiting
		}
		return q.next(s) == pace.Done
	})
	if q.Failed() {
		return
	}
	q.learnSlowPolls(v, atStart)
	q.measurePace(v)
	q.meter.pace.Spins = q.isComputing()
	q.concludeAlone()
	q.checkCounts()
}))

func (q *RequestPlayer) measurePace(v *stage.Snapshot) {
	p := &q.meter.pace
	p.Silence = max(q.longestPause(), q.longestPoll(), q.longestFirstSend())
	p.CommitLag, p.Commits = v.CommitLag, len(v.Commits) > 0 && !isBehind(&v.State)
}

// exchangePatiently sends a request of the first run, and waits longer while it has changed a polled table and no record has followed. It
// returns the tables without those that it has waited for in vain, so that a table which is no outbox costs that time only once.
func (q *RequestPlayer) exchangePatiently(i int, outboxes []string) []string {
	before, written := q.Rec.Outputs, q.Stage.Kafka.Trace.State().Written
	if i == 0 {
		before = q.Rec.Survey.Early
	}
	isSent := false
	waits := func(table string) bool {
		return !isSent && !slices.EqualFunc(before[table], q.Rec.Outputs[table], func(a, b compare.Record) bool { return reflect.DeepEqual(a, b) })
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
func (q *RequestPlayer) longestFirstSend() (longest time.Duration) {
	requests, exchanges, seen := q.Spec.RequestFile.Requests, q.run.Exchanges, map[string]bool{}
	topics := q.Stage.Kafka.Trace.State().Topics
	for _, a := range q.actsOfInput() {
		if a.Kind != trace.Written || seen[a.Topic] || !q.Stage.Outputs.IsOutput(a.Topic) {
			continue
		}
		seen[a.Topic] = true
		during := len(exchanges) - 1
		for during > 0 && exchanges[during].Began > a.Seconds {
			during--
		}
		var ofRoute []int
		for i, x := range exchanges {
			if requests[i].Writes && requests[i].Route == requests[during].Route && recording.IsGood(x.Status) {
				ofRoute = append(ofRoute, i)
			}
		}
		if len(ofRoute) > 0 && ofRoute[0] < during && topics[a.Topic].Records >= len(ofRoute) {
			longest = max(longest, time.Duration((a.Seconds-exchanges[ofRoute[0]].Began)*float64(time.Second)))
		}
	}
	return min(longest, q.Spec.Timers.LongestPause())
}

// PlainRequests sends the requests of an application whose pace is known.
var PlainRequests = surveying(withRequests(func(q *RequestPlayer) {
	q.Rec.Survey = &recording.Survey{Calls: slices.Clone(q.Base.Profile.Calls)}
	q.awaitUp()
	q.Stage.RaiseSequences()
	q.marks = q.Stage.Marks()
	q.lookEarly()
	routine := q.newRoutine()
	for i := range q.Spec.RequestFile.Requests {
		q.exchangeAlone(i, pace.UsualState, func(s *pace.Situation, v *stage.Snapshot) {
			s.Flow.Writes, s.Flow.IsLast = q.Spec.RequestFile.Requests[i].Writes, i == len(q.Spec.RequestFile.Requests)-1
			s.Flow.State = q.stateAlone(i, s.Flow.IsLast, v)
			if !s.Flow.IsLast && s.Flow.State != pace.Lacking && routine.isDone(i) {
				s.Flow.State = pace.Right
			}
		})
		routine.learn(i)
	}
	q.concludeAlone()
}))

// stateAlone compares the last look of a run without faults with what earlier runs have shown.
func (q *RequestPlayer) stateAlone(i int, isLast bool, v *stage.Snapshot) pace.State {
	switch a := q.Base.App; {
	case a == nil && !hasAsMany(q.Rec.Outputs, q.Base.First.Requests.Exchanges[i].Change):
		return pace.Lacking
	case a == nil:
		return pace.Unknown
	case isLast && q.hasBacklog(v):
		return pace.Waiting
	case !isLast && shortfall.Closest(a, []*baseline.Expected{a.Whole}, i, q.view).IsRight():
		return pace.Right
	}
	return pace.Wrong
}

// hasBacklog reports whether a record is not committed, or a row waits for a relay. If a relay deletes its rows, the table then has more than
// the run with all requests has left in it. If it marks them, a row lacks a mark.
func (q *RequestPlayer) hasBacklog(v *stage.Snapshot) bool {
	a := q.Base.App
	end := a.Whole.Steps[len(a.Whole.Steps)-1]
	hasMore := func(table string) bool { return q.view.Count(table) > end.Count(table) }
	areMissing := func(m state.Marks) bool { return m.AreMissing(q.view) }
	return q.hasUncommitted(v) || slices.ContainsFunc(a.Polled, hasMore) || slices.ContainsFunc(a.Marks, areMissing)
}

// hasAsMany reports whether a run has as many records in each sink as another. A table that a relay empties may have more.
func hasAsMany(run compare.Run, other state.Change) bool {
	return !slices.ContainsFunc(slices.Collect(maps.Keys(other)), func(sink string) bool { return len(run[sink]) < other[sink].Len() })
}

// exchangeAlone sends a request, and records its calls and the state after it.
func (q *RequestPlayer) exchangeAlone(i int, g pace.Goal, assess func(*pace.Situation, *stage.Snapshot)) {
	marks := q.Stage.Marks()
	if i > 0 {
		q.earlier, q.earlierUnnamed = q.Rec.Outputs, q.Rec.Unnamed.Outputs
	}
	q.exchange(i, func() {
		q.awaitFlow(g, assess)
		q.keepChange(i)
		x := &q.run.Exchanges[i]
		for n, proxy := range q.Stage.Proxies {
			x.Calls = append(x.Calls, proxy.Calls.CallsSince(marks[n]))
		}
	})
}

// keepChange records how the last look differs from the state before a request.
func (q *RequestPlayer) keepChange(request int) {
	q.run.Exchanges[request].Change = state.Diff(q.earlier, q.Rec.Outputs)
	u := &q.Rec.Unnamed
	if u.Changes == nil {
		u.Changes = map[int]state.Change{}
	}
	u.Changes[request] = state.Diff(q.earlierUnnamed, u.Outputs)
}

func (q *RequestPlayer) concludeAlone() {
	if q.Failed() {
		return
	}
	q.Stage.Outputs.PollLast() // lookLast would wait for the connections of processes that still run
	q.Rec.Outputs, q.Rec.Unnamed.Outputs = q.Stage.Outputs.Look(), q.Stage.Outputs.Apart().Outputs
	if q.Failed() {
		return
	}
	q.keepChange(len(q.run.Exchanges) - 1)
	q.survey()
}

// shapesSoFar returns the shapes of all calls that the application has made.
func (q *RequestPlayer) shapesSoFar() (shapes []string) {
	for _, proxy := range q.Stage.Proxies {
		shapes = append(shapes, baseline.ShapesOf(proxy.Calls.CallsSince(0))...)
	}
	return shapes
}

// mayBePoll reports whether a late call may be a poll with a long interval. A slow worker makes late calls, too, but new ones that write.
func mayBePoll(c dependency.Call, atStart []string) bool {
	return !c.Writes || slices.Contains(atStart, c.Shape)
}

// lastWrite returns when the last call ended that is no poll. A poll may write, as a lease does. So a write is a poll, too, if it comes long
// after any other sign of work.
func (q *RequestPlayer) lastWrite(v *stage.Snapshot, atStart []string) (last time.Time) {
	limit := slices.MaxFunc([]time.Time{v.Worked, q.responded}, time.Time.Compare).Add(q.Spec.Timers.Stalled)
	for i, proxy := range q.Stage.Proxies {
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
func (q *RequestPlayer) learnSlowPolls(v *stage.Snapshot, atStart []string) {
	done := slices.MaxFunc([]time.Time{v.Worked, q.lastWrite(v, atStart), q.responded}, time.Time.Compare).Add(q.Spec.Timers.Wave)
	for i, proxy := range q.Stage.Proxies {
		late := slices.DeleteFunc(proxy.Calls.CallsSince(q.marks[i]), func(c dependency.Call) bool { return c.Began.Before(done) })
		q.Rec.Survey.Calls[i].Idle = append(q.Rec.Survey.Calls[i].Idle, late...)
	}
}

// longestPoll returns the longest interval of the polls that may bring work. One request does not show it, because it may come just before a poll.
func (q *RequestPlayer) longestPoll() (longest time.Duration) {
	for i, proxy := range q.Stage.Proxies {
		written := writtenTables(q.Stage.Outputs.Tables(), proxy.Calls.CallsSince(q.marks[i]))
		for _, c := range q.Rec.Survey.Calls[i].Idle {
			if slices.ContainsFunc(written, func(sink string) bool { return c.Access().Uses(phrase.UserName(sink)) }) || proxy.Kind == dependency.TCP {
				longest = max(longest, proxy.Calls.Interval(c.Shape))
			}
		}
	}
	return longest
}

// longestPause returns the longest silence before a write, between two requests. It leaves out commits of offsets, which may come on a timer.
func (q *RequestPlayer) longestPause() (longest time.Duration) {
	acts := slices.Clone(q.actsOfInput())
	slices.SortStableFunc(acts, func(a, b trace.Act) int { return cmp.Compare(a.Seconds, b.Seconds) })
	isPoll := func(a *trace.Act) bool {
		return slices.ContainsFunc(q.Rec.Survey.Calls, func(c trial.Calls) bool {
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
		if isWork && (a.Kind != trace.Written || q.Stage.Outputs.IsOutput(a.Topic)) {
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
