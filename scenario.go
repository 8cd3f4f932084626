package fencepost

import (
	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/scenario"
	"github.com/fencepostmq/fencepost/internal/server"
)

// Scenario reads options from a YAML file: the seed, the number of brokers, topics, fault rules, what is expected, the
// ignored topics, identities, broker and group configs, the policy for unknown producers, the Kafka version and the partitioner.
// "expect: nothing" has no effect here.
func Scenario(path string) Option {
	return func(c *server.Config) error {
		s, err := scenario.Read(path)
		if err != nil {
			return err
		}
		return applyScenario(c, s)
	}
}

// applyScenario sets the options that a scenario file has.
func applyScenario(c *server.Config, s *scenario.Scenario) error {
	if s.Seed != nil {
		c.Seed = *s.Seed
	}
	if s.Brokers > 0 {
		c.Broker.Brokers = s.Brokers
	}
	for _, t := range s.Topics {
		partitions := int32(t.Partitions)
		if partitions == 0 {
			partitions = -1
		}
		c.Topics = append(c.Topics, broker.Topic{Name: t.Name, Partitions: partitions, Configs: t.Configs})
		if t.Records != nil {
			c.Expected[t.Name] = *t.Records
		}
	}
	c.Rules = append(c.Rules, s.Faults...)
	c.ScenarioRules = append(c.ScenarioRules, s.Faults...)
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
	for _, setting := range s.BrokerConfig {
		options = append(options, BrokerConfig(setting))
	}
	for _, setting := range s.GroupConfig {
		options = append(options, GroupConfig(setting))
	}
	if s.Registry {
		options = append(options, Registry())
	}
	if s.Strict {
		options = append(options, Strict())
	}
	if s.UnknownProducer != "" {
		options = append(options, UnknownProducer(s.UnknownProducer))
	}
	if s.KafkaVersion != "" {
		options = append(options, KafkaVersion(s.KafkaVersion))
	}
	if s.Partitioner != "" {
		options = append(options, Partitioner(s.Partitioner))
	}
	for _, o := range options {
		if err := o(c); err != nil {
			return err
		}
	}
	return nil
}
