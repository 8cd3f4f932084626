package fencepost

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/fencepostmq/fencepost/internal/broker"
	configs "github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/scenario"
	"github.com/fencepostmq/fencepost/internal/web"
)

// Scenario reads options from a YAML file: the seed, the number of brokers, topics, fault rules, what is expected, the
// ignored topics, identities, broker and group configs, the policy for unknown producers, the Kafka version and the partitioner.
// "expect: nothing" has no effect here.
func Scenario(path string) Option {
	return func(c *config) error {
		s, err := scenario.Read(path)
		if err != nil {
			return err
		}
		return c.apply(s)
	}
}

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
	memory, err := b.backend.Memory("a scenario would delete the topics, which")
	if err != nil {
		return fmt.Errorf("%w; reset the events instead", err)
	}
	s, err := scenario.Parse("", text)
	if err != nil {
		return err
	}
	if scenario.MayHaveLostLines(text) {
		b.log.Warn("a comment may hide the rest of the scenario: curl -d @FILE removes the line ends, and --data-binary @FILE keeps them")
	}
	c, static := *b.config, configs.NewStatic(s.BrokerConfig)
	s.BrokerConfig = nil // it cannot change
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
	for name, value := range static {
		if b.config.broker.Configs[name] != value {
			return fmt.Errorf("the broker config %s=%s needs another broker: start it with --broker-config", name, value)
		}
	}
	if s.Registry && b.RegistryURL() == "" {
		return errors.New("a registry needs another broker: this one has none")
	}
	b.endTest(ctx)
	b.restoreUsers()
	if when == web.AfterTest {
		c.broker.UnknownProducer = memory.UnknownProducer()
	}
	b.suitClients(&c)
	if err := memory.Reset(ts.nextTopics(when, c.topics, memory.Layout()), c.broker.UnknownProducer); err != nil {
		return err
	}
	memory.SetGroupConfigs(c.groupConfigs)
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
	b.suitClients(c)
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
	memory.SetGroupConfigs(c.groupConfigs)
	b.positions.Reset()
	return b.addRules(slices.DeleteFunc(c.rules, func(r fault.Rule) bool { return ts.sweepRules[r.String()] }))
}

// endTest deletes all fault rules and starts the brokers that are down. Produce and EndTxn requests that a rule
// delays or holds are handled now, so that they do not write to the topics of the next test.
func (b *Broker) endTest(ctx context.Context) {
	resume := b.faults.SuspendDelays()
	defer resume()
	b.faults.Clear()
	for _, id := range b.backend.Nodes() {
		b.StartBroker(int(id)) //nolint:errcheck // most are running
	}
	b.journal.AwaitInFlight(ctx)
}

// CommandFlags sets the flags of the command fencepost that equal the other options, for "Copy command" on the page. Leave
// out --seed and --fault, which the broker adds, and passwords. Without this option, the command has only the seed, the
// brokers, the topics and the fault rules.
func CommandFlags(flags ...string) Option {
	return func(c *config) error { c.flags = append([]string{}, flags...); return nil }
}

// commandLine returns the words of the command that repeats the run, with the fault rules that are active now.
func (b *Broker) commandLine() []string {
	words := append([]string{"fencepost", "--seed", strconv.FormatUint(b.seed, 10)}, b.config.flags...)
	var topics []broker.Topic // that the flags create
	var rules []fault.Rule    // that the flags add
	if b.config.flags != nil {
		topics, rules = b.config.topics, slices.Clone(b.config.scenarioRules)
	} else if n := b.config.broker.Brokers; n > 1 {
		words = append(words, "--brokers", strconv.Itoa(n))
	}
	if !b.backend.IsReal() { // a real cluster keeps its topics
		b.backend.EachTopic(func(name string, partitions int, _ int64) {
			isGiven := slices.ContainsFunc(topics, func(t broker.Topic) bool { return t.Name == name })
			if partitions > 1 && !isGiven && !strings.HasPrefix(name, "__") {
				words = append(words, "--topic", fmt.Sprintf("%s:%d", name, partitions))
			}
		})
	}
	for _, f := range b.Faults() {
		text := f.Rule.String()
		if i := slices.IndexFunc(rules, func(r fault.Rule) bool { return r.String() == text }); i >= 0 {
			rules = slices.Delete(rules, i, i+1)
		} else {
			words = append(words, "--fault", text)
		}
	}
	return append(words, "--", "YOUR-PROGRAM")
}
