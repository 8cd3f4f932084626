package dependency

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

const (
	// lookInterval is the time between two looks at the user's database. A shorter session may only be counted.
	lookInterval = 20 * time.Millisecond
	// lookTimeout bounds a look, which waits while another sweep copies the database.
	lookTimeout = 10 * time.Second
	// countDelay is how long the server may take to count the writes of a session that has ended.
	countDelay = time.Second
)

// A BypassError says that the service has changed the user's database, or would with its input.
type BypassError struct{ text string }

func (e *BypassError) Error() string { return e.text }

// PastProxyError returns the error for a program that connects to an address of a dependency's server, and never to its proxy.
func PastProxyError(name string, server netip.AddrPort) error {
	return &BypassError{fmt.Sprintf("the program connects to %s itself, where it may change your database, and not to the address in %[2]s: "+
		"let it read that variable, or give it {%[2]s.host} and {%[2]s.port}", server, name)}
}

// A guard watches the user's database for as long as a sweep lasts.
//
// The server counts the writes to each table, but does not say whose they are. So the guard blames the service only if
// that has a session there, and the session shows a write or nobody else has had one.
type guard struct {
	name        string // of the dependency
	application string // of the service's sessions
	source      database.Database
	observer    database.Observer
	notes       *noteList
	stop        func()

	looking        sync.Mutex // guards the rest of this group
	last           database.Activity
	versions       map[string]string
	writes         int64           // last.Writes when versions was read
	owned          map[string]bool // by PID, whether a session of last is the service's
	known          int64           // of last.Opened, the sessions that the guard has seen, opened, or found missing
	service, other time.Time       // when each last had a session in the database
	serviceWrote   time.Time
	rejected       time.Time // when versions could last not be read

	mu        sync.Mutex
	proxies   map[*Proxy]bool
	looked    chan struct{} // is closed after the next look that begins
	connected bool          // the service has a session in the database
	seen      bool          // it has had one
	err       error
	reported  bool // a run has ended with err
}

// startGuard begins to watch a database, if that is possible.
func (s *Server) startGuard(ctx context.Context, source database.Database) error {
	watched, ok := source.(database.Watched)
	if !ok {
		return nil
	}
	observer, err := watched.Observer(ctx)
	if err != nil {
		return fmt.Errorf("%s: %w", s.spec.Name, err)
	}
	g := &guard{
		name: s.spec.Name, application: s.Application(), source: source, observer: observer, notes: &s.notes,
		proxies: map[*Proxy]bool{}, looked: make(chan struct{}),
	}
	g.look(ctx)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	g.stop = sync.OnceFunc(func() {
		g.settle(ctx)
		cancel()
		<-done
	})
	go func() {
		defer close(done)
		defer g.observer.Close()
		for ctx.Err() == nil {
			g.look(context.Background()) // to cancel a statement takes longer than to wait for it
			select {
			case <-time.After(max(lookInterval, g.last.Rest)):
			case <-ctx.Done():
			}
		}
	}()
	s.guard = g
	return nil
}

// look skips what fails, because the counters still show a change at the next look.
func (g *guard) look(ctx context.Context) {
	g.looking.Lock()
	defer g.looking.Unlock()
	g.mu.Lock()
	looked := g.looked
	g.looked = make(chan struct{})
	g.mu.Unlock()
	defer close(looked)
	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()

	since := time.Now().Add(-countDelay)
	if g.lookAtSessions(ctx) != nil || g.versions != nil && g.last.Writes == g.writes || g.rejected.After(since) {
		return
	}
	versions, err := g.observer.Versions(ctx)
	if err != nil {
		g.rejected = time.Now()
		g.notes.add("rejected", fmt.Sprintf("the sweep cannot see whether your database %q is changed: %v", g.source.Name(), err))
		return
	}
	g.known++
	writes := g.last.Writes
	if g.lookAtSessions(ctx) != nil { // another client may have come and written meanwhile
		return
	}
	if table, isChanged := firstChange(g.versions, versions); isChanged && g.versions != nil {
		g.blame(table, since)
	}
	g.versions, g.writes = versions, writes
}

// firstChange returns a table that was written, created or dropped.
func firstChange(before, now map[string]string) (table string, ok bool) {
	names := slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(now))
	names = slices.DeleteFunc(names, func(name string) bool { return before[name] == now[name] })
	if len(names) == 0 {
		return "", false
	}
	return slices.Min(names), true
}

func (g *guard) lookAtSessions(ctx context.Context) error {
	a, err := g.observer.Activity(ctx)
	if err != nil {
		return err
	}
	now := time.Now()
	for _, s := range a.Sessions {
		if s.InDatabase && g.isNew(s) {
			g.known++
		}
	}
	if g.owned == nil { // the first look
		g.known = a.Opened
	}
	if a.Opened > g.known || a.Opened < 0 { // a session has come and gone between two looks, or may have
		g.known, g.other = a.Opened, now
	}
	g.noteSessions(now) // those of the last look may have lasted until now
	if g.owned == nil || slices.ContainsFunc(a.Sessions, g.isNew) || len(a.Sessions) != len(g.owned) {
		g.owned = g.owners(a)
	}
	g.last = a
	g.noteHidden(a)
	connected := g.noteSessions(now)
	g.mu.Lock()
	defer g.mu.Unlock()
	g.connected, g.seen = connected, g.seen || connected
	return nil
}

// noteHidden looks at the service's sockets for the sessions that the server does not show.
func (g *guard) noteHidden(a database.Activity) {
	if a.HidesSessions && len(g.servicePorts(a.Socket)) > len(a.Sessions) {
		g.notes.add("hidden", fmt.Sprintf("the program connects to the server of your database %q past the proxy. If it uses that database, %s", g.source.Name(), g.remedy()))
	}
}

// noteSessions records who was in the database at the last look, and reports whether the service was.
func (g *guard) noteSessions(now time.Time) (connected bool) {
	for _, s := range g.last.Sessions {
		switch {
		case !s.InDatabase:
		case !g.owned[s.PID]:
			g.other = now
			g.notes.add("other", fmt.Sprintf("a client is connected to your database %q, and the sweep cannot tell whether it is the program. If it is, %s",
				g.source.Name(), g.remedy()))
		default:
			g.service, connected = now, true
			if s.Writes {
				g.serviceWrote = now
			}
			g.notes.add("service", fmt.Sprintf("the program connects to your database %q past the proxy. These calls get no faults, and a write ends the sweep: %s",
				g.source.Name(), g.remedy()))
		}
	}
	return connected
}

// blame reports a change that was made after some time.
func (g *guard) blame(table string, since time.Time) {
	changed := fmt.Sprintf("your database %q has been changed, first in table %q", g.source.Name(), table)
	isAlone := g.service.After(since) && g.other.Before(since)
	if !isAlone && !g.serviceWrote.After(since) {
		g.notes.add("changed", changed+", and the sweep cannot tell by whom. If it was the program, "+g.remedy())
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.err == nil {
		g.err = &BypassError{fmt.Sprintf("%s: %s: the program writes to it past the proxy. To keep it out, %s", g.name, changed, g.remedy())}
	}
}

func (g *guard) remedy() string {
	return fmt.Sprintf("give each of its connections the proxy's URL, as with --env 'OTHER_URL={%s}', or {%[1]s.host} and {%[1]s.port}. "+
		"An address in its code has to become a setting first", g.name)
}

// add makes the connections of a run's service known, until the function that it returns is called.
func (g *guard) add(p *Proxy) (remove func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.proxies[p] = true
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		delete(g.proxies, p)
	}
}

// settle waits for a look after the service's sessions have ended. It waits no longer than the server needs to count their
// writes, because those of other runs go on.
func (g *guard) settle(ctx context.Context) {
	for end := time.Now().Add(countDelay); ; {
		g.mu.Lock()
		looked, connected := g.looked, g.connected
		g.mu.Unlock()
		select {
		case <-looked:
		case <-ctx.Done():
			return
		}
		if !connected || time.Now().After(end) {
			return
		}
	}
}

// Application returns the application name by which the service's sessions are known. All servers of a sweep have the same.
func (s *Server) Application() string { return cmp.Or(s.options.Application, "fencepost-service") }

// Bypass returns a *BypassError if the service has changed the user's database. It also reports whether the service has had a
// session in that database, whose writes would be noticed.
func (s *Server) Bypass() (isWatched bool, err error) {
	if s.guard == nil {
		return false, nil
	}
	s.guard.mu.Lock()
	defer s.guard.mu.Unlock()
	return s.guard.seen, s.guard.err
}

// CheckBypass is Bypass after the end of a run. It also returns what else has reached the user's database so far.
func (s *Server) CheckBypass(ctx context.Context) (notes []string, err error) {
	if g := s.guard; g != nil {
		g.settle(ctx)
		g.mu.Lock()
		defer g.mu.Unlock()
		err = g.err
		g.reported = g.reported || err != nil && ctx.Err() == nil
	}
	return s.notes.list(), err
}

// close returns the error that no run has reported, as after an interruption.
func (g *guard) close() error {
	g.stop()
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.reported {
		return nil
	}
	return g.err
}
