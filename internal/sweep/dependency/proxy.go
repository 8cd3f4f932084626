package dependency

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strconv"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

const (
	loopback = "127.0.0.1"
	// minInstances is the number of instances of a service with one process. They are numbered from 1.
	minInstances = 2
)

// A Run is what a Proxy needs to know of one run of the service. Every field may be left out.
type Run struct {
	Instances   int                    // of all processes
	Expand      func(string) string    // replaces the placeholders in the URL
	IsInputWord func(word string) bool // such words are not part of a shape
	SkipTable   func(name string) bool // Tables does not read these
	Observe     func(Call)             // gets each call that has ended or was cut, from any goroutine
	// HasCommands opens a port for the commands around the run, see Proxy.CommandVars.
	HasCommands bool
	// ThinsCalls saves memory in a run that asks only which shapes an instance has called, and not how often.
	ThinsCalls bool
	// Carries returns the input records whose words are in the values of a call; see the type Carries. Any goroutine calls it.
	Carries func(values [][]byte) Carries
	// HasID reports whether an HTTP call has the id of a record. Without Options.Calls, such calls count under their routes. If it is nil, none does.
	HasID func(call []byte) bool
	// IsOfInput tells the values of a call from those that the service writes on its own. It needs Carries, and may be nil.
	IsOfInput func(values [][]byte) bool
	// Connections returns the local ports of the service's open connections to some addresses, and the paths of the unix sockets
	// to which it is connected. Any goroutine calls it.
	Connections func(remote []netip.AddrPort) (ports []uint16, paths []string)

	Listen func() (net.Listener, error) // opens a port of the proxy
	Stub   http.Handler                 // responds in place of a stub; it has tables if it is a database.Reader
}

// The tables of a database.
type (
	Table       = database.Table
	Column      = database.Column
	Replacement = database.Replacement
)

// StreamShape is the shape of a change that a database sends from its log.
const StreamShape = database.StreamShape

// ErrLocked is the error of Tables for a table that a transaction has locked.
var ErrLocked = database.ErrLocked

// A Proxy stands in front of a Server for one run. It has a port for each instance of the service.
type Proxy struct {
	callLog
	server    *Server
	release   func() // ends what the run has at its Server
	run       Run
	handler   handler
	listeners []net.Listener

	forCommands net.Listener // or nil

	ctx    context.Context // ends with Close
	cancel context.CancelFunc
	tasks  sync.WaitGroup
	close  func()
}

// Start clones a database, and listens. The context bounds only the start.
func (s *Server) Start(ctx context.Context, run Run) (*Proxy, error) {
	p := &Proxy{server: s, run: run, callLog: callLog{observe: run.Observe, thins: run.ThinsCalls}, release: func() {}}
	if s.upstream == nil {
		p.server = &Server{spec: s.spec, options: s.options, touched: s.touched, warnings: s.warnings, outside: s.outside, tidy: s.tidy, isPlain: s.isPlain, isOfRun: true}
		p.release = func() { s.closeOwn(p.server) }
		if run.Expand != nil {
			p.server.spec.URL = run.Expand(s.spec.URL)
		}
		if err := p.server.open(ctx); err != nil {
			return nil, err
		}
	}
	if s.guard != nil {
		p.release = s.guard.add(p)
	}
	p.ctx, p.cancel = context.WithCancel(context.WithoutCancel(ctx))
	p.close = sync.OnceFunc(p.shutDown)
	if err := p.listen(ctx); err != nil {
		p.close()
		return nil, fmt.Errorf("%s: %w", s.spec.Name, err)
	}
	return p, nil
}

func (p *Proxy) listen(ctx context.Context) (err error) {
	if p.handler, err = p.server.upstream.start(ctx, p); err != nil {
		return err
	}
	for instance := 1; instance <= max(minInstances, p.run.Instances); instance++ {
		l, err := p.run.listen()
		if err != nil {
			return err
		}
		p.listeners = append(p.listeners, l)
		p.tasks.Go(func() { p.handler.serve(l, instance) })
	}
	return p.listenForCommands()
}

func (r Run) listen() (net.Listener, error) {
	if r.Listen != nil {
		return r.Listen()
	}
	return net.Listen("tcp", net.JoinHostPort(loopback, "0"))
}

func (p *Proxy) name() string { return p.server.spec.Name }

func addressOf(l net.Listener) netip.AddrPort {
	a := l.Addr().(*net.TCPAddr).AddrPort()
	return netip.AddrPortFrom(a.Addr().Unmap(), a.Port())
}

// Vars returns the values of NAME, NAME.host, NAME.port and NAME.database for an instance. Those for instance 0 lead
// to the server itself, past the proxy.
func (p *Proxy) Vars(instance int) map[string]string {
	if host, _ := p.server.upstream.host(); instance == 0 && host != "" {
		return p.handler.vars("")
	}
	return p.handler.vars(strconv.Itoa(int(addressOf(p.listeners[max(instance, 1)-1]).Port())))
}

// Server returns the server behind the proxy. If that belongs to the run, its URL has no placeholders.
func (p *Proxy) Server() *Server { return p.server }

// Addresses returns those of the proxy, and those of the server.
func (p *Proxy) Addresses() (own, server []netip.AddrPort) {
	for _, l := range p.listeners {
		own = append(own, addressOf(l))
	}
	return own, p.server.addresses
}

// RaiseSequences makes the sequences of a database skip 1000 values.
func (p *Proxy) RaiseSequences(ctx context.Context) error {
	if clone, ok := p.handler.(database.Clone); ok {
		return clone.RaiseSequences(ctx)
	}
	return nil
}

// Tables returns one snapshot of a database, and nil for other kinds. It does not wait for a lock: see ErrLocked.
func (p *Proxy) Tables(ctx context.Context) ([]Table, error) {
	db, _ := p.run.Stub.(database.Reader)
	if clone, ok := p.handler.(database.Reader); ok {
		db = clone
	}
	if db == nil {
		return nil, nil
	}
	tables, err := db.Tables(ctx, p.run.SkipTable)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", p.name(), err)
	}
	return tables, nil
}

// Replace changes values in the run's copy of a database. For other kinds it changes no row.
func (p *Proxy) Replace(ctx context.Context, r Replacement) (rows int, err error) {
	db, _ := p.run.Stub.(database.Replacer)
	if clone, ok := p.handler.(database.Replacer); ok {
		db = clone
	}
	if db == nil {
		return 0, nil
	}
	return db.Replace(ctx, r)
}

// Originals returns some tables of a database as they were when the run began.
func (p *Proxy) Originals(ctx context.Context, names []string) ([]Table, error) {
	db, ok := p.server.upstream.(*databaseServer)
	if !ok || len(names) == 0 {
		return nil, nil
	}
	tables, err := db.source.Originals(ctx, names)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", p.name(), err)
	}
	return tables, nil
}

// Accepted returns the HTTP calls that count, for each pattern of Options.Calls. Each has its method, target and body.
func (p *Proxy) Accepted() map[string][]string {
	if h, ok := p.handler.(*httpHandler); ok {
		return h.accepted.list()
	}
	return nil
}

// Close closes all connections, and drops the run's database. It returns nil: the Close of its Server reports a drop that fails.
func (p *Proxy) Close() error {
	p.close()
	return nil
}

func (p *Proxy) shutDown() {
	p.cancel()
	for _, l := range p.listeners {
		l.Close()
	}
	if p.forCommands != nil {
		p.forCommands.Close()
	}
	p.tasks.Wait()
	if p.handler != nil {
		p.handler.close()
	}
	p.release()
}
