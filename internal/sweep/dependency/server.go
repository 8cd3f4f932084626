// Package dependency puts a proxy between a service and a server that it calls: a database, an HTTP API or any other. The
// proxy sees each call, and can cut or hold one. It listens on loopback only. The package knows nothing of Kafka or cells.
//
// A proxy has no login of its own. If the server admits the sweep without a password, as with peer authentication, every client
// of the proxy reaches the copy with the sweep's role. So Run.Listen may restrict who can connect.
package dependency

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
	"github.com/fencepostmq/fencepost/internal/text"
)

// retryInterval is the time between two attempts to reach a server that is down.
const retryInterval = 50 * time.Millisecond

// startTimeout is how long a server may be down before it is an error. Tests shorten it.
var startTimeout = 10 * time.Second

// Options are the settings that all dependencies of a sweep share.
type Options struct {
	Dir      string       // in which the file of a stub is looked for
	Calls    []string     // patterns of the HTTP calls that are effects
	CallsKey string       // the header that makes a repeated call count once, besides Idempotency-Key
	Response *Response    // that the action Respond sends; may be nil without that action
	Notice   func(string) // gets what the user should know, such as the parts of a database that its copies lack

	MayConnect         []string // HOST:PORT of the servers on other machines that may get the calls of all runs
	AllowForeignWrites bool     // to the data that has no clone, such as roles and foreign tables
	Copies             []string // the names of the dependencies that are copied in spite of a placeholder
	Databases          []string // the names of the databases in the URLs of all dependencies

	Application string // a name for the service's sessions that no other sweep has
}

// An upstream is the server behind the proxies, for one kind.
type upstream interface {
	// start prepares the server for a run, and returns what serves the run's connections.
	start(context.Context, *Proxy) (handler, error)
	// host returns the server's host and port, or "" if it is in this process.
	host() (host, port string)
	close() error
}

// A handler serves the connections of one Proxy.
type handler interface {
	// serve returns when the listener is closed.
	serve(l net.Listener, instance int)
	// vars returns the placeholders for a port of the proxy, or for the server itself if the port is "".
	vars(port string) map[string]string
	close()
}

// A Server is a dependency for as long as a sweep lasts.
type Server struct {
	spec      Spec
	options   Options
	upstream  upstream // nil if each run has its own
	addresses []netip.AddrPort
	guard     *guard    // of the user's database; nil for others
	notes     noteList  // about connections past the proxy
	warnings  *noteList // the others, which only Options.Notice gets
	touched   *database.Touched
	outside   *outside
	tidy      *sync.Once // drops the copies of killed sweeps
	isPlain   bool       // a database has no copies, see isUsersOwn
	isOfRun   bool

	mu       sync.Mutex
	closeErr error // of the servers of runs
}

// Open waits until the server is up, and copies its database. For a URL with placeholders, Start does that.
func Open(ctx context.Context, spec Spec, options Options) (*Server, error) {
	if err := CheckCalls(options.Calls); err != nil {
		return nil, err
	}
	s := &Server{spec: spec, options: options, notes: noteList{name: spec.Name, notice: options.Notice}, touched: new(database.Touched), tidy: new(sync.Once)}
	s.warnings = &noteList{name: spec.Name, notice: options.Notice}
	s.outside = &outside{notes: noteList{name: spec.Name, notice: options.Notice}, hasOwnServer: spec.hasOwnServer()}
	s.isPlain = s.isUsersOwn()
	if err := s.checkConsent(ctx); err != nil {
		return nil, err
	}
	if spec.BelongsToRun() {
		return s, nil
	}
	if err := s.open(ctx); err != nil {
		return nil, err
	}
	switch u := s.upstream.(type) {
	case *databaseServer:
		if err := s.startGuard(ctx, u.source); err != nil {
			return nil, errors.Join(err, s.Close())
		}
	case tcpServer:
		if err := s.checkHiddenDatabase(ctx, u); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// Local returns an HTTP dependency that a handler in this process serves.
func Local(name string, h http.Handler) *Server {
	return &Server{spec: Spec{Name: name, URL: "stub"}, upstream: localHTTP(h, Options{}), warnings: new(noteList)}
}

func (s *Server) open(ctx context.Context) (err error) {
	if s.upstream, err = s.connect(ctx); err != nil {
		return fmt.Errorf("%s: %w", s.spec.Name, err)
	}
	host, port := s.upstream.host()
	number, _ := strconv.ParseUint(port, 10, 16)
	if host != "" && host[0] != '/' {
		for _, ip := range lookUp(ctx, host) {
			s.addresses = append(s.addresses, netip.AddrPortFrom(ip, uint16(number)))
		}
	}
	return s.checkConsent(ctx) // a scheme such as ecto has only suggested a database that can be copied
}

func (s *Server) connect(ctx context.Context) (upstream, error) {
	if file, ok := s.spec.stub(); ok {
		return openStub(file, s.options)
	}
	a, err := parseAddress(s.spec.URL)
	if err != nil {
		return nil, err
	}
	if e := engineOf(a); e != nil && !s.isPlain {
		return s.openDatabase(ctx, e, a)
	}
	server := tcpServer{a}
	err = waitUntilUp(ctx, func(error) bool { return true }, func(ctx context.Context) error {
		conn, err := server.dial(ctx)
		if err == nil {
			conn.Close()
		}
		return err
	})
	if e := likelyEngineOf(a); err == nil && e != nil && server.speaks(ctx, e, startTimeout) {
		return s.openDatabase(ctx, e, a)
	}
	if err == nil && s.HasCopies() && s.spec.IsRedis() {
		return s.openRedis(ctx, server)
	}
	if kindOf(a) == HTTP {
		return remoteHTTP(a, s.options), err
	}
	return server, err
}

// waitUntilUp calls try until it succeeds, fails for another reason than a server that is down, or startTimeout has passed.
func waitUntilUp(ctx context.Context, isDown func(error) bool, try func(context.Context) error) error {
	waiting, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	var first error
	for {
		err := try(waiting)
		if ctx.Err() != nil && err != nil {
			return context.Cause(ctx)
		} else if err == nil || waiting.Err() == nil && !isDown(err) {
			return err
		}
		if first == nil {
			first = err // the last one may only say that the time is over
		}
		select {
		case <-time.After(retryInterval):
		case <-waiting.Done():
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			return fmt.Errorf("the server is still down after %g s: %w", startTimeout.Seconds(), first)
		}
	}
}

// Spec returns the name and the URL of the dependency.
func (s *Server) Spec() Spec { return s.spec }

// Kind returns the protocol of the server. A server that each run has for itself counts as the database that its URL suggests.
func (s *Server) Kind() Kind {
	switch u := s.upstream.(type) {
	case *databaseServer:
		return Kind(u.engine.Name)
	case tcpServer:
		return TCP
	}
	if s.isPlain {
		return TCP
	}
	if e := likelyEngineOf(address.Split(s.spec.URL)); e != nil {
		return Kind(e.Name)
	}
	return s.spec.Kind()
}

// Describe names the server that gets repeated calls, without a password. It returns "" for one in this process.
func (s *Server) Describe() string {
	if _, ok := s.spec.stub(); ok {
		return ""
	}
	a := address.Split(s.spec.URL)
	a.User, a.Params = "", nil
	if s.Kind() == TCP {
		a.Path = ""
	}
	where := a.String()
	if _, ok := s.upstream.(redisServer); ok {
		where = "copies of " + where
	}
	if p, ok := s.upstream.(*databaseServer); ok {
		host, port := p.host()
		where = fmt.Sprintf("copies of database %q at %s", p.source.Name(), net.JoinHostPort(host, port))
	}
	return fmt.Sprintf("%s (%s)", s.spec.Name, text.Printable(where))
}

// SharesDatabase reports whether two servers have copied the same database.
func (s *Server) SharesDatabase(other *Server) bool {
	if s.copiedName() == "" || s.copiedName() != other.copiedName() {
		return false
	}
	hostA, portA := s.upstream.host()
	hostB, portB := other.upstream.host()
	return portA == portB && (hostA == hostB || slices.ContainsFunc(s.addresses, func(x netip.AddrPort) bool { return slices.Contains(other.addresses, x) }))
}

// copiedName returns the name or the number of the database that Open has copied, or "".
func (s *Server) copiedName() string {
	switch u := s.upstream.(type) {
	case *databaseServer:
		return u.source.Name()
	case redisServer:
		return u.original.Database
	}
	return ""
}

// MaxRuns returns how many runs the server has connections for at one time, if the service opens that many in each.
// It returns 0 for no limit.
func (s *Server) MaxRuns(connections int) int {
	if p, ok := s.upstream.(*databaseServer); ok {
		return max(1, p.source.FreeConnections()/(max(1, connections)+1)) // one more reads the tables
	}
	return 0
}

// MaxClones returns how many runs the server has replication slots for at one time, or 0 for no limit. Start waits for them.
func (s *Server) MaxClones() int {
	if p, ok := s.upstream.(*databaseServer); ok {
		if limited, ok := p.source.(database.Limited); ok {
			return limited.MaxClones()
		}
	}
	return 0
}

// Close drops the databases that this sweep has created. The error names each that is left, also of a Proxy that is closed.
func (s *Server) Close() error {
	var bypass error
	if s.guard != nil {
		bypass = s.guard.close()
	}
	if s.upstream == nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.closeErr
	}
	if err := s.upstream.close(); err != nil {
		return errors.Join(bypass, fmt.Errorf("%s: %w", s.spec.Name, err))
	}
	return bypass
}

// closeOwn closes the server of a run, and keeps the error for Close. A server that the run has started may have stopped with it.
func (s *Server) closeOwn(own *Server) {
	err := own.Close()
	if database.IsDown(err) && s.spec.hasOwnServer() {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closeErr = errors.Join(s.closeErr, err)
}
