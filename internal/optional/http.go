// Package optional has the parts of a broker that only the options of the root package add: the HTTP API with its series of tests,
// the schema registry, and scenario files. It is not in kafkatest, because each user of that package would have to compile it.
package optional

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/schema"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/server/listener"
	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// HTTP is the server.Service of the page, the HTTP API and the metrics.
type HTTP struct {
	Address string
	Version func() string
}

// Start listens, and serves until stop is called.
func (h HTTP) Start(started server.Broker) (stop func(context.Context), err error) {
	l, err := listen("tcp", h.Address)
	if err != nil {
		return nil, &listener.ListenError{Address: h.Address, HTTP: true, Err: err}
	}
	b, s := started.(*kafkatest.Broker), server.Of(started)
	s.HTTPAddr = listener.ReachableAddr(l.Addr())
	schemas, _ := s.Schemas.(*schema.Registry)
	tests := &testSeries{server: s, suite: newSuite(s)}
	api := web.New(web.Options{
		Journal: s.Journal, Faults: s.Faults, Seed: b.Seed(), Version: h.Version(), KafkaAddrs: s.Host.Addrs(), Log: s.Config.Log,
		OnReset: b.Reset, OnScenario: tests.startScenario, Cluster: b, Finish: s.Finish, Connections: b.Connections, Rebalance: b.Rebalance,
		HasPassword: passwordCheck(s.Config), IsSuperuser: superuserCheck(s.Config), SetUser: b.SetUser, RemoveUser: b.RemoveUser,
		Advertise: b.Advertise, Advertises: s.Host.Advertises, Producers: s.Backend.Producers, Groups: b.Groups, Clients: b, Logs: b, TopicAdmin: s, Write: s.Write,
		Schemas: schemas, RegistryURL: s.RegistryURL, Suite: tests.suite, DeleteGroup: s.Client.DeleteGroup, HasTopic: s.Backend.HasTopic,
		Command: func() []string { return commandLine(s) },
		Topics:  func() []web.Topic { return listTopics(s) },
	})
	s.SuiteSummary = tests.suite.Summary
	s.Wire.Observe = api.Observe
	stopServing := serve(api, l, s.Config.Log)
	return func(ctx context.Context) {
		stopServing(ctx)
		tests.suite.logWarnings()
	}, nil
}

// listTopics returns all topics except internal ones.
func listTopics(s *server.Server) []web.Topic {
	all := []web.Topic{}
	s.Backend.EachTopic(func(name string, partitions int, records int64) {
		all = append(all, web.Topic{Name: name, Partitions: partitions, Records: records})
	})
	return all
}

// commandLine returns the words of the command that repeats the run, with the fault rules that are active now.
func commandLine(s *server.Server) []string {
	words := append([]string{"fencepost", "--seed", strconv.FormatUint(s.Config.Seed, 10)}, s.Config.Flags...)
	var topics []broker.Topic // that the flags create
	var rules []fault.Rule    // that the flags add
	if s.Config.Flags != nil {
		topics, rules = s.Config.Topics, slices.Clone(s.Config.ScenarioRules)
	} else if n := s.Config.Broker.Brokers; n > 1 {
		words = append(words, "--brokers", strconv.Itoa(n))
	}
	if !s.Backend.IsReal() { // a real cluster keeps its topics
		s.Backend.EachTopic(func(name string, partitions int, _ int64) {
			isGiven := slices.ContainsFunc(topics, func(t broker.Topic) bool { return t.Name == name })
			if partitions > 1 && !isGiven && !strings.HasPrefix(name, "__") {
				words = append(words, "--topic", fmt.Sprintf("%s:%d", name, partitions))
			}
		})
	}
	if s.Config.DropsAcks {
		words, rules = append(words, "--drop-acks"), append(rules, s.Config.SharedRules()...)
	}
	for _, f := range s.Faults.Status() {
		text := f.Rule.String()
		if i := slices.IndexFunc(rules, func(r fault.Rule) bool { return r.String() == text }); i >= 0 {
			rules = slices.Delete(rules, i, i+1)
		} else {
			words = append(words, "--fault", text)
		}
	}
	return append(words, "--", "YOUR-PROGRAM")
}
