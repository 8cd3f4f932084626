// Package optional has the parts of a broker that only the options of the root package add: the HTTP API with its series of tests,
// the schema registry, and scenario files. It is not in kafkatest, because each user of that package would have to compile it.
package optional

import (
	"context"

	"github.com/fencepostmq/fencepost/internal/schema"
	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/server/listener"
	"github.com/fencepostmq/fencepost/internal/suite"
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
	tests := &testSeries{server: s, suite: suite.Of(s)}
	api := web.New(web.Options{
		Journal: s.Journal, Faults: s.Faults, Seed: b.Seed(), Version: h.Version(), KafkaAddrs: s.Host.Addrs(), Log: s.Config.Log,
		OnReset: b.Reset, OnScenario: tests.startScenario, Cluster: b, Finish: s.Finish, Connections: b.Connections, Rebalance: b.Rebalance,
		HasPassword: passwordCheck(s.Config), IsSuperuser: superuserCheck(s.Config), SetUser: b.SetUser, RemoveUser: b.RemoveUser,
		Advertise: b.Advertise, Advertises: s.Host.Advertises, Producers: s.Backend.Producers, Groups: b.Groups, Clients: b, Logs: b, TopicAdmin: s, Write: s.Write,
		Schemas: schemas, RegistryURL: s.RegistryURL, Suite: tests.suite, DeleteGroup: s.Client.DeleteGroup, HasTopic: s.Backend.HasTopic,
		ReadTest: func(scenario []byte) (suite.Test, error) { return readTest(s.Config, scenario) },
		Command:  func() []string { return commandLine(s) },
		Topics:   func() []web.Topic { return listTopics(s) },
	})
	s.Wire.Observe = api.Observe
	stopServing := serve(api, l, s.Config.Log)
	return func(ctx context.Context) {
		stopServing(ctx)
		var warnings []string
		warnings, s.SuiteSummary = tests.suite.Unread()
		for _, warning := range warnings {
			s.Config.Log.Warn(warning)
		}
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
