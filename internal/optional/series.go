package optional

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"

	"github.com/fencepostmq/fencepost/internal/broker"
	configs "github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/scenario"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/suite"
	"github.com/fencepostmq/fencepost/internal/web"
)

// A testSeries is what a broker remembers of the tests that use it one after the other.
type testSeries struct {
	server *server.Server
	suite  *suite.Member

	mu         sync.Mutex
	topics     broker.SharedTopics
	sweepRules map[string]bool // the rules that were there before the first test of a sweep's run; nil until then
}

// startScenario gives the next test a fresh state, see broker.Broker.Reset. There are only the topics and fault rules of the scenario
// file, and with when also the shared topics. Other options that the file does not set are as at the start of the broker.
func (ts *testSeries) startScenario(ctx context.Context, step web.ScenarioStep, text []byte) error {
	when := step.When
	memory, err := ts.server.Backend.Memory("a scenario would delete the topics, which")
	if err != nil {
		return fmt.Errorf("%w; reset the events instead", err)
	}
	s, err := scenario.Parse("", text)
	if err != nil {
		return err
	}
	if scenario.MayHaveLostLines(text) {
		ts.server.Config.Log.Warn("a comment may hide the rest of the scenario: curl -d @FILE removes the line ends, and --data-binary @FILE keeps them")
	}
	c, static := *ts.server.Config, configs.NewStatic(s.BrokerConfig)
	s.BrokerConfig = nil // it cannot change
	c.Topics, c.Rules, c.Expected = nil, nil, map[string]uint64{}
	if err := ApplyScenario(&c, s); err != nil {
		return err
	}
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if when == web.InSweep || ts.sweepRules != nil {
		return ts.startInSweep(ctx, memory, when, &c)
	}
	if c.Seed != ts.server.Config.Seed {
		return fmt.Errorf("seed %d needs another broker: this one has seed %d", c.Seed, ts.server.Config.Seed)
	}
	if n := memory.Brokers(); s.Brokers > 0 && s.Brokers != n {
		return fmt.Errorf("%d brokers need another cluster: this one has %d", s.Brokers, n)
	}
	for name, value := range static {
		if ts.server.Config.Broker.Configs[name] != value {
			return fmt.Errorf("the broker config %s=%s needs another broker: start it with --broker-config", name, value)
		}
	}
	if s.Registry && ts.server.RegistryURL == "" {
		return errors.New("a registry needs another broker: this one has none")
	}
	ts.endTest(ctx)
	ts.server.RestoreUsers()
	memory.ResetACLs()
	if when == web.AfterTest {
		c.Broker.UnknownProducer = memory.UnknownProducer()
	}
	ts.server.SuitClients(&c)
	if err := memory.Reset(ts.nextTopics(when, c.Topics, memory.Layout()), c.Broker.UnknownProducer); err != nil {
		return err
	}
	memory.SetGroupConfigs(c.GroupConfigs)
	ts.server.Positions.Reset()
	ts.server.Journal.ResetAll(ctx, c.Criteria)
	for _, t := range c.Topics {
		ts.server.Journal.Declare(t.Name)
	}
	for topic, records := range c.Expected {
		ts.server.Journal.Expect(topic, records)
	}
	return ts.suite.BeginScenario(suite.Scenario{
		Scope: step.Scope, Rules: c.Rules, Strict: c.Criteria.Strict, MayHaveStarted: when == web.BeforeTest,
		Undone: undoneFlags(ts.server.Config, c.Expected, memory.Layout()),
	})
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
func (ts *testSeries) startInSweep(ctx context.Context, memory *broker.Broker, when string, c *server.Config) error {
	first := ts.sweepRules == nil
	if first {
		ts.sweepRules = make(map[string]bool)
		ts.server.UsedByTests.Store(true)
	}
	for _, f := range ts.server.Faults.Status() {
		if rule := f.Rule.String(); first {
			ts.sweepRules[rule] = true
		} else if !ts.sweepRules[rule] {
			ts.server.Faults.Remove(rule) // a test may have removed it meanwhile
		}
	}
	if err := ts.server.Journal.BeforeTrim(ctx); err != nil {
		return err
	}
	if when == web.AfterSuite {
		when = web.AfterTest // a deleted topic cannot be compared with the run without faults
	}
	ts.server.SuitClients(c)
	before := memory.Layout()
	if err := memory.Reset(ts.nextTopics(when, c.Topics, before), memory.UnknownProducer()); err != nil {
		return err
	}
	after := memory.Layout()
	for _, t := range before {
		if !slices.ContainsFunc(after, func(now broker.Topic) bool { return reflect.DeepEqual(now, t) }) {
			ts.server.Journal.DeleteTopic(t.Name)
		}
	}
	memory.SetGroupConfigs(c.GroupConfigs)
	ts.server.Positions.Reset()
	return ts.server.AddRules(slices.DeleteFunc(c.Rules, func(r fault.Rule) bool { return ts.sweepRules[r.String()] }))
}

// endTest deletes all fault rules and starts the brokers that are down. Produce and EndTxn requests that a rule
// delays or holds are handled now, so that they do not write to the topics of the next test.
func (ts *testSeries) endTest(ctx context.Context) {
	resume := ts.server.Faults.SuspendDelays()
	defer resume()
	ts.suite.Record()
	ts.server.Faults.Clear()
	for _, id := range ts.server.Backend.Nodes() {
		ts.server.Host.StartBroker(int(id)) // most are running
	}
	ts.server.Journal.AwaitInFlight(ctx)
}
