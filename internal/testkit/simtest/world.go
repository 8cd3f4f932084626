// Package simtest has what the random histories of packages histories and simulation share: brokers with all their
// handlers, a network, clients, and the seeds. Everything runs in the virtual time of testing/synctest.
//
// The package checks nothing by itself. It does not know what a right result is.
package simtest

import (
	"context"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/verdict/journal"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/fencepostmq/fencepost/internal/wire/fetchsession"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
)

// Topic is the topic that producers write to.
const Topic = "orders"

// A Wrapper puts a handler in front of another one. Nil adds none.
type Wrapper func(next wire.Handler) wire.Handler

func (w Wrapper) around(next wire.Handler) wire.Handler {
	if w == nil {
		return next
	}
	return w(next)
}

// Options configure a World.
type Options struct {
	Seed     uint64
	Brokers  int // 0 for 1
	Criteria verdict.Criteria

	// Tests watch requests, or plant bugs, in front of each handler.
	BeforeBroker, BeforeFaults, BeforeSessions, BeforeJournal Wrapper
	// Accept is called for each new connection, and has to call serve. It may be nil.
	Accept func(c *Conn, serve func() error) error
}

// A World has the same handlers as package fencepost, and the connections to them.
type World struct {
	Broker  *broker.Broker
	Faults  *fault.Injector
	Journal *journal.Journal
	Server  *wire.Server
	Began   time.Time

	accept func(*Conn, func() error) error
	mu     sync.Mutex
	conns  []*Conn
}

// NewWorld starts the brokers.
func NewWorld(o Options) *World {
	w := &World{Broker: broker.New(broker.Options{Seed: o.Seed, Brokers: o.Brokers}), Began: time.Now(), accept: o.Accept}
	w.Faults = fault.New(o.Seed, o.BeforeBroker.around(w.Broker))
	sessions := wire.DropAfterCrash(fetchsession.New(o.BeforeFaults.around(w.Faults), w.Broker.TopicName))
	w.Journal = journal.New(o.BeforeSessions.around(sessions), journal.Options{Seed: o.Seed, Criteria: o.Criteria, RecentEvents: 10, SeesMarkers: true})
	w.Broker.OnMarker(w.Journal.Marker)
	w.Server = wire.NewServer(o.BeforeJournal.around(w.Journal), w.Broker.TopicName, zap.NewNop())
	return w
}

// Ask sends a request directly to a handler, on behalf of the broker that is responsible.
func Ask(h wire.Handler, req kmsg.Request) kmsg.Response {
	r := &wire.Request{Conn: &wire.Conn{}, Client: "checker", Body: req, Mode: wire.Internal}
	if produce, ok := req.(*kmsg.ProduceRequest); ok {
		r.Batches = wire.AppendBatches(nil, produce)
	}
	return h.Handle(context.Background(), r).Result
}

// CreateTopic creates a topic without the journal.
func (w *World) CreateTopic(t kmsg.CreateTopicsRequestTopic) error {
	resp := Ask(w.Broker, &kmsg.CreateTopicsRequest{Version: 7, Topics: []kmsg.CreateTopicsRequestTopic{t}})
	return kerr.ErrorForCode(resp.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode)
}

// Conns returns all connections that clients have tried to open, by their numbers.
func (w *World) Conns() []*Conn {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.conns
}

// Drain waits until the brokers have handled all requests, and all connections have ended.
func (w *World) Drain(timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return w.Server.Drain(ctx)
}

// Shutdown ends the brokers.
func (w *World) Shutdown(timeout time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	w.Server.Shutdown(ctx)
}

// Close ends the brokers and all connections.
func (w *World) Close() {
	w.Shutdown(time.Second)
	w.Journal.Close()
	for _, c := range w.Conns() {
		c.end()
		c.running.Wait()
	}
}
