package fencepost

import (
	"github.com/fencepostmq/fencepost/internal/broker"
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
	c.scenarioRules = append(c.scenarioRules, s.Faults...)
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
	if s.Strict {
		options = append(options, Strict())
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
