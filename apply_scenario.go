package fencepost

import (
	"context"
	"fmt"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/gateway"
	"github.com/fencepostmq/fencepost/internal/scenario"
)

// apply sets the options that a scenario file has.
func (c *config) apply(s *scenario.Scenario) error {
	if s.Seed != nil {
		c.seed = *s.Seed
	}
	if s.Brokers > 0 {
		c.broker.Brokers = s.Brokers
	}
	for _, t := range s.Topics {
		partitions := int32(t.Partitions)
		if partitions == 0 {
			partitions = -1
		}
		c.topics = append(c.topics, broker.Topic{Name: t.Name, Partitions: partitions, Configs: t.Configs})
		if t.Records != nil {
			c.expected[t.Name] = *t.Records
		}
	}
	c.rules = append(c.rules, s.Faults...)
	var options []Option
	if s.Expect != "" && s.Expect != scenario.ExpectNothing {
		options = append(options, Expect(s.Expect))
	}
	for _, pattern := range s.Ignore {
		options = append(options, Ignore(pattern))
	}
	for _, part := range s.Identity {
		options = append(options, Identity(part))
	}
	if s.UnknownProducer != "" {
		options = append(options, UnknownProducer(s.UnknownProducer))
	}
	for _, o := range options {
		if err := o(c); err != nil {
			return err
		}
	}
	return nil
}

// startScenario gives the next test a fresh state, see broker.Broker.Reset. There are only the topics and fault
// rules of the scenario file. Other options that the file does not set are as at the start of the broker.
func (b *Broker) startScenario(ctx context.Context, text []byte) error {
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
	if c.seed != b.seed {
		return fmt.Errorf("seed %d needs another broker: this one has seed %d", c.seed, b.seed)
	}
	if n := memory.Brokers(); s.Brokers > 0 && s.Brokers != n {
		return fmt.Errorf("%d brokers need another cluster: this one has %d", s.Brokers, n)
	}
	b.endTest(ctx)
	b.restoreUsers()
	if err := memory.Reset(c.topics, c.broker.UnknownProducer); err != nil {
		return err
	}
	b.positions.Reset()
	b.journal.ResetAll(ctx, c.criteria)
	for topic, records := range c.expected {
		b.Expect(topic, records)
	}
	return b.addRules(c.rules)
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
