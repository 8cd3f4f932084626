package services

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A retrier is how a service reads its retry topic. It waits for RetryAfter before each write, and repeats a write that fails.
type retrier string

const (
	oneByOne       retrier = "one-by-one"
	upToFirstOpen  retrier = "up-to-first-open" // side by side, and it commits no further than to the first record that is not done
	eachWhenDone   retrier = "each-when-done"   // side by side
	commitsAtFetch retrier = "commits-at-fetch"
	commitsOnTimer retrier = "commits-on-timer" // what is fetched
	onlyLogs       retrier = "only-logs"        // so the topic has dead letters
)

func (r retrier) commitsEarly() bool {
	return r == eachWhenDone || r == commitsAtFetch || r == commitsOnTimer
}

const retryGroup = "billing-retry"

// readRetries is the consumer of the retry topic. The service writes only to partition 0.
func (s *service) readRetries() {
	var open []*kgo.Record
	c := s.subscribe(retryGroup, false, func() { s.waitUntil(&s.workerDone, func() bool { return len(open) == 0 }) })
	c.source = retryTopic
	if s.Retrier == commitsOnTimer {
		s.spawn(func() {
			for {
				s.sleep(5 * time.Second)
				c.commit(c.positions)
			}
		})
	}
	finish := func(r *kgo.Record) {
		s.retry(r)
		open = slices.DeleteFunc(open, func(other *kgo.Record) bool { return other == r })
		switch {
		case s.Retrier == upToFirstOpen && len(open) > 0:
			c.commit(offsets{0: open[0].Offset})
		case s.Retrier == upToFirstOpen:
			c.commit(c.positions)
		case s.Retrier != commitsAtFetch && s.Retrier != commitsOnTimer:
			c.commit(offsets{0: r.Offset + 1})
		}
		s.workerDone.notify()
	}
	for {
		records := c.poll()
		open = append(open, records...)
		if s.Retrier == commitsAtFetch && len(records) > 0 {
			c.commit(c.positions)
		}
		for _, r := range records {
			if s.Retrier == upToFirstOpen || s.Retrier == eachWhenDone {
				s.spawn(func() { finish(r) })
			} else {
				finish(r)
			}
		}
	}
}

func (s *service) retry(r *kgo.Record) {
	o, _ := s.parse(r)
	if s.Retrier == onlyLogs {
		s.logf("%s is given up", o.ID)
		return
	}
	if s.Attempts {
		o.Attempts = 2
	}
	s.sleep(s.RetryAfter)
	for s.write(s.design, o) != nil && s.CallTimeout == 0 {
		s.sleep(backoff)
	}
}

// waitingRetries returns the orders that the next start would read from the retry topic.
func (w *world) waitingRetries() []order {
	if w.design.OnFailure != retriesByTopic {
		return nil
	}
	committed := w.ask(w.offsetFetchRequest(retryGroup, retryTopic, 0, false)).(*kmsg.OffsetFetchResponse).Topics[0].Partitions[0].Offset
	return w.ordersIn(retryTopic)[max(0, committed):]
}

// retryDesignOf returns a correct design that writes with a call, and gives it a retry topic. For an odd seed, its consumer commits too early.
func retryDesignOf(seed uint64) *design {
	r := rand.New(rand.NewPCG(seed, 3))
	for {
		d := designOf(2 * r.Uint64N(1<<32))
		d.style, d.OnFailure, d.StaysBroken, d.Retries = styleOf(seed), retriesByTopic, false, 0
		d.Audit, d.Attempts = d.Audit && d.Sink != toAPI, d.Attempts && d.Sink != toAPI
		d.RetryAfter = simtest.OneOf(r, 0, 0, time.Second, 4*time.Second, 15*time.Second)
		d.Retrier = simtest.OneOf(r, oneByOne, upToFirstOpen)
		if seed%2 == 1 {
			d.Retrier = simtest.OneOf(r, eachWhenDone, commitsAtFetch, commitsOnTimer)
		}
		isCall := d.Sink == toAPI || d.Sink == toTable || d.Sink == toBalance
		if isCall && d.Rate == 0 && d.Commits != never { // without a commit, the next start reads all input again
			return d
		}
	}
}

var retrySeeds = simulation{
	name: "retry_topics", title: "with a retry topic", inCI: 8, first: 3000001, seeds: 200,
	maxWrongPasses: 20, maxCorrectFails: 0, never: []mistake{correctFails, falseKindBreak, noAdvice},
}

// TestRetryTopics has seeds of its own, so that those of TestServices keep their designs. It runs the cells that show the topic, and the one that follows.
func TestRetryTopics(t *testing.T) {
	retrySeeds.run(t, func(t *testing.T, seed uint64) (*swept, score) {
		s := sweepDesign(t, retryDesignOf(seed), only("503", "retry-*"))
		return s, s.score()
	})
}

func TestRetryTopicRules(t *testing.T) {
	const s = time.Second
	passed := both(finds(cause.CommitsRetryEarly), mentions("orders.retry"))
	inCellNote := func(s *swept) []string {
		return []string{s.Cells[slices.IndexFunc(s.Cells, func(c result.CellResult) bool { return c.Fault == "retry-topic" })].Note}
	}
	for _, c := range []struct {
		name   string
		design design
		want   cell.Outcome // "" if the cell does not run
		says   check
	}{
		{"a later retry is committed first", design{Retrier: eachWhenDone, Key: true}, cell.Lost, passed},
		{"the same after a delay", design{Retrier: eachWhenDone, RetryAfter: 20 * s, Key: true}, cell.Lost, passed},
		{"the same if the input is committed late", design{Retrier: eachWhenDone, Commits: timerDone, CommitEvery: 5 * s, Key: true}, cell.Lost, passed},
		{"the same if the last record of the input is never committed", design{Retrier: commitsAtFetch, Commits: oneShort, Key: true}, cell.Lost, passed},
		{"the same with a second group", design{Retrier: eachWhenDone, Counts: true, Key: true}, cell.Lost, passed},
		{"the same amid the calls of a batch", design{Retrier: eachWhenDone, Works: timedBatches, BatchSize: 4, FlushAfter: 5 * s, WorkTime: time.Millisecond, Key: true}, cell.Lost, passed},
		{"the same in a sum, if the next record is filtered out", design{Retrier: eachWhenDone, Sink: toBalance, Filters: true, AtLeastOnce: true}, cell.WrongValue, finds(cause.CommitsRetryEarly)},
		{"a commit before the retry", design{Retrier: commitsAtFetch, Key: true}, cell.Lost, says(inStory, `a commit in "orders.retry" passes the record`)},
		{"only the retries are committed on a timer", design{Retrier: commitsOnTimer, Key: true}, cell.Lost, passed},
		{"one retry at a time", design{Retrier: oneByOne, Key: true}, cell.ExactlyOnce, nil},
		{"each of them waits for long", design{Retrier: oneByOne, RetryAfter: 20 * s, Key: true}, cell.ExactlyOnce, nil},
		{"a commit up to the first open retry", design{Retrier: upToFirstOpen, Key: true}, cell.ExactlyOnce, nil},
		{"the held call times out", design{Retrier: oneByOne, CallTimeout: 2 * s, Key: true}, cell.NotReached, says(inCellNote, "has not waited for the held call")},
		{"the service reads its dead letters", design{Retrier: onlyLogs, Key: true}, cell.NotReached, says(inCellNote, "no call has come again")},
		{"nobody reads the dead letters", design{OnFailure: movesFailure, Key: true}, "", nil},
		{"a retry in place", design{OnFailure: retries, Key: true}, "", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			if c.design.Retrier != "" {
				c.design.OnFailure = retriesByTopic
			}
			r := sweepDesign(t, plain(c.design), only("STORE/before/*/1"))
			var got result.CellResult
			if i := slices.IndexFunc(r.Cells, func(c result.CellResult) bool { return c.Fault == "retry-topic" }); i >= 0 {
				got = r.Cells[i]
			}
			if got.Outcome != c.want || got.Breaks != c.design.Retrier.commitsEarly() {
				t.Fatalf("want %q:\n%s", c.want, r)
			}
			r.want(t, c.says)
		})
	}
}
