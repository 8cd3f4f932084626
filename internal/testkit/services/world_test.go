package services

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fencepostmq/fencepost/internal/server"
	"github.com/fencepostmq/fencepost/internal/server/backend"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// The names that the service and the sweep's flags agree on. A style translates those of the topics.
const (
	ordersTopic    = "orders"
	customersTopic = "customers"
	invoicesTopic  = "invoices"
	deadTopic      = "orders.DLT"
	retryTopic     = "orders.retry"
	metricsTopic   = "metrics"
	mainGroup      = "billing"
	storeVariable  = "STORE"
)

// A world is the broker, the machine and the store of one run.
type world struct {
	*kafkatest.Broker
	style
	design *design
	name   string
	serial uint64 // of the run in its sweep
	store  *store

	hasFault bool

	customersRead atomic.Int64 // by any process
	done          sync.Map     // the numbers of the orders that a process has finished
	written       sync.Map     // the ids of the orders whose write has succeeded

	prelude func(*proc)      // what each process does first; may be nil
	peers   []netip.AddrPort // the other servers that each process seems to be connected to

	lateJoin     time.Duration // for which a consumer goes on with its work after it has learned of a rebalance
	stopsCommits bool          // in the generation after the first rebalance
	retention    *int64        // of its commits, in milliseconds

	threads sync.WaitGroup
	turns   *turns
	closing sync.Once
	onClose func()  // may be nil
	ledger  *ledger // is set by Close

	mu        sync.Mutex
	services  []*service // in the order of their starts
	listeners []*listener
}

// firstBrokerPort is where the first instance connects. The second has the next port.
const firstBrokerPort = 9092

func newWorld(d *design, l stage.Launch) (*world, error) {
	options := []kafkatest.Option{
		kafkatest.InMemory(), kafkatest.Seed(42), stage.Traced, kafkatest.OnKill(l.Kill),
	}
	input, output := d.Partitions, 1
	if d.IsUnnumbered {
		options, input, output = append(options, l.ChoosePartitions), -1, -1
		inRun := *d
		inRun.Partitions = max(1, int(l.Partitions))
		d = &inRun
	}
	options = append(options, kafkatest.Topic(d.topic(deadTopic), output))
	for _, topic := range d.inputs() {
		options = append(options, kafkatest.Topic(d.topic(topic), input))
	}
	if d.Sink == toTopic || d.hasOutbox() {
		for _, topic := range d.ownNames(invoicesTopic) {
			options = append(options, kafkatest.Topic(d.topic(topic), output))
		}
	}
	if d.OnFailure == retriesByTopic {
		options = append(options, kafkatest.Topic(d.topic(retryTopic), input))
	}
	if d.Metrics != "" {
		options = append(options, kafkatest.Topic(d.topic(metricsTopic), output))
	}
	if d.AtLeastOnce {
		options = append(options, kafkatest.Expect("at-least-once"))
	}
	if l.Cell.Rule != "" {
		options = append(options, kafkatest.Fault(l.Cell.Rule))
	}
	b, err := kafkatest.Run(options...)
	if err != nil {
		return nil, err
	}
	server.Of(b).Listeners = func() (all [][]string) {
		for i := range l.Listen {
			all = append(all, []string{fmt.Sprint("fencepost:", firstBrokerPort+i)})
		}
		return all
	}
	w := &world{Broker: b, style: d.style, design: d, name: l.Run, store: &store{design: d}, turns: newTurns(d.Ties), hasFault: l.Cell.Fault != ""}
	own := server.Of(b).Client
	own.Backend = sweepBackend{own.Backend, w.turns}
	return w, nil
}

// Start starts the service.
func (w *world) Start(c process.Command) (stage.Process, error) {
	p := &proc{world: w, env: map[string]string{}, out: c.Stdout, turn: make(chan struct{}, 1), exited: make(chan struct{}), conns: map[net.Conn]bool{}}
	for _, entry := range c.Env {
		name, value, _ := strings.Cut(entry, "=")
		p.env[name] = value
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	s := newService(p, len(w.services))
	for _, topic := range w.design.inputs()[1:] {
		other := newService(p, s.start)
		other.input, s.others = topic, append(s.others, other)
	}
	p.onTerm = s.terminate
	w.services = append(w.services, s)
	p.logf("started")
	p.start(s.main)
	return p, nil
}

// Run is the command of --effects. It fails while a paused process has the file locked, as with SQLite.
func (w *world) Run(_ context.Context, c process.Command) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, s := range w.services {
		if s.isPaused() && s.locksFile.Load() > 0 {
			fmt.Fprintln(c.Stderr, "the file is locked")
			return 1, nil
		}
	}
	for _, o := range w.store.written() {
		fmt.Fprintf(c.Stdout, "%s|%d\n", o.ID, o.Cents)
	}
	return 0, nil
}

// isLeader reports whether a service is the oldest that runs. A paused one loses that role, as when its lease ends.
func (w *world) isLeader(s *service) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, other := range w.services {
		select {
		case <-other.exited:
		default:
			if !other.isPaused() {
				return other == s
			}
		}
	}
	return false
}

func (w *world) EndTagged(context.Context, string) {}

func (w *world) Stub(string) http.Handler {
	if w.design.Sink == toAPI {
		return w.store
	}
	return database{w.store}
}

// Close ends the run, and draws up its ledger.
func (w *world) Close() error { return w.closeWith(w.audit) }

func (w *world) closeWith(audit func() *ledger) error {
	w.closing.Do(func() {
		w.threads.Wait()
		w.ledger = audit()
		if w.onClose != nil {
			w.onClose()
		}
	})
	return w.Broker.Close()
}

// A listener is a port of a proxy.
type listener struct {
	port    int
	conns   chan net.Conn
	closed  chan struct{}
	closing sync.Once
}

const firstProxyPort = 20000

func (w *world) Listen() (net.Listener, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	l := &listener{port: firstProxyPort + len(w.listeners), conns: make(chan net.Conn), closed: make(chan struct{})}
	w.listeners = append(w.listeners, l)
	return l, nil
}

func (l *listener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: l.port} }

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	l.closing.Do(func() { close(l.closed) })
	return nil
}

// dial connects to the port at the end of an address or a URL.
func (w *world) dial(address string) (net.Conn, error) {
	var port int
	if _, err := fmt.Sscan(address[strings.LastIndexByte(address, ':')+1:], &port); err != nil {
		return nil, err
	}
	if port < firstProxyPort {
		at := backend.Piped
		at.Port = int32(port)
		return backend.Pipe(server.Of(w.Broker).Wire, at)
	}
	w.mu.Lock()
	l := w.listeners[port-firstProxyPort]
	w.mu.Unlock()
	near, far := net.Pipe()
	select {
	case l.conns <- far:
		return near, nil
	case <-l.closed:
		return nil, errors.New("connection refused")
	}
}
