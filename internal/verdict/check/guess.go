package check

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// This file has the guess "one record": the only way to accuse a client that got a success for every copy. It may be narrowed, never widened.

// maxCopies is how often an application writes one record again, at most.
const maxCopies = 10

// A Reason is why a program may write a record again that was acknowledged.
type Reason uint8

// The reasons.
const (
	NoReason     Reason = iota
	ReasonWaited        // the application waited for long under a fault
	ReasonLate          // the response, or that to the commit, was late
	ReasonReset         // the connection was reset, so the response may be unread
	ReasonBehind        // the batch was on its way when another one failed
	ReasonReplay        // its consumer group read the input again
)

// wanted returns the intents that the program did not give up, in the order of arrival.
func wanted(class []Intent) []Intent { return slices.DeleteFunc(slices.Clone(class), Intent.givenUp) }

// oneRecord reports whether all intents of a class can be one record, which was written again after a success.
// If they cannot, the application writes equal records on purpose.
func (c *topicChecker) oneRecord(class []Intent) bool {
	if len(class) == 1 {
		return true
	}
	if class = wanted(class); len(class) > maxCopies {
		return false
	}
	slices.SortStableFunc(class, func(x, y Intent) int { return c.writtenAt(x[0]).Compare(c.writtenAt(y[0])) })
	for i := 1; i < len(class); i++ {
		x, b := class[i-1], class[i][0]
		reason, rule := c.reason(x, b)
		hasItsTime := func(y Intent) bool { return y[0].Time == b.Time }
		if reason == NoReason && hasItsTime(class[0]) && !slices.ContainsFunc(class[1:i], hasItsTime) { // one response explains one retry
			x = class[0]
			reason, rule = c.reason(x, b)
		}
		if reason == NoReason {
			return false
		}
		x.Last().Reason, x.Last().Rule = reason, rule
	}
	return true
}

// reason returns why the program may have written x again as b, and the fault rule behind that.
func (c *topicChecker) reason(x Intent, b *Send) (Reason, string) {
	a := x.Last()
	if a.Txn != nil {
		return reasonInTransaction(a, b)
	}
	if c.gaveUpWaiting(x, b) {
		return ReasonWaited, c.slowRetries.ruleBetween(c.writtenAt(x[0]), a.Outcome.Responded)
	}
	d, e, last := a.First(), b.First(), a.Copies[len(a.Copies)-1].batch
	if d.Request == e.Request {
		return NoReason, ""
	}
	sameTime := a.Time == b.Time // as in a retry of the client library
	resetBy, wasReset := c.Reset[last.Connection]
	switch {
	case timedOut(a, b):
		return ReasonLate, a.Outcome.Rule
	case sameTime && wasReset && last.Connection != e.Connection:
		return ReasonReset, resetBy
	case last.behind != nil:
		return ReasonBehind, last.behind.Rule
	case sameTime && a.Key != 0 && last.overtook != nil:
		return ReasonBehind, last.overtook.Rule
	}
	if r := c.replayBetween(d, e); r != nil {
		return ReasonReplay, r.rule
	}
	return NoReason, ""
}

// reasonInTransaction is reason for a send in a transaction: its commit was late, and the producer did not simply go on.
func reasonInTransaction(a, b *Send) (Reason, string) {
	commit, again := a.Outcome, b.First()
	soonAfter := again.Arrived.After(commit.Arrived) && again.Arrived.Sub(commit.Responded) < 2*AppTimeout
	startedOver := a.Txn.disowned || a.First().TxnID != again.TxnID
	if Late(commit) && soonAfter && startedOver {
		return ReasonLate, commit.Rule
	}
	return NoReason, ""
}

// gaveUpWaiting reports whether the application may have stopped waiting for x, and written it again as b.
func (c *topicChecker) gaveUpWaiting(x Intent, b *Send) bool {
	responded := x.Last().Outcome.Responded
	began, again := c.writtenAt(x[0]), c.writtenAt(b)
	apart := again.Sub(began)
	if x.Last().Time == b.Time { // the application sets the timestamps itself
		apart = b.First().Arrived.Sub(x[0].First().Arrived)
	}
	underFault := c.faultBefore(responded) || c.slowRetries.ruleBetween(began, responded) != ""
	waitedUnderFault := underFault && responded.Sub(began) >= AppTimeout
	soonAfter := again.Sub(responded) < 2*AppTimeout
	return waitedUnderFault && apart >= AppTimeout && soonAfter
}

// timedOut reports whether a client without idempotence may have given up on the late response to a, and sent it again as b.
func timedOut(a, b *Send) bool {
	d, e := a.First(), b.First()
	if idempotent := d.ID >= 0; idempotent || !Late(a.Outcome) {
		return false
	}
	reconnected := d.Connection != e.Connection
	hadTimeToGiveUp := reconnected || e.Arrived.Sub(d.Arrived) >= ClientTimeout
	didNotWait := reconnected && e.Arrived.Before(a.Outcome.Responded)
	return hadTimeToGiveUp && (a.Time == b.Time || didNotWait)
}

// explain finds fault rules that did not fire on an intent itself: one on the batch that has its offset, or the last one while it waited.
func (c *topicChecker) explain(x Intent) {
	s := x[0]
	x.Last().Rule = cmp.Or(x.Last().Rule, x.Last().Copies[0].batch.rule)
	if s.Rule != "" || !c.waited(s.Record, s.First(), s.Outcome.Responded) {
		return
	}
	at := s.Outcome.Responded
	var last time.Time
	if i := sort.Search(len(c.ruled), func(i int) bool { return c.ruled[i].Arrived.After(at) }); i > 0 {
		s.Rule, last = c.ruled[i-1].Rule, c.ruled[i-1].Arrived
	}
	for _, crash := range c.Crashes {
		if crash.At.After(last) && !crash.At.After(at) {
			s.Rule = cmp.Or(crash.Cause, s.Rule)
		}
	}
}

// findTrouble sets stalled and ruled.
func (c *topicChecker) findTrouble() {
	c.stalled = len(c.Crashes) > 0
	for _, b := range c.batches {
		c.stalled = c.stalled || b.Response == facts.Dropped || b.Took() >= AppTimeout || b.Response != facts.Closed && Late(&b.Exchange)
		if b.Rule != "" {
			c.ruled = append(c.ruled, b)
		}
	}
}

// waited reports whether an application had waited for a record under a fault for so long that it may have given up.
func (c *checker) waited(r *facts.Record, first *facts.Delivery, until time.Time) bool {
	return c.faultBefore(until) && until.Sub(c.written(r, first)) >= AppTimeout
}

// wroteWhileWaiting reports whether a client wrote another record when x had been waiting for AppTimeout. That may be x again, with
// a new id or time in its value. If connections were only closed, the time is the client's own backoff, and only a record with the same key counts.
func (c *topicChecker) wroteWhileWaiting(x Intent) bool {
	s, until := x[0], x.Last().Outcome.Responded
	if s.Identified || s.Txn != nil || !c.waited(s.Record, s.First(), until) {
		return false
	}
	if c.timelines == nil {
		c.buildTimelines()
	}
	from, to := c.writtenAt(s).Add(AppTimeout).UnixMilli(), until.UnixMilli()-1 // timestamps are rounded down
	if c.stalled {
		return c.timelines[s.First().Client].hasOther(0, from, to, s.Hash)
	}
	return s.Key != 0 && c.timelines[s.First().Client].hasOther(s.Key, from, to, s.Hash)
}

// timelines has the records of a client, sorted by key and timestamp.
type timelines []moment

type moment struct {
	key, hash uint64
	time      int64
	other     int // index of the next moment with another hash
}

func (m moment) compare(o moment) int {
	return cmp.Or(cmp.Compare(m.key, o.key), cmp.Compare(m.time, o.time))
}

func (c *topicChecker) buildTimelines() {
	c.timelines = map[string]timelines{}
	for _, b := range c.batches {
		all := c.timelines[b.Client]
		for _, r := range b.Records {
			if c.stalled {
				r.Key = 0
			}
			all = append(all, moment{key: r.Key, hash: r.Hash, time: r.Time})
		}
		c.timelines[b.Client] = all
	}
	for _, all := range c.timelines {
		slices.SortFunc(all, moment.compare)
		for i := len(all) - 1; i >= 0; i-- {
			if all[i].other = i + 1; i+1 < len(all) && all[i+1].hash == all[i].hash {
				all[i].other = all[i+1].other
			}
		}
	}
}

// hasOther reports whether a record with a key and without a hash was written after from and no later than to.
func (all timelines) hasOther(key uint64, from, to int64, hash uint64) bool {
	i, _ := slices.BinarySearchFunc(all, moment{key: key, time: from + 1}, moment.compare)
	if i < len(all) && all[i].hash == hash {
		i = all[i].other
	}
	return i < len(all) && all[i].key == key && all[i].time <= to
}

// written is when the application wrote a record: its timestamp, if that can be true.
func (c *checker) written(r *facts.Record, first *facts.Delivery) time.Time {
	if at := time.UnixMilli(r.Time); r.Time >= c.Began.UnixMilli() && at.Before(first.Arrived) {
		return at
	}
	return first.Arrived
}

func (c *checker) writtenAt(s *Send) time.Time { return c.written(s.Record, s.First()) }
