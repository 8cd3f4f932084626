// Package wire reads Kafka requests from connections and writes the responses.
//
// It owns the listeners, the connections, the frames, and the table of served versions. It
// also builds the responses that report an error. Every other response comes from a
// Handler.
//
// Clients are not trusted: no length or count is believed before the bytes have arrived,
// and nothing that a client sends makes the process panic or exceed a stated memory limit.
//
// The package does not know topics, offsets, or the state of producers.
package wire

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fencepostmq/fencepost/internal/wire/sasl"
	"go.uber.org/zap"
)

// A Server serves Kafka's protocol on any number of listeners.
type Server struct {
	// Observe, if set, is called after every request with the name of the API, the time
	// from the request to its response, and the sizes of both in bytes. It has to be set before the
	// first connection.
	Observe func(api string, took time.Duration, in, out int)

	// Limits has to be set before the first connection.
	Limits Limits

	// PassUnserved also passes requests of known APIs to the handler that are not in the table of served ones. It has to
	// be set before the first connection.
	PassUnserved bool

	// MayPipeline, if set, reports whether a request need not wait for the responses to the earlier requests of its
	// connection. It has to be set before the first connection.
	MayPipeline func(api int16, node int32, client string) bool

	handler   Handler
	topicName func(id [16]byte) string
	log       *zap.Logger
	lastNamed atomic.Pointer[namedClient] // see learnSoftware

	ctx       context.Context // ends when Shutdown begins
	cancel    context.CancelFunc
	release   atomic.Uint32 // see SetRelease
	nextID    atomic.Int64
	requests  *budget       // memory for large requests
	responses *budget       // memory for large responses
	queues    *budget       // memory for requests that wait for a delayed one
	slots     chan struct{} // holds an entry for each expensive request that is being handled
	work      sync.WaitGroup

	mu         sync.Mutex // guards the fields below
	closed     bool
	listeners  map[net.Listener]AdvertisedAddr
	down       map[int32]bool // brokers by id
	conns      map[*Conn]struct{}
	resetConns [256]resetConn // the newest first, see Conn.WasReset
	unserved   []unserved
	ended      chan struct{} // closed and replaced when a connection ends
}

// NewServer returns a server. topicName returns the name of a topic ID, or "" if there is
// no such topic, so that handlers can use names in all versions. A nil topicName knows no
// IDs.
func NewServer(handler Handler, topicName func(id [16]byte) string, log *zap.Logger) *Server {
	if topicName == nil {
		topicName = func([16]byte) string { return "" }
	}
	ctx, cancel := context.WithCancel(context.Background())
	return &Server{
		Limits: DefaultLimits(), handler: handler, topicName: topicName, log: log, ctx: ctx, cancel: cancel,
		requests: newBudget(MaxRequestMemory, ReasonRequestMemory), responses: newBudget(MaxResponseMemory, ReasonResponseMemory),
		queues:    newBudget(queueMemory, ReasonRequestMemory),
		slots:     make(chan struct{}, MaxExpensiveRequests),
		listeners: map[net.Listener]AdvertisedAddr{}, down: map[int32]bool{}, conns: map[*Conn]struct{}{}, ended: make(chan struct{}),
	}
}

// An AdvertisedAddr is a broker with the address that Metadata responses give to its clients.
// Without a host, it is the address that each client has connected to.
type AdvertisedAddr struct {
	Node int32 // the broker's id
	Host string
	Port int32
	// TLS has the certificate of a listener with TLS, nil for plain text.
	TLS *tls.Config
	// Users has the users of a listener with SASL, nil if clients need not authenticate.
	Users *sasl.Users
	// Ports has the order of the ports, nil if they are as far apart as the ids of the brokers.
	Ports interface{ PortIndex(node int32) int32 }
}

// AddressOf returns the address of another broker.
func (a AdvertisedAddr) AddressOf(node int32) AdvertisedAddr {
	if a.Ports == nil {
		a.Port += node - a.Node
	} else {
		a.Port += a.Ports.PortIndex(node) - a.Ports.PortIndex(a.Node)
	}
	a.Node = node
	return a
}

// ErrClosed is returned by Serve and ServeConn when the server is closed.
var ErrClosed = errors.New("the server is closed")

// ErrTooManyConnections is returned by ServeConn if Limits.MaxConnections are open.
var ErrTooManyConnections = errors.New("too many connections are open")

// Serve accepts connections until the listener fails. After Shutdown, or when the broker goes down,
// it returns ErrClosed.
func (s *Server) Serve(l net.Listener, at AdvertisedAddr) error {
	if !s.track(l, at) {
		l.Close()
		return ErrClosed
	}
	failures := 0
	for {
		conn, err := l.Accept()
		current, open := s.serves(l)
		if open {
			at = current
		}
		switch {
		case err != nil && !open:
			return ErrClosed
		case errors.Is(err, net.ErrClosed):
			return err
		case err != nil:
			// There are no file descriptors left, or the client has gone.
			s.log.Warn("accepting a connection failed", zap.Error(err))
			s.pause(min(minAcceptPause<<min(failures, 10), maxAcceptPause))
			failures++
			continue
		}
		failures = 0
		s.ServeConn(conn, at) // after Shutdown, the next Accept fails
	}
}

// After a failure to accept, Serve pauses. Each further failure doubles the pause.
const (
	minAcceptPause = 10 * time.Millisecond
	maxAcceptPause = time.Second
)

func (s *Server) pause(d time.Duration) {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
	case <-s.ctx.Done():
	}
}

// track registers a listener. It returns false if the server or the broker is down.
func (s *Server) track(l net.Listener, at AdvertisedAddr) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed || s.down[at.Node] {
		return false
	}
	if _, ok := s.listeners[l]; !ok { // else Advertise was called first
		s.listeners[l] = at
	}
	return true
}

// serves returns the address of a listener, and reports whether it is not closed.
func (s *Server) serves(l net.Listener) (at AdvertisedAddr, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	at, ok = s.listeners[l]
	return at, ok && !s.closed
}

// Advertise replaces the address of Serve for a listener that is open. Only later connections get it.
func (s *Server) Advertise(l net.Listener, at AdvertisedAddr) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.listeners[l] = at
}

// ServeConn serves a connection in its own goroutine and closes it in the end. It may be a
// net.Pipe.
func (s *Server) ServeConn(conn net.Conn, at AdvertisedAddr) error {
	if at.Host == "" {
		at.Host, at.Port = hostAndPort(conn.LocalAddr())
	}
	c := newConn(s, conn, at)
	if err := s.start(c); err != nil {
		c.memory.closeConn()
		return err
	}
	return nil
}

// start serves a connection in its own goroutine, unless the server does not accept further ones.
func (s *Server) start(c *Conn) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.closed:
		return ErrClosed
	case s.down[c.Node]:
		return ErrBrokerDown
	}
	if limit := s.Limits.MaxConnections; len(s.conns) >= limit {
		s.log.Warn("connection closed", zap.Int64("connection", c.ID), zap.String("client", c.Remote),
			zap.Stringer("reason", ReasonTooManyConnections), zap.String("detail", fmt.Sprintf("the limit of %d open connections is reached", limit)))
		return ErrTooManyConnections
	}
	s.conns[c] = struct{}{}
	s.work.Go(func() {
		c.serve()
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.conns, c)
		close(s.ended)
		s.ended = make(chan struct{})
	})
	return nil
}

// A resetConn is a connection that was reset, and the fault rules that did it.
type resetConn struct {
	id int64
	by []Firing
}

func (s *Server) recordResetLocked(id int64, by []Firing) {
	copy(s.resetConns[1:], s.resetConns[:])
	s.resetConns[0] = resetConn{id, by}
}

// Drain waits until no connection is open, so that everything that clients have sent has
// been handled, or until ctx ends.
func (s *Server) Drain(ctx context.Context) error {
	for {
		s.mu.Lock()
		open, ended := len(s.conns), s.ended
		s.mu.Unlock()
		if open == 0 {
			return nil
		}
		select {
		case <-ended:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Connections returns how many connections are open, and how many there were in all.
func (s *Server) Connections() (open, total int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return int64(len(s.conns)), s.nextID.Load()
}

// OpenConnections returns the ids of the connections that are open.
func (s *Server) OpenConnections() map[int64]bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	ids := make(map[int64]bool, len(s.conns))
	for c := range s.conns {
		ids[c.ID] = true
	}
	return ids
}

// hostAndPort returns the parts of a local address. That of a pipe has no port, and its clients
// need none, because they have their own dialer.
func hostAndPort(a net.Addr) (string, int32) {
	host, port, err := net.SplitHostPort(a.String())
	if err != nil {
		return a.String(), 9092
	}
	n, _ := strconv.ParseInt(port, 10, 32)
	return host, int32(n)
}

// Shutdown closes the listeners, lets the handlers of current requests finish, writes their
// responses, and closes all connections. When ctx ends, it closes the connections without
// waiting, and soon returns even if a handler still runs. It may be called more than once.
func (s *Server) Shutdown(ctx context.Context) {
	s.RejectConnections()
	done := make(chan struct{})
	go func() { s.work.Wait(); close(done) }()
	select {
	case <-done:
		return
	case <-ctx.Done():
	}
	s.mu.Lock()
	for c := range s.conns {
		c.socket.Close()
	}
	s.mu.Unlock()

	timer := time.NewTimer(shutdownGrace)
	defer timer.Stop()
	select {
	case <-done:
	case <-timer.C:
		open, _ := s.Connections()
		s.log.Error("shutdown timed out with requests still running", zap.Int64("connections", open))
	}
}

// RejectConnections is the first step of Shutdown, and does not wait. No broker can start again after it.
func (s *Server) RejectConnections() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	s.cancel()
	for l := range s.listeners {
		l.Close()
	}
	for c := range s.conns {
		c.conn.SetReadDeadline(time.Now()) // ends a blocked read
	}
}
