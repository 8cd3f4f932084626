// Package web serves the page, the HTTP API and the metrics of a broker.
//
// It shows what the journal and the fault rules know, and has no state of its own except the
// request metrics. Clients can add and remove fault rules and reset the events. Anyone who reaches
// the address can use it, unless it is no loopback address and Kafka clients have to authenticate.
// Requests from pages of other sites are rejected.
package web

import (
	"context"
	"log"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/schema"
	"github.com/fencepostmq/fencepost/internal/suite"
	"github.com/fencepostmq/fencepost/internal/verdict/journal"
	"go.uber.org/zap"
	"golang.org/x/net/netutil"
)

const (
	headerTimeout  = 5 * time.Second  // to send the header of a request
	readTimeout    = 15 * time.Second // to send the whole request
	writeTimeout   = 2 * time.Minute  // for the response, from the end of the header on; event streams have streamTimeout
	idleTimeout    = 15 * time.Second // between two requests
	maxHeaderBytes = 32 << 10

	// maxConnections is the maximum of open connections. Further ones wait.
	maxConnections = 256

	// maxStreams is the maximum of event streams.
	maxStreams = 64
)

// Media types of requests and responses.
const (
	typeJSON   = "application/json"
	typeText   = "text/plain"
	typeStream = "text/event-stream"
)

// A Cluster controls brokers.
type Cluster interface {
	Cluster() cluster.Status
	StopBroker(id int) error
	StartBroker(id int) error
	CrashBroker(id int, c cluster.Crash) error
	MoveLeader(topic string, partition, to int) error // to may be cluster.NextReplica
}

// Options configure a Server. Those without "may be nil" are required.
type Options struct {
	Journal     *journal.Journal
	Faults      *fault.Injector
	Cluster     Cluster
	Clients     Clients
	Logs        Logs
	TopicAdmin  TopicAdmin
	Seed        uint64
	Version     string
	KafkaAddrs  []string                                          // HOST:PORT
	Command     func() []string                                   // returns the words of the command that repeats the run
	OnReset     func()                                            // resets events and counters
	OnScenario  func(context.Context, ScenarioStep, []byte) error // serves POST /scenario, with its parameters and its body
	Finish      func(context.Context)                             // waits for the last requests of clients that have ended; may be nil
	Connections func() (open, opened int64)                       // of Kafka clients; may be nil
	Rebalance   func(group string) error                          // fails if the consumer group has no members
	Advertise   func(address string) error                        // changes the address that Kafka clients get
	Advertises  func(host string) bool                            // reports whether Kafka clients get this host
	HasPassword func(user, password string) bool                  // nil if clients need not authenticate
	IsSuperuser func(user string) bool                            // nil if ACLs are off
	SetUser     func(name, password string)                       // changes the password of a Kafka user
	RemoveUser  func(name string) error
	Topics      func() []Topic
	HasTopic    func(name string) bool // reports whether Topics has it
	DeleteGroup func(ctx context.Context, group string) error
	Groups      func(context.Context) ([]Group, error)
	Producers   func(topic string, partition int32) ([]producer.Memory, bool) // false if there is no such partition
	Write       func(ctx context.Context, topic string, records []readback.Record) ([]readback.Record, error)
	ReadTest    func(scenario []byte) (suite.Test, error) // reads the body of POST /tests
	Suite       *suite.Member
	Schemas     *schema.Registry // may be nil
	RegistryURL string           // may be ""
	Log         *zap.Logger      // may be nil
}

// A Server is the HTTP server of one broker. Its methods are safe for concurrent use.
type Server struct {
	o       Options
	metrics *metrics
	handler http.Handler
	http    *http.Server
	streams chan struct{} // has an element for each open event stream

	ctx    context.Context // ends when Shutdown begins
	cancel context.CancelFunc
}

// New returns a server. Call Serve to serve requests.
func New(o Options) *Server {
	if o.Log == nil {
		o.Log = zap.NewNop()
	}
	s := &Server{
		o:       o,
		streams: make(chan struct{}, maxStreams),
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.metrics = newMetrics(&s.o)
	router := sync.OnceValue(func() http.Handler { return newRouter(s.routes()) }) // Kafka clients need not wait for it
	s.handler = s.secure(s.authenticate(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { router().ServeHTTP(w, r) }), needsSuperuser))
	s.http = newHTTPServer(s.handler, o.Log)
	return s
}

// NewFor returns a server for another handler, with the limits and the access rules of the API. With ACLs, isPrivileged says which requests need a superuser.
// Of the options, it uses Advertises, HasPassword, IsSuperuser and Log.
func NewFor(h http.Handler, isPrivileged func(*http.Request) bool, o Options) *Server {
	s := &Server{o: o, cancel: func() {}}
	s.http = newHTTPServer(s.secure(s.authenticate(h, isPrivileged)), o.Log)
	return s
}

func newHTTPServer(h http.Handler, log *zap.Logger) *http.Server {
	return &http.Server{
		Handler:           h,
		ReadHeaderTimeout: headerTimeout,
		ReadTimeout:       readTimeout,
		WriteTimeout:      writeTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    maxHeaderBytes,
		BaseContext:       withListener,
		ErrorLog:          stdLog(log),
	}
}

// stdLog returns a logger for net/http. It logs at debug level, because the messages are about clients
// that closed the connection or did not send HTTP.
func stdLog(z *zap.Logger) *log.Logger {
	l, err := zap.NewStdLogAt(z, zap.DebugLevel)
	if err != nil {
		panic(err) // the level is invalid
	}
	return l
}

// Serve serves a listener until the listener fails or Shutdown is called. After Shutdown it returns
// http.ErrServerClosed.
func (s *Server) Serve(l net.Listener) error {
	return s.http.Serve(netutil.LimitListener(l, maxConnections))
}

// Shutdown closes the listeners and the event streams, and waits for other requests. When ctx ends, it
// closes all connections and returns the error of ctx.
func (s *Server) Shutdown(ctx context.Context) error {
	s.cancel()
	err := s.http.Shutdown(ctx)
	if err != nil {
		s.http.Close()
	}
	return err
}

// Health is the response of GET /healthz.
type Health struct {
	Status   string   `json:"status"` // ok
	Version  string   `json:"version"`
	Kafka    []string `json:"kafka"` // HOST:PORT
	Seed     uint64   `json:"seed"`
	Registry string   `json:"registry,omitempty"` // a URL
	Decodes  bool     `json:"decodes,omitempty"`  // there is a registry or a schema
}

func (s *Server) healthz(w http.ResponseWriter, _ *http.Request) error {
	return writeJSON(w, http.StatusOK, Health{
		Status: "ok", Version: s.o.Version, Kafka: append([]string{}, s.o.KafkaAddrs...), Seed: s.o.Seed,
		Registry: s.o.RegistryURL, Decodes: s.o.Schemas != nil,
	})
}

// advertise changes the address that Kafka clients get.
func (s *Server) advertise(w http.ResponseWriter, r *http.Request) error {
	if err := s.o.Advertise(r.URL.Query().Get("address")); err != nil {
		return badRequest(err.Error(), "", "")
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

func (s *Server) reset(w http.ResponseWriter, _ *http.Request) error {
	s.o.OnReset()
	s.o.Log.Info("events and counters reset")
	w.WriteHeader(http.StatusNoContent)
	return nil
}
