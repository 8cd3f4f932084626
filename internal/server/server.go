// Package server connects the parts of a running broker. kafkatest is its public API.
//
// It knows nothing of HTTP, schemas, real clusters or processes. parts.go has the interfaces through which they are added.
package server

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/fencepostmq/fencepost/internal/admin"
	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/server/backend"
	"github.com/fencepostmq/fencepost/internal/server/client"
	"github.com/fencepostmq/fencepost/internal/server/count"
	"github.com/fencepostmq/fencepost/internal/server/intercept"
	"github.com/fencepostmq/fencepost/internal/server/listener"
	"github.com/fencepostmq/fencepost/internal/server/rejected"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/verdict/journal"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/fencepostmq/fencepost/internal/wire/fetchsession"
)

// A Server has the parts of a running broker.
type Server struct {
	Config *Config // of the start

	// A request passes these in this order.
	Host      *listener.Host
	Wire      *wire.Server
	Journal   *journal.Journal
	Rejected  rejected.Log // empty without Config.KeepsRejected
	Usage     Usage
	Positions *admin.Positions
	Intercept *intercept.Handler
	Counter   *count.Counter
	Tracer    Tracer // or nil
	Faults    *fault.Injector
	Backend   backend.Backend

	Client       *client.Client // its requests go directly to the backend
	RestoreUsers func()         // restores the credentials of the start

	// A Service sets these.
	Schemas               Schemas // or nil
	HTTPAddr, RegistryURL string
	SuiteSummary          string      // after Close, the last line about a series of tests, or ""
	UsedByTests           atomic.Bool // a test package has used the broker in a run of a sweep

	// A run in virtual time replaces these before its program starts.
	Bootstrap func() []string   // the address of each broker
	Listeners func() [][]string // the same for each Listen option

	ownConnections atomic.Int64 // that were opened during Finish

	stops   []func(context.Context) // of the services
	store   broker.Store            // or nil
	closing sync.Once

	dataFailure atomic.Pointer[DataError] // see FailData
}

// New builds the chain of handlers, from its end to its beginning.
func New(c *Config) (_ *Server, err error) {
	host := listener.New(c.Log)
	s := &Server{Config: c, Host: host, Bootstrap: host.Bootstrap, Listeners: host.Listeners, RestoreUsers: c.Users.Snapshot()}
	if c.Upstream == nil {
		s.Backend = backend.NewMemory(c.Broker)
	} else if s.Backend, err = c.Upstream.Connect(s.Host, c); err != nil {
		return nil, err
	}
	s.Faults = fault.New(c.Seed, s.Backend)
	s.Faults.Cluster, s.Faults.Kill, s.Faults.Pause = s.Host, c.Kill, c.Pause
	var handler wire.Handler = s.Faults
	if c.NewTracer != nil {
		s.Tracer = c.NewTracer(handler, s)
		handler = s.Tracer
	}
	s.Counter = count.New(handler)
	if c.Counts {
		s.Counter.Enable()
	}
	handler = s.Counter
	if c.Wrap != nil {
		handler = c.Wrap(handler, s)
	}
	s.Intercept = intercept.New(handler, s.Backend.TopicName)
	s.Positions = admin.NewPositions(s.Intercept)
	handler = s.Usage.observe(s.Positions)
	if memory, err := s.Backend.Memory("a restart"); err == nil { // a real cluster keeps its ids
		handler = memory.NoticeUnknownIDs(memory.ShowEpochsAfterErrors(handler))
	}
	handler = fetchsession.New(handler, s.Backend.TopicName)
	if c.SASL {
		handler = wire.RequireSASL(handler)
	}
	handler = wire.DropAfterCrash(handler)
	if c.KeepsRejected {
		handler = s.Rejected.Observe(handler)
	}
	s.Journal = journal.New(handler, journal.Options{
		Seed: c.Seed, Criteria: c.Criteria, Ordered: c.Ordered, Shared: s.Backend.IsReal(), SeesMarkers: !s.Backend.IsReal(), RetryTimeout: c.Settle,
		Finish: s.Finish, TopicName: s.Backend.TopicName, Retention: s.Backend.Retention, Warn: func(sentence string) { c.Log.Warn(sentence) },
		IsResponseAwaited: s.Faults.IsResponseAwaited, Sharing: s.Sharing, OpenConnections: func() map[int64]bool { return s.Wire.OpenConnections() },
	})
	s.Faults.IsExempt = s.Journal.IsExempt
	for topic, records := range c.Expected {
		s.Journal.Expect(topic, records)
	}
	s.Wire = wire.NewServer(s.Journal, s.Backend.TopicName, c.Log)
	s.Wire.Limits = c.Limits
	s.Backend.Attach(s.Journal, s.Wire, s.Faults)
	if mayPipeline := s.Wire.MayPipeline; mayPipeline != nil {
		s.Wire.MayPipeline = func(api int16, node int32, client string) bool {
			return !s.Intercept.IsUsed(api) && mayPipeline(api, node, client)
		}
	}
	s.Host.Attach(s.Backend, s.Wire, s.Journal)
	s.Client = &client.Client{Backend: s.Backend, Positions: s.Positions, Lag: s.Journal.Lag, ReadBack: s.Journal.ReadBack}
	s.SuitClients(c)
	return s, nil
}

// SuitClients applies KafkaVersion and Partitioner.
func (s *Server) SuitClients(c *Config) {
	s.Wire.SetRelease(c.Release)
	if memory, err := s.Backend.Memory("a topic config"); err == nil {
		memory.AcceptKafka39(c.Release == wire.Kafka39 || s.Config.Release == wire.Kafka39) // topics may outlive a test
	}
	s.Client.SetPartitioner(c.Partitioner)
}

// AddRules adds fault rules.
func (s *Server) AddRules(rules []fault.Rule) error {
	for _, r := range rules {
		if _, err := s.Faults.Add(r); err != nil {
			return err
		}
	}
	return nil
}

// Write writes records without a producer, and encodes the JSON in them if the topic has a schema.
func (s *Server) Write(ctx context.Context, topic string, records []readback.Record) (_ []readback.Record, err error) {
	if s.Schemas != nil {
		for i := range records {
			if records[i], err = s.Schemas.EncodeRecord(topic, records[i]); err != nil {
				return nil, fmt.Errorf("record %d: %w", i+1, err)
			}
		}
	}
	return s.Client.Write(ctx, topic, records)
}

// Topics returns the names of all topics except internal ones.
func (s *Server) Topics() (names []string) {
	s.Backend.EachTopic(func(name string, _ int, _ int64) { names = append(names, name) })
	return names
}

// MissingTopics returns a note for each topic that clients have asked for in vain. No event shows them, because such a client sends no batch.
func (s *Server) MissingTopics() []string {
	v, _ := s.Journal.Verdict(context.Background(), verdict.Query{}) // only a query or a context can make it fail
	return verdict.MissingTopicsInGo(&v)
}
