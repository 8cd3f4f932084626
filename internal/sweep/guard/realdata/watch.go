// Package realdata names the databases that the runs of a sweep may really write to: those without a copy. It finds them in the dependencies,
// in the program's variables, and in its connections. It opens no connection itself.
package realdata

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A Program has what the user has said about the databases.
type Program struct {
	Dir     string   // with .env
	Env     []string // NAME=VALUE, in addition to the environment of this process
	Servers []Server

	HasSetup, HasEffects, HasCalls bool
	Commands                       string // the text of --setup and --effects

	IsConfined bool
	MayConnect []string

	// Listening returns the TCP ports at which this machine listens, or nil if they are not known.
	Listening func() []uint16
	// Closed returns the local and the remote port of the TCP connections that any process has closed in the last minute.
	Closed func() map[[2]uint16]bool
	// Warn prints a warning. Hold is called after the first warning about a database. Any goroutine calls them.
	Warn func(string)
	Hold func()
}

// A Server is a *dependency.Server.
type Server interface {
	Spec() dependency.Spec
	Kind() dependency.Kind
	HasCopies() bool
	WhyNoCopy() string
	SharedWarning() string
	Bypass() (isWatched bool, err error)
}

// A protection is what keeps the runs out of the user's data at a server.
type protection int

const (
	unprotected protection = iota
	copied                 // by the sweep, unless the program goes past the proxy
	byUser                 // who has evidently seen to it
	turnedOff              // by a command that seems to be for another server
)

// A server is a place that the program may write to.
type server struct {
	location
	protection protection
	variable   variable // that has its URL, or the zero value
	dependency Server   // that names it, or nil
	copiedAs   Server   // the dependency that has copies of it, or nil

	isNamed     bool // the user has got a warning
	isConnected bool
	hadClient   bool // a connection to its port has come and gone, which may have been the program's
}

// maxServers is the number of servers that a Watch keeps.
const maxServers = 100

// A Watch follows the runs of one sweep. It is safe for concurrent use, and a nil one does nothing.
type Watch struct {
	program      Program
	listened     []uint16           // before the first run
	closedBefore map[[2]uint16]bool // the same

	mu              sync.Mutex
	servers         []*server
	seesConnections bool
}

// Begin names the databases that are known before the first start.
func Begin(p Program) *Watch {
	w := &Watch{program: p, listened: p.Listening()}
	for _, d := range p.Servers {
		if l, ok := locate(d.Spec().URL); ok {
			w.servers = append(w.servers, &server{location: l, protection: p.protectionOf(d), dependency: d})
		}
	}
	for _, v := range variablesOf(&p) {
		w.addVariable(v)
	}
	for _, s := range w.servers {
		if p.isRefused(s) {
			continue
		}
		if s.protection == unprotected && !s.variable.isOnlyHint() && !w.mayBeOfSetup(s) {
			w.name(s)
		}
		if s.protection == turnedOff {
			w.warn(s)
		}
	}
	if w.awaitsUse() {
		w.closedBefore = p.Closed()
	}
	return w
}

func (p *Program) protectionOf(d Server) protection {
	switch {
	case d.HasCopies():
		return copied
	case d.Spec().BelongsToRun():
		return byUser
	case p.turnsCopyOff(d):
		return turnedOff
	case p.HasSetup, p.HasEffects:
		return byUser
	case !strings.Contains(d.Spec().URL, "://"): // HOST:PORT asks for the server as it is
		return byUser
	}
	return unprotected
}

// turnsCopyOff reports whether a dependency has lost its copies to commands that do not name it, as Redis does to a migration of PostgreSQL.
func (p *Program) turnsCopyOff(d Server) bool {
	if !p.HasSetup && !p.HasEffects {
		return false
	}
	if d.WhyNoCopy() == "" {
		return false // the sweep never copies such a server
	}
	return !slices.Contains(word().FindAllString(p.Commands, -1), d.Spec().Name)
}

var word = text.Regexp(`\w+`)

// placeholder matches {run} or {DB.port}, with which each run gets another database.
var placeholder = text.Regexp(`\{[A-Za-z_][\w.:-]*\}`)

func (w *Watch) addVariable(v variable) {
	l, ok := locate(v.value)
	if !ok || l.product == nil {
		return
	}
	s := &server{location: l, variable: v}
	if !v.isInFile && placeholder().MatchString(l.url) {
		s.protection = byUser
	}
	for _, other := range w.servers {
		switch {
		case !other.isSame(l):
		case other.dependency != nil && other.dependency.HasCopies():
			s.copiedAs = other.dependency
		case other.variable.isOnlyHint():
		default:
			return // one warning is enough
		}
	}
	w.add(s)
}

func (w *Watch) add(s *server) {
	if len(w.servers) < maxServers {
		w.servers = append(w.servers, s)
	}
}

// mayBeOfSetup reports whether a URL names a port of this machine that --setup has yet to open.
func (w *Watch) mayBeOfSetup(s *server) bool {
	if !w.program.HasSetup || w.listened == nil {
		return false
	}
	if s.product == inFile || s.isSocket() {
		return false
	}
	isOpen := func(port uint16) bool { return portText(port) == s.port }
	return s.isLocal() && !slices.ContainsFunc(w.listened, isOpen)
}

// name warns of a database for the first time.
func (w *Watch) name(s *server) {
	if s.product == nil && s.sharedWarning() == "" {
		return
	}
	s.isNamed = true
	w.warn(s)
}

func (w *Watch) warn(s *server) {
	if s.sharedWarning() == "" { // otherwise the dependency has printed that
		w.program.Warn(w.warning(s))
	}
	w.program.Hold()
}

// EndRun gets whether the program's connections could be seen in a run. They cannot on macOS, or in a container.
func (w *Watch) EndRun(sawConnections bool) {
	if w == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.seesConnections = w.seesConnections || sawConnections
	if !w.awaitsUse() {
		return
	}
	// A program may connect to Redis for one command, which is too short to be seen.
	for ports := range w.program.Closed() {
		for _, s := range w.servers {
			isAtPort := portText(ports[0]) == s.port || portText(ports[1]) == s.port
			s.hadClient = s.hadClient || isAtPort && !w.closedBefore[ports]
		}
	}
}

// awaitsUse reports whether a closed connection would cast doubt on a URL that seems unused.
func (w *Watch) awaitsUse() bool {
	return slices.ContainsFunc(w.servers, func(s *server) bool { return s.isNamed && !s.isConnected && !w.hasOtherClients(s) })
}

// hasOtherClients reports whether the sweep knows who else connects to the port of a URL: its own proxy, the user's commands, or the program
// for another URL.
func (w *Watch) hasOtherClients(s *server) bool {
	if w.program.HasSetup || w.program.HasEffects {
		return true
	}
	return slices.ContainsFunc(w.servers, func(other *server) bool {
		isUsed := other.dependency != nil || other.isConnected
		return isUsed && other.port == s.port
	})
}

// Proxied states that the program has connected to the proxy of a dependency.
func (w *Watch) Proxied(name string) {
	if w == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, s := range w.servers {
		if s.dependency != nil && s.dependency.Spec().Name == name {
			s.isConnected = true
		}
	}
}

// Connected names the database behind a connection, if it is one. That may take seconds.
func (w *Watch) Connected(ctx context.Context, c Connection) {
	if w == nil {
		return
	}
	isNew := w.isNewServer(c)
	if isNew && w.program.HasSetup {
		return
	}
	if isNew {
		c.Ask = nil // it may be a process of the program, which must get no request while it runs
	}
	known := w.serversAt(ctx, c)
	if len(known) > 0 {
		w.connectKnown(known, c)
		return
	}
	l, isShared := identify(c)
	if isShared && (l.product != nil || !isNew) {
		w.connectNew(&server{location: l})
	}
}

// isNewServer reports whether a connection leads to a port of this machine that was opened during the sweep. A port that is never
// listed may be forwarded to a real server, as from WSL to Windows.
func (w *Watch) isNewServer(c Connection) bool {
	if !c.Address.Addr().IsLoopback() || slices.Contains(w.listened, c.Address.Port()) {
		return false
	}
	return slices.Contains(w.program.Listening(), c.Address.Port())
}

// serversAt returns the servers with a URL to which a connection leads. One server may have several databases.
func (w *Watch) serversAt(ctx context.Context, c Connection) (found []*server) {
	w.mu.Lock()
	all := slices.Clone(w.servers)
	w.mu.Unlock()
	for _, s := range all {
		if s.url != "" && s.isAt(ctx, c) {
			found = append(found, s)
		}
	}
	return found
}

// CopiedRedisAt returns the names of the dependencies on Redis to whose original a connection leads. It returns none if the program has the URL
// of another database of that server, such as a cache, because that explains the connection.
func (w *Watch) CopiedRedisAt(ctx context.Context, c Connection) (names []string) {
	if w == nil {
		return nil
	}
	for _, s := range w.serversAt(ctx, c) {
		if s.isOtherDatabase() {
			return nil
		}
		if s.product == redis && s.protection == copied {
			names = append(names, s.dependency.Spec().Name)
		}
	}
	return names
}

// isOtherDatabase reports whether a variable gives the program a database of which no dependency has copies.
func (s *server) isOtherDatabase() bool {
	return s.dependency == nil && s.copiedAs == nil && !s.variable.isOnlyHint()
}

// connectKnown attributes a connection to the URLs that explain it best. It cannot tell the databases of one server apart.
func (w *Watch) connectKnown(known []*server, c Connection) {
	isOfRun := func(s *server) bool { return s.dependency == nil && s.protection == byUser }
	if slices.ContainsFunc(known, isOfRun) {
		return // the program has been given a database of its own there
	}
	used := lists.Filter(known, func(s *server) bool { return s.protection == unprotected && !s.variable.isOnlyHint() })
	if len(used) == 0 {
		used = lists.Filter(known, func(s *server) bool { return s.protection == unprotected })
	}
	if len(used) == 0 && known[0].protection == copied {
		// The program goes past the proxy, to the original or to another database of its server.
		l := c.location()
		l.product = known[0].product
		w.connectNew(&server{location: l, copiedAs: known[0].dependency})
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, s := range used {
		wasConnected := s.isConnected
		s.isConnected = true
		if !s.isNamed {
			w.name(s)
		} else if !wasConnected {
			w.program.Warn(s.connectedText())
		}
	}
}

func (w *Watch) connectNew(s *server) {
	w.mu.Lock()
	defer w.mu.Unlock()
	isKnown := func(other *server) bool { return other.url == "" && other.isSame(s.location) }
	if slices.ContainsFunc(w.servers, isKnown) || len(w.servers) == maxServers {
		return
	}
	s.isConnected = true
	w.add(s)
	w.name(s)
}
