package optional

import (
	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/scenario"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// ApplyScenario sets the options that a scenario file has.
func ApplyScenario(c *server.Config, s *scenario.Scenario) error {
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
	var options []kafkatest.Option
	if s.Expect != "" && s.Expect != scenario.ExpectNothing {
		options = append(options, kafkatest.Expect(s.Expect))
	}
	for _, pattern := range s.Ignore {
		options = append(options, kafkatest.Ignore(pattern))
	}
	for _, part := range s.Identity {
		options = append(options, kafkatest.Identity(part))
	}
	for _, setting := range s.BrokerConfig {
		options = append(options, kafkatest.BrokerConfig(setting))
	}
	for _, setting := range s.GroupConfig {
		options = append(options, kafkatest.GroupConfig(setting))
	}
	if s.Registry {
		options = append(options, ChangeRegistry(func(r *Registry) { r.On = true }))
	}
	if s.Strict {
		options = append(options, kafkatest.Strict())
	}
	if s.UnknownProducer != "" {
		options = append(options, kafkatest.UnknownProducer(s.UnknownProducer))
	}
	if s.KafkaVersion != "" {
		options = append(options, kafkatest.KafkaVersion(s.KafkaVersion))
	}
	if s.Partitioner != "" {
		options = append(options, kafkatest.Partitioner(s.Partitioner))
	}
	for _, o := range options {
		if err := o(c); err != nil {
			return err
		}
	}
	return nil
}
