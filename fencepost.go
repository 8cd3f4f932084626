// Package fencepost runs a Kafka broker for tests. The broker drops responses, closes
// connections and returns errors on request, and reports whether every record was
// written exactly once.
//
//	b := fencepost.RunT(t, fencepost.Topic("orders", 3),
//		fencepost.Fault("disconnect after produce attempt=1 times=all"))
//	... produce to b.Addr() with any client ...
//	b.CheckExactlyOnce(t, "orders")
package fencepost

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/fencepostmq/fencepost/internal/admin"
	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/fetchsession"
	"github.com/fencepostmq/fencepost/internal/gateway"
	"github.com/fencepostmq/fencepost/internal/journal"
	"github.com/fencepostmq/fencepost/internal/trace"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/fencepostmq/fencepost/internal/wire"
	"go.uber.org/zap"
)

// A Broker is a running broker, or a cluster of them with the option Brokers. Its methods are safe for
// concurrent use.
type Broker struct {
	sweepAccess

	config       *config // of the start
	seed         uint64
	log          *zap.Logger
	tls          *brokerTLS // nil without the option TLS
	restoreUsers func()     // restores the credentials of the start
	broker       backend
	gateway      *gateway.Gateway // nil unless the cluster is a real one; then also broker
	faults       *fault.Injector
	positions    *admin.Positions
	trace        *trace.Trace
	journal      *journal.Journal
	server       *wire.Server
	web          *web.Server
	httpListener net.Listener
	verdictWait  time.Duration // see VerdictWait
	tests        testSeries
	closing      sync.Once

	ports atomic.Pointer[[][]*port] // of all brokers, for each Listen option; replaced when a broker joins a real cluster

	lifecycle sync.Mutex // held while a broker stops or starts; guards the listeners of ports and the fields below
	outages   map[int32]*outage
	closed    bool
}

// Event is one attempt to write a batch, or a request that a fault rule applied to. It has the
// result, the response, and the rules that fired.
type Event = journal.Event

// Verdict reports for each topic whether its records were written exactly once. String
// formats it as text.
type Verdict = verdict.Report

// Query selects what Broker.Verdict reports. The zero value asks for all topics, without
// waiting.
type Query = verdict.Query

// States of a Verdict and of each topic in it.
const (
	ExactlyOnce    = verdict.ExactlyOnce
	AtLeastOnce    = verdict.AtLeastOnce // only with Expect("at-least-once"): there are duplicates, and nothing is lost
	Pending        = verdict.Pending     // a client may still send a record again
	NotExactlyOnce = verdict.NotExactlyOnce
)

// FaultStatus is a fault rule with its counters.
type FaultStatus = fault.Status

// Run starts a broker. Unless there is a Listen option, it listens on a free port of
// 127.0.0.1; see Broker.Addr. Close stops it.
func Run(options ...Option) (*Broker, error) {
	c, err := newConfig(options)
	if err != nil {
		return nil, err
	}
	b := &Broker{config: c, seed: c.seed, log: c.log, verdictWait: c.verdictWait, outages: map[int32]*outage{}}
	b.ports.Store(&[][]*port{})
	if err := b.openBackend(); err != nil {
		return nil, err
	}
	b.faults = fault.New(c.seed, b.broker)
	b.faults.Cluster, b.faults.Kill = faultCluster{b}, c.kill
	if b.trace = trace.New(b.faults); c.traced {
		b.trace.Enable()
	}
	b.positions = admin.NewPositions(b.trace, b.broker.TopicName)
	var handler wire.Handler = fetchsession.New(b.positions, b.broker.TopicName)
	if c.sasl {
		handler = wire.RequireSASL(handler)
	}
	handler = wire.DropAfterCrash(handler)
	b.journal = journal.New(handler, journal.Options{Seed: c.seed, Criteria: c.criteria, Ordered: c.ordered, Shared: b.gateway != nil, SeesMarkers: b.gateway == nil, RetryTimeout: c.settle, Finish: b.Finish})
	if memory, ok := b.broker.(*broker.Broker); ok {
		memory.OnMarker(b.journal.Marker)
		memory.Observe(b.journal)
	}
	for topic, records := range c.expected {
		b.journal.Expect(topic, records)
	}
	b.server = wire.NewServer(b.journal, b.broker.TopicName, c.log)
	b.server.Limits = c.limits
	if b.gateway != nil {
		b.server.PassUnserved, b.server.MayPipeline = true, b.faults.MayPipeline
	}
	b.restoreUsers, b.sweepAccess = c.users.Snapshot(), b.newSweepAccess()
	if err := b.start(c); err != nil {
		b.Close()
		return nil, err
	}
	return b, nil
}

// start creates the topics and fault rules of the options, and then opens the ports.
func (b *Broker) start(c *config) error {
	for _, t := range c.topics {
		if err := b.broker.CreateTopic(t.Name, t.Partitions, t.Configs); err != nil && !errors.Is(err, gateway.ErrTopicExists) {
			return fmt.Errorf("topic %q: %w", t.Name, err)
		}
		b.journal.Declare(t.Name)
	}
	if err := b.addRules(c.rules); err != nil {
		return err
	}
	return b.listen(c)
}

func (b *Broker) addRules(rules []fault.Rule) error {
	for _, r := range rules {
		if _, err := b.faults.Add(r); err != nil {
			return err
		}
	}
	return nil
}

// listen opens all listeners before it serves the first one, because the page shows all
// addresses.
func (b *Broker) listen(c *config) error {
	if c.tls {
		var err error
		if b.tls, err = newTLS(c.tlsFiles); err != nil {
			return err
		}
	}
	var all [][]*port
	for _, at := range c.listen {
		if at.uses(protocolSSL) {
			at.advertised.TLS = b.tls.server
		}
		if at.uses(protocolSASL) {
			at.advertised.Users = c.users
		}
		if b.gateway != nil {
			at.advertised.Ports = b.gateway
		}
		ports, err := listenPorts(at, b.broker.Nodes())
		if err != nil {
			return err
		}
		all = append(all, ports)
		b.ports.Store(&all)
	}
	if err := b.issueCertificate(); err != nil {
		return err
	}
	if c.http != "" {
		l, err := net.Listen("tcp", c.http)
		if err != nil {
			return &ListenError{Address: c.http, HTTP: true, Err: err}
		}
		b.serveHTTP(l, c.log)
	}
	for _, p := range b.allPorts() {
		p.serve(b.server, c.log)
	}
	return nil
}

func (b *Broker) serveHTTP(l net.Listener, log *zap.Logger) {
	b.httpListener = l
	b.web = web.New(web.Options{
		Journal: b.journal, Faults: b.faults, Seed: b.seed, Version: Version(), KafkaAddrs: b.Addrs(), Command: b.commandLine,
		OnReset: b.Reset, OnScenario: b.startScenario, Cluster: b, Finish: b.Finish, Connections: b.Connections, Rebalance: b.Rebalance,
		HasPassword: b.passwordCheck(), SetUser: b.SetUser, RemoveUser: b.RemoveUser,
		Advertise: b.Advertise, Topics: b.topics, Producers: b.broker.Producers, Groups: b.Groups, Clients: b, Logs: b, Write: b.write, Log: log,
	})
	b.server.Observe = b.web.Observe
	go func() {
		if err := b.web.Serve(l); err != nil && !errors.Is(err, http.ErrServerClosed) {
			log.Error("HTTP listener failed", zap.Stringer("address", l.Addr()), zap.Error(err))
		}
	}()
}

// A ListenError is returned by Run if it cannot listen on an address.
type ListenError struct {
	Address string
	HTTP    bool // the address is that of the HTTP option
	Err     error
}

func (e *ListenError) Error() string {
	if wire.IsErrno(e.Err, syscall.EADDRINUSE) {
		return fmt.Sprintf("%s is in use by another program", e.Address)
	}
	var op *net.OpError
	if errors.As(e.Err, &op) {
		return fmt.Sprintf("cannot listen on %s: %v", e.Address, op.Err)
	}
	return fmt.Sprintf("cannot listen on %s: %v", e.Address, e.Err)
}

func (e *ListenError) Unwrap() error { return e.Err }

// inMemory is the address of broker 1 if there are no listeners.
var inMemory = wire.AdvertisedAddr{Node: cluster.FirstNode, Host: "fencepost", Port: 9092}

// Addr returns the bootstrap address for clients, HOST:PORT. If there are several brokers, it is that
// of broker 1; see Bootstrap.
func (b *Broker) Addr() string { return b.bootstrap()[0] }

// Bootstrap returns the addresses of all brokers, HOST:PORT,HOST:PORT. Most clients call this setting
// bootstrap.servers.
func (b *Broker) Bootstrap() string { return strings.Join(b.bootstrap(), ",") }

func (b *Broker) bootstrap() (all []string) {
	if ports := *b.ports.Load(); len(ports) > 0 {
		for _, p := range ports[0] {
			all = append(all, reachableAddr(p.Addr))
		}
		return all
	}
	for _, id := range b.broker.Nodes() {
		all = append(all, inMemoryAddr(id))
	}
	return all
}

// inMemoryAddr returns the address of a broker if there are no listeners.
func inMemoryAddr(id int32) string {
	at := inMemory.AddressOf(id)
	return net.JoinHostPort(at.Host, strconv.Itoa(int(at.Port)))
}

// reachableAddr replaces an unspecified address such as 0.0.0.0 or [::] with 127.0.0.1,
// because clients cannot connect to it.
func reachableAddr(a net.Addr) string {
	tcp, ok := a.(*net.TCPAddr)
	if !ok || !tcp.IP.IsUnspecified() {
		return a.String()
	}
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(tcp.Port))
}

// Addrs returns the addresses of all Kafka listeners, in the order of the Listen options. With several brokers,
// each option has an address for each broker.
func (b *Broker) Addrs() []string {
	var all []string
	for _, p := range b.allPorts() {
		all = append(all, p.String())
	}
	return all
}

// HTTPAddr returns the address of the page and the HTTP API, or "" without the HTTP option.
func (b *Broker) HTTPAddr() string {
	if b.httpListener == nil {
		return ""
	}
	return reachableAddr(b.httpListener.Addr())
}

// Seed returns the seed of all random choices. Use it to repeat a run.
func (b *Broker) Seed() uint64 { return b.seed }

// Connections returns the number of open client connections, and of all that were opened.
func (b *Broker) Connections() (open, opened int64) { return b.server.Connections() }

// Dial connects to the broker in memory, and can be passed to kgo.Dialer. The address selects one of several
// brokers, see Bootstrap. An unknown address means broker 1.
func (b *Broker) Dial(_ context.Context, _, address string) (net.Conn, error) {
	at := inMemory
	if i := slices.Index(b.bootstrap(), address); i >= 0 {
		at = inMemory.AddressOf(b.broker.Nodes()[i])
	}
	if b.config.sasl {
		at.Users = b.config.users
	}
	return dial(b.server, at)
}

func dial(s *wire.Server, at wire.AdvertisedAddr) (net.Conn, error) {
	client, server := net.Pipe()
	if err := s.ServeConn(server, at); err != nil {
		client.Close()
		return nil, err
	}
	return client, nil
}

// CreateTopic creates a topic.
func (b *Broker) CreateTopic(name string, partitions int) error {
	return b.broker.CreateTopic(name, int32(partitions), nil)
}

// Fault adds a fault rule, see the option Fault.
func (b *Broker) Fault(rule string) error {
	r, err := fault.Parse(rule)
	if err != nil {
		return err
	}
	_, err = b.faults.Add(r)
	return err
}

// RemoveFault removes a fault rule, given by its name or its text.
func (b *Broker) RemoveFault(rule string) error { return b.faults.Remove(rule) }

// ClearFaults removes all fault rules.
func (b *Broker) ClearFaults() { b.faults.Clear() }

// Faults returns all fault rules with their counters.
func (b *Broker) Faults() []FaultStatus { return b.faults.Status() }

// Fired returns how often a fault rule has fired. The rule is given by its name or its text; ""
// counts all rules. Fired returns an error if there is no such rule.
func (b *Broker) Fired(rule string) (int, error) { return b.faults.Fired(rule) }

// WaitFired waits until a fault rule has fired n times since it was added or reset, see Fired. It returns an
// error if there is no such rule, if the rule cannot fire n times, or if ctx ends first. The error says why.
func (b *Broker) WaitFired(ctx context.Context, rule string, n int) error {
	return b.faults.WaitFired(ctx, rule, n)
}

// Release lets the requests and responses continue that wait because of a fault rule with the action
// hold. The rule is given by its name or its text. Release returns an error if nothing waits.
func (b *Broker) Release(rule string) error { return b.faults.Release(rule) }

// Unfired returns the fault rules that never fired.
func (b *Broker) Unfired() []FaultStatus { return b.faults.Unfired() }

// Events returns the most recent events, and older events that were not routine, such as retries and errors.
func (b *Broker) Events() []Event { return b.journal.Events() }

// Verdict reports whether every record was written exactly once. It takes at most one query, and
// otherwise returns an error only if the query is invalid or ctx ends. After Close no record is pending.
func (b *Broker) Verdict(ctx context.Context, query ...Query) (Verdict, error) {
	if len(query) > 1 {
		return Verdict{}, fmt.Errorf("%d queries for one verdict: want at most 1", len(query))
	}
	var q Query
	if len(query) == 1 {
		q = query[0]
	}
	return b.journal.Verdict(ctx, q)
}

// Expect sets the number of records that a topic should have, see the option ExpectRecords.
func (b *Broker) Expect(topic string, records uint64) { b.journal.Expect(topic, records) }

// finishTimeout is how long Finish waits for clients to close their connections.
const finishTimeout = 2 * time.Second

// Finish waits until all requests of a program that has ended are handled. Requests that a
// fault rule delays are handled at once. If connections stay open, Finish returns after two
// seconds. It may take longer in front of a real cluster that did not respond to a batch.
func (b *Broker) Finish(ctx context.Context) {
	resume := b.faults.SuspendDelays()
	defer resume()
	if b.gateway != nil {
		defer b.journal.ReadLog(ctx) // after Close the cluster cannot be read
	}
	defer b.journal.AwaitResults(ctx)
	ctx, cancel := context.WithTimeout(ctx, finishTimeout)
	defer cancel()
	for _, p := range b.servedPorts() {
		waitForAccept(ctx, p)
	}
	if b.gateway != nil {
		b.gateway.PollClients()
	}
	if err := b.server.Drain(ctx); err != nil && b.gateway != nil { // another process may keep a connection open, or a broker hangs
		b.gateway.EndRequests()
	}
}

// waitForAccept waits until a port has accepted all connections that clients have opened. It opens
// another one and waits until the broker closes it, because listeners accept in order.
func waitForAccept(ctx context.Context, p *port) {
	var d net.Dialer
	c, err := d.DialContext(ctx, "tcp", reachableAddr(p.Addr))
	if err != nil {
		return
	}
	defer c.Close()
	defer context.AfterFunc(ctx, func() { c.Close() })()
	c.(*net.TCPConn).CloseWrite() //nolint:errcheck // then reading fails, too
	io.Copy(io.Discard, c)        //nolint:errcheck // the broker sends nothing
}

// Reset deletes all events and sets the counters of the fault rules to 0. Topics, records
// and rules stay.
func (b *Broker) Reset() {
	b.faults.Reset()
	b.trace.Reset()
	b.journal.Reset()
}

// shutdownTimeout is how long Close waits for running requests and for clients that read
// their responses.
const shutdownTimeout = 800 * time.Millisecond

// Close stops the broker within a second. Requests that are running get a response. Close may
// be called more than once.
func (b *Broker) Close() error {
	b.closing.Do(func() {
		ctx, cancel := context.WithTimeout(context.Background(), shutdownTimeout)
		defer cancel()
		if b.gateway != nil {
			b.gateway.StopWaiting()
		}
		b.server.Shutdown(ctx)
		b.closePorts()
		b.tls.close()
		b.stopCompacting()
		if b.gateway != nil {
			b.journal.ReadLog(ctx)
			b.gateway.Close()
			b.journal.AwaitResults(ctx)
		}
		b.journal.Close() // ends calls of Verdict that wait
		if b.web != nil {
			b.web.Shutdown(ctx) //nolint:errcheck // it closes the remaining connections
		}
	})
	return nil
}

// Version returns the module version of the binary, or the revision that it was built from.
func Version() string {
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
