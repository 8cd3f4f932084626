// Package fencepost tests whether a Kafka application handles every message exactly once when something fails.
//
// # The broker
//
// [RunT] starts a Kafka broker in the process of a test, and [Run] does so anywhere else. A [Fault] rule makes it drop responses, close
// connections or return errors. Its [Verdict] reports whether every record was written exactly once:
//
//	b := fencepost.RunT(t, fencepost.Topic("orders", 3),
//		fencepost.Fault("disconnect after produce attempt=1 times=all"))
//	... produce to b.Addr() with any client ...
//	b.CheckExactlyOnce(t, "orders")
//
// # The sweep
//
// A sweep chooses the faults itself. It runs your code without faults, then once for each fault that fits, and compares the results.
// [Sweep] does that for a function that produces. [SweepCommand] does it for a [Program] in a process of its own, which it also kills
// and cuts off from its database. [github.com/fencepostmq/fencepost/virtual.Sweep] sweeps a producer in virtual time, so its timeouts cost nothing.
//
// The command "fencepost docs go-test" prints the manual for this package.
package fencepost

import (
	"context"
	"errors"
	"fmt"
	"net"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/admin"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/gateway"
	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/schema"
	"github.com/fencepostmq/fencepost/internal/server/backend"
	"github.com/fencepostmq/fencepost/internal/server/client"
	"github.com/fencepostmq/fencepost/internal/server/listener"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/fencepostmq/fencepost/internal/verdict/journal"
	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/fencepostmq/fencepost/internal/wire/fetchsession"
	"github.com/twmb/franz-go/pkg/kgo"
	"go.uber.org/zap"
)

// A Broker is a running broker, or a cluster of them with the option Brokers. Its methods are safe for
// concurrent use.
type Broker struct {
	sweepAccess

	config       *config // of the start
	seed         uint64
	log          *zap.Logger
	restoreUsers func() // restores the credentials of the start
	backend      backend.Backend
	host         *listener.Host
	bootstrapAt  string // see stage.Internals.SetBootstrap
	inside       *client.Client
	faults       *fault.Injector
	positions    *admin.Positions
	trace        *trace.Trace
	journal      *journal.Journal
	server       *wire.Server
	web          *web.Server
	httpListener net.Listener
	registry     registry
	verdictWait  time.Duration // see VerdictWait
	tests        testSeries
	closing      sync.Once
}

// Run starts a broker. Unless there is a Listen option, it listens on a free port of
// 127.0.0.1; see Broker.Addr. Close stops it.
func Run(options ...Option) (*Broker, error) {
	c, err := newConfig(options)
	if err != nil {
		return nil, err
	}
	b := &Broker{config: c, seed: c.seed, log: c.log, verdictWait: c.verdictWait, host: listener.New(c.log)}
	if c.upstream == nil {
		b.backend = backend.NewMemory(c.broker)
	} else if b.backend, err = backend.NewReal(gateway.Options{
		Upstream: c.upstream, NewBroker: b.host.ListenFor, SetReachable: b.host.SetReachable, IsOwn: b.host.IsOwn, Log: c.log,
	}); err != nil {
		return nil, err
	}
	b.faults = fault.New(c.seed, b.backend)
	b.faults.Cluster, b.faults.Kill, b.faults.Pause = b.host, c.kill, c.pause
	if b.trace = trace.New(b.faults); c.traced {
		b.trace.Enable()
	}
	b.positions = admin.NewPositions(b.trace)
	var handler wire.Handler = fetchsession.New(b.positions, b.backend.TopicName)
	if c.sasl {
		handler = wire.RequireSASL(handler)
	}
	handler = wire.DropAfterCrash(handler)
	b.journal = journal.New(handler, journal.Options{
		Seed: c.seed, Criteria: c.criteria, Ordered: c.ordered, Shared: b.backend.IsReal(), SeesMarkers: !b.backend.IsReal(), RetryTimeout: c.settle,
		Finish: b.Finish, TopicName: b.backend.TopicName, Retention: b.backend.Retention, Warn: func(sentence string) { c.log.Warn(sentence) },
	})
	for topic, records := range c.expected {
		b.journal.Expect(topic, records)
	}
	b.server = wire.NewServer(b.journal, b.backend.TopicName, c.log)
	b.server.Limits = c.limits
	b.backend.Attach(b.journal, b.server, b.faults)
	b.host.Attach(b.backend, b.server, b.journal)
	b.inside = &client.Client{Backend: b.backend, Positions: b.positions, ReadBack: b.journal.ReadBack}
	b.suitClients(c)
	b.restoreUsers, b.sweepAccess = c.users.Snapshot(), b.newSweepAccess()
	if err := b.start(c); err != nil {
		b.Close()
		return nil, err
	}
	return b, nil
}

// start creates the topics and fault rules of the options, and then opens the ports.
func (b *Broker) start(c *config) error {
	if err := b.presetGroups(c); err != nil {
		return err
	}
	for _, t := range c.topics {
		if err := b.backend.CreateTopic(t.Name, t.Partitions, t.Configs); err != nil && !errors.Is(err, gateway.ErrTopicExists) {
			return fmt.Errorf("topic %q: %w", t.Name, err)
		}
		b.journal.Declare(t.Name)
	}
	if err := b.addRules(c.rules); err != nil {
		return err
	}
	if err := b.startRegistry(&c.registry); err != nil {
		return err
	}
	return b.listen(c)
}

// listen opens all listeners before it serves the first one, because the page shows all
// addresses.
func (b *Broker) listen(c *config) error {
	if c.tls {
		if err := b.host.UseTLS(c.tlsFiles); err != nil {
			return err
		}
	}
	var addresses []listener.Address
	for _, l := range c.listen {
		if l.uses(protocolSASL) {
			l.advertised.Users = c.users
		}
		addresses = append(addresses, listener.Address{Address: l.address, Advertised: l.advertised, TLS: l.uses(protocolSSL)})
	}
	if err := b.host.Listen(addresses); err != nil {
		return err
	}
	if c.http != "" {
		l, err := net.Listen("tcp", c.http)
		if err != nil {
			return &ListenError{Address: c.http, HTTP: true, Err: err}
		}
		b.serveHTTP(l, c.log)
	}
	b.host.Serve()
	return nil
}

func (b *Broker) serveHTTP(l net.Listener, log *zap.Logger) {
	b.httpListener = l
	b.web = web.New(web.Options{
		Journal: b.journal, Faults: b.faults, Seed: b.seed, Version: Version(), KafkaAddrs: b.Addrs(), Command: b.commandLine,
		OnReset: b.Reset, OnScenario: b.startScenario, Cluster: b, Finish: b.Finish, Connections: b.Connections, Rebalance: b.Rebalance,
		HasPassword: b.passwordCheck(), SetUser: b.SetUser, RemoveUser: b.RemoveUser,
		Advertise: b.Advertise, Topics: b.topics, Producers: b.backend.Producers, Groups: b.Groups, Clients: b, Logs: b, Write: b.write, Log: log,
		Schemas: b.registry.schemas, RegistryURL: b.registry.url,
	})
	b.server.Observe = b.web.Observe
	go b.serve(b.web, l)
}

// A ListenError is returned by Run if it cannot listen on an Address. HTTP or Registry is set if that is the one of this option.
//
//	Address string
//	HTTP, Registry bool
//	Err error
type ListenError = listener.ListenError

// sweepAccess makes a Broker a sweep.Broker. The alias keeps the embedded field private.
type sweepAccess = stage.Access

func (b *Broker) newSweepAccess() sweepAccess {
	b.trace.TopicName = b.backend.TopicName
	var declared []string
	for _, t := range b.config.topics {
		declared = append(declared, t.Name)
	}
	return stage.NewAccess(stage.Internals{
		Upstream: b.backend.IsReal(), Trace: b.trace, Criteria: b.journal.Criteria, ReadBack: b.journal.ReadBack, Expired: b.journal.ExpiredTopics,
		Write: func(ctx context.Context, topic string, records []readback.Record) ([]readback.Record, error) {
			return b.inside.Write(client.Patient(ctx), topic, records)
		},
		WithClient: func(ctx context.Context, use func(context.Context, *kgo.Client) error, options ...kgo.Opt) error {
			return b.inside.With(client.Patient(ctx), use, options...)
		},
		Attached: b.tests.inSweep, Ordered: b.config.ordered, Declared: declared, Unserved: b.server.Unserved, Listeners: b.host.Listeners, PartitionOf: b.inside.PartitionOf,
		Registry: func() (*schema.Registry, bool) { return b.registry.schemas, b.registry.url != "" },
		Topics: func() (names []string) {
			for _, t := range b.topics() {
				names = append(names, t.Name)
			}
			return names
		},
		Pipe: func(port int32) (net.Conn, error) {
			at := backend.Piped
			at.Node, at.Port = b.backend.Nodes()[0], port
			return backend.Pipe(b.server, at)
		},
		DisableCompaction: b.backend.DisableCompaction, Aim: b.faults.Aim, Reaction: b.faults.Reaction,
		SetBootstrap: func(address string) { b.bootstrapAt = address },
		CreateTopic: func(name string, partitions int32, configs map[string]string) error {
			err := b.backend.CreateTopic(name, partitions, configs)
			if err != nil && slices.ContainsFunc(b.topics(), func(t web.Topic) bool { return t.Name == name }) {
				return nil
			}
			return err
		},
	})
}

// Seed returns the seed of all random choices. Use it to repeat a run.
func (b *Broker) Seed() uint64 { return b.seed }

// shutdownTimeout is how long Close waits for running requests and for clients that read
// their responses.
const shutdownTimeout = 800 * time.Millisecond

// Close stops the broker within a second. Requests that are running get a response. Close may
// be called more than once.
func (b *Broker) Close() error {
	b.closing.Do(func() {
		ctx, cancel := context.WithTimeout(context.Background(), shutdownTimeout)
		defer cancel()
		b.backend.StopWaiting()
		b.server.Shutdown(ctx)
		b.host.Close()
		b.backend.Close(ctx)
		b.journal.Close() // ends calls of Verdict that wait
		b.registry.close(ctx)
		if b.web != nil {
			b.web.Shutdown(ctx) //nolint:errcheck // it closes the remaining connections
		}
	})
	return nil
}

// Version returns the module version of the binary, or the revision that it was built from.
func Version() string { return version() }

var version = sync.OnceValue(readVersion)

func readVersion() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "unknown"
	}
	if v := info.Main.Version; v != "" && v != "(devel)" {
		return v
	}
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" {
			return "development at " + s.Value[:min(12, len(s.Value))]
		}
	}
	return "development"
}
