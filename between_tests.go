package fencepost

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"sync"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/gateway"
	"github.com/fencepostmq/fencepost/internal/scenario"
	"github.com/fencepostmq/fencepost/internal/web"
)

// A testSeries is what a broker remembers of the tests that use it one after the other.
type testSeries struct {
	mu         sync.Mutex
	topics     broker.SharedTopics
	sweepRules map[string]bool // the rules that were there before the first test of a sweep's run; nil until then
}

func (ts *testSeries) inSweep() bool {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	return ts.sweepRules != nil
}

// startScenario gives the next test a fresh state, see broker.Broker.Reset. There are only the topics and fault rules of the scenario
// file, and with when also the shared topics. Other options that the file does not set are as at the start of the broker.
func (b *Broker) startScenario(ctx context.Context, when string, text []byte) error {
	ts := &b.tests
	memory, ok := b.broker.(*broker.Broker)
	if !ok {
		return fmt.Errorf("a scenario would delete the topics, which is %w; reset the events instead", gateway.ErrNotPossible)
	}
	s, err := scenario.Parse("", text)
	if err != nil {
		return err
	}
	if scenario.MayHaveLostLines(text) {
		b.log.Warn("a comment may hide the rest of the scenario: curl -d @FILE removes the line ends, and --data-binary @FILE keeps them")
	}
	c := *b.config
	c.topics, c.rules, c.expected = nil, nil, map[string]uint64{}
	if err := c.apply(s); err != nil {
		return err
	}
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if when == web.InSweep || ts.sweepRules != nil {
		return b.startInSweep(ctx, memory, when, &c)
	}
	if c.seed != b.seed {
		return fmt.Errorf("seed %d needs another broker: this one has seed %d", c.seed, b.seed)
	}
	if n := memory.Brokers(); s.Brokers > 0 && s.Brokers != n {
		return fmt.Errorf("%d brokers need another cluster: this one has %d", s.Brokers, n)
	}
	b.endTest(ctx)
	b.restoreUsers()
	if when == web.AfterTest {
		c.broker.UnknownProducer = memory.UnknownProducer()
	}
	if err := memory.Reset(ts.nextTopics(when, c.topics, memory.Layout()), c.broker.UnknownProducer); err != nil {
		return err
	}
	b.positions.Reset()
	b.journal.ResetAll(ctx, c.criteria)
	for _, t := range c.topics {
		b.journal.Declare(t.Name)
	}
	for topic, records := range c.expected {
		b.Expect(topic, records)
	}
	return b.addRules(c.rules)
}

// nextTopics returns the topics that the broker has after the reset, given those of the scenario and those that it has now.
func (ts *testSeries) nextTopics(when string, own, now []broker.Topic) []broker.Topic {
	switch when {
	case web.BeforeTest, web.InSweep:
		return ts.topics.BeforeTest(own, now)
	case web.AfterTest:
		return ts.topics.AfterTest(now)
	case web.AfterSuite:
		return ts.topics.AfterSuite(now)
	}
	ts.topics = broker.SharedTopics{}
	return own
}

// startInSweep gives the next test its topics and rules, and no records. A sweep judges all tests of a run together, so its
// rules, its options and the events stay.
func (b *Broker) startInSweep(ctx context.Context, memory *broker.Broker, when string, c *config) error {
	ts := &b.tests
	first := ts.sweepRules == nil
	if first {
		ts.sweepRules = make(map[string]bool)
	}
	for _, f := range b.Faults() {
		if rule := f.Rule.String(); first {
			ts.sweepRules[rule] = true
		} else if !ts.sweepRules[rule] {
			b.RemoveFault(rule) //nolint:errcheck // a test may have removed it meanwhile
		}
	}
	if err := b.journal.BeforeTrim(ctx); err != nil {
		return err
	}
	if when == web.AfterSuite {
		when = web.AfterTest // a deleted topic cannot be compared with the run without faults
	}
	before := memory.Layout()
	if err := memory.Reset(ts.nextTopics(when, c.topics, before), memory.UnknownProducer()); err != nil {
		return err
	}
	after := memory.Layout()
	for _, t := range before {
		if !slices.ContainsFunc(after, func(now broker.Topic) bool { return reflect.DeepEqual(now, t) }) {
			b.journal.DeleteTopic(t.Name)
		}
	}
	b.positions.Reset()
	return b.addRules(slices.DeleteFunc(c.rules, func(r fault.Rule) bool { return ts.sweepRules[r.String()] }))
}

// endTest deletes all fault rules and starts the brokers that are down. Produce and EndTxn requests that a rule
// delays or holds are handled now, so that they do not write to the topics of the next test.
func (b *Broker) endTest(ctx context.Context) {
	resume := b.faults.SuspendDelays()
	defer resume()
	b.faults.Clear()
	for _, id := range b.broker.Nodes() {
		b.StartBroker(int(id)) //nolint:errcheck // most are running
	}
	b.journal.AwaitInFlight(ctx)
}
