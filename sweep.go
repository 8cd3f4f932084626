package fencepost

import (
	"context"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/intest"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Cell is one case of a sweep: one fault on one of the program's requests. Its fields API, Phase, Fault and Position
// are the parts of its Name, such as produce/after/disconnect/each, and Rule is its fault rule. Matches reports whether
// a pattern of path.Match matches the name or one part of it.
type Cell = cell.Cell

// SweepCells returns the cells for a workload. Each fault fires before or after the broker handles the first, the
// middle or the last Produce or InitProducerId request, or the first attempt of every batch. With several brokers, the
// faults crash and move are added. They also fire on OffsetCommit and EndTxn.
func SweepCells(w Workload, delay time.Duration) []Cell { return cell.StrictCells(w, delay) }

// SweepT is the part of *testing.T that Sweep uses.
type SweepT[T any] interface {
	TB
	Run(name string, f func(t T)) bool
}

// A SweepOption configures Sweep, or the Sweep of the package virtual.
type SweepOption func(*sweepConfig)

type sweepConfig = intest.Config[Option]

// SweepOnly runs only the cells that match one of the patterns, such as "produce/after/*/*" or
// "disconnect". See Cell.
func SweepOnly(patterns ...string) SweepOption {
	return func(c *sweepConfig) { c.Only = append(c.Only, patterns...) }
}

// SweepSkip skips the cells that match one of the patterns.
func SweepSkip(patterns ...string) SweepOption {
	return func(c *sweepConfig) { c.Skip = append(c.Skip, patterns...) }
}

// SweepAll adds the cells that the command has beyond SweepCells: an outage of three seconds, a batch that is lost with
// its leader, and faults on OffsetCommit and EndTxn with one broker. They are not the default, because a test that gives up in them fails its t.
func SweepAll() SweepOption {
	return func(c *sweepConfig) { c.All = true }
}

// DefaultSweepDelay is the default of SweepDelay.
const DefaultSweepDelay = sweep.DefaultDelay

// SweepDelay sets how long the delay cells delay a request or a response. It must be longer than
// the request timeout of the producer.
func SweepDelay(d time.Duration) SweepOption {
	return func(c *sweepConfig) { c.Delay = d }
}

// SweepBroker starts each broker with these options.
func SweepBroker(options ...Option) SweepOption {
	return func(c *sweepConfig) { c.Broker = append(c.Broker, options...) }
}

// Sweep runs a test with every kind of fault. It first runs the test without faults and counts
// the requests. Then it runs the test once for each cell of SweepCells, one at a time, as a subtest with its own
// broker. A subtest fails if a record was not written exactly once, or if a topic has a different
// number of records than without faults.
func Sweep[T SweepT[T]](t T, test func(t T, b *Broker), options ...SweepOption) {
	t.Helper()
	c := sweepConfig{Delay: DefaultSweepDelay}
	for _, o := range options {
		o(&c)
	}
	var w Workload
	if !t.Run("no faults", func(t T) { w = runWithoutFaults(t, &c, test) }) {
		t.Errorf("fencepost: the test fails without faults, so Sweep did not try any")
		return
	}
	cells := SweepCells(w, c.Delay)
	if c.All {
		cells = append(cells, cell.LenientCells(w)...)
	}
	for _, at := range cells {
		if c.Includes(at) {
			t.Run(at.Name(), func(t T) { runCell(t, &c, w, at, test) })
		}
	}
}

// runWithoutFaults runs the test and counts its requests. It does not use RunT, because a rule of the options may need
// the fault of a cell to fire.
func runWithoutFaults[T SweepT[T]](t T, c *sweepConfig, test func(t T, b *Broker)) Workload {
	b, err := Run(append([]Option{CountWorkload()}, c.Broker...)...)
	if err != nil {
		t.Fatalf("fencepost: %v", err)
	}
	t.Cleanup(func() {
		b.Close()
		if t.Failed() {
			b.logMissingTopics(t)
		}
	})
	test(t, b)
	b.Check(t)
	return b.Workload()
}

func runCell[T SweepT[T]](t T, c *sweepConfig, w Workload, at Cell, test func(t T, b *Broker)) {
	options := []Option{Fault(at.Rule)} // first, so that no other rule hides a request
	if cell.AcceptsUnknown(at) {
		options = append(options, UnknownProducer("accept"))
	}
	b := RunT(t, append(options, c.Broker...)...)
	t.Cleanup(func() {
		if fired, err := b.Fired(at.Rule); err == nil && fired == 0 {
			t.Logf("not reached: the test sent fewer requests than without faults")
			b.RemoveFault(at.Rule) //nolint:errcheck // it exists
		}
	})
	test(t, b)
	b.ExpectWorkload(w)
	if slices.Contains(cell.LenientCells(w), at) {
		v, _ := b.Verdict(context.Background(), Query{Wait: b.verdictWait, Final: true})
		if _, breaks := judge.JudgeVerdict(at, judge.End{Reached: true}, &v, b.journal.Criteria().Expect); !breaks {
			return
		}
	}
	b.Check(t)
}

// A Workload counts what a program sends without faults: its Produces, Inits (InitProducerId), Commits (OffsetCommit)
// and TxnEnds (EndTxn), and the Records of each topic.
type Workload = cell.Workload

// CountWorkload lets Broker.Workload count what a program sends.
func CountWorkload() Option {
	return func(c *config) error { c.traced = true; return nil }
}

// Workload returns what the program has sent so far. It needs the option CountWorkload.
func (b *Broker) Workload() (w Workload) {
	requests := b.trace.State().Requests
	w.Produces, w.HandledProduces = requests[kmsg.Produce].Arrived, requests[kmsg.Produce].Handled
	w.Inits, w.HandledInits = requests[kmsg.InitProducerID].Arrived, requests[kmsg.InitProducerID].Handled
	w.Commits, w.TxnEnds = requests[kmsg.OffsetCommit].Arrived, requests[kmsg.EndTxn].Arrived
	if n := len(b.backend.Nodes()); n > 1 {
		w.Brokers = n
	}
	retried := b.backend.RetriedInits() // in other runs, a real cluster may not make the client try again
	w.Upstream, w.Inits, w.HandledInits = b.backend.IsReal(), w.Inits-retried, w.HandledInits-retried
	w.Records, w.Contents = make(map[string]uint64), make(map[string]verdict.Contents)
	for topic, c := range b.journal.Counts() {
		w.Records[topic] = c.Records - c.Aborted
		if contents, err := b.journal.Contents(context.Background(), topic); err == nil {
			w.Contents[topic] = contents
		}
	}
	return w
}

// ExpectWorkload expects the records of the workload in each topic, or as many as it has if their contents differ. The program must have
// ended. It expects nothing if there are other topics, because some programs use new names in each run.
func (b *Broker) ExpectWorkload(w Workload) {
	for _, topic := range b.journal.Topics() {
		if _, known := w.Records[topic]; !known {
			return
		}
	}
	for topic, n := range w.Records {
		b.Expect(topic, n)
		b.journal.CompareContents(context.Background(), topic, w.Contents[topic])
	}
}
