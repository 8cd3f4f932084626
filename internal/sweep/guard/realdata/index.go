// Package realdata knows the user's servers and database files, from the dependencies and from the program's variables. It says what is
// behind an address, and how each run gets its own database. It decides nothing, and opens no connection.
package realdata

import (
	"context"
	"slices"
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

	HasEffects, HasCalls bool
}

// A Server is a *dependency.Server.
type Server interface {
	Spec() dependency.Spec
	Kind() dependency.Kind
	HasCopies() bool
}

// A server is a place that the program may write to.
type server struct {
	location
	variable   variable // that has its URL, or the zero value
	dependency Server   // that names it, or nil
	copiedAs   Server   // the dependency that has copies of the variable's database, or nil

	isConnected bool // the lock of the index guards it
}

// isCopied reports whether the server has the original of a dependency.
func (s *server) isCopied() bool {
	return s.dependency != nil && s.dependency.HasCopies() && !s.dependency.Spec().BelongsToRun()
}

// placeholder matches {run} or {DB.port}, with which each run gets another database.
var placeholder = text.Regexp(`\{[A-Za-z_][\w.:-]*\}`)

// isShared reports whether all runs have the same database.
func (s *server) isShared() bool {
	hasPlaceholder := !s.variable.isInFile && placeholder().MatchString(s.url)
	return !s.isCopied() && !hasPlaceholder
}

// maxServers is the number of servers that an Index keeps.
const maxServers = 100

// An Index is shared by the runs of one sweep. It is safe for concurrent use.
type Index struct {
	program Program

	mu      sync.Mutex
	servers []*server
}

// NewIndex reads the environment, and the file .env.
func NewIndex(p Program) *Index {
	x := &Index{program: p}
	for _, d := range p.Servers {
		if l, ok := locate(d.Spec().URL); ok {
			x.servers = append(x.servers, &server{location: l, dependency: d})
		}
	}
	for _, v := range variablesOf(&p) {
		x.addVariable(v)
	}
	return x
}

func (x *Index) addVariable(v variable) {
	l, ok := locate(v.value)
	if !ok || l.product == nil || l.product == inFile {
		return
	}
	s := &server{location: l, variable: v}
	for _, other := range x.servers {
		switch {
		case !other.isSame(l):
		case other.isCopied():
			s.copiedAs = other.dependency
		case other.variable.isOnlyHint():
		default:
			return // one name is enough
		}
	}
	x.add(s)
}

func (x *Index) add(s *server) {
	if len(x.servers) < maxServers {
		x.servers = append(x.servers, s)
	}
}

// filter calls keeps with the lock.
func (x *Index) filter(keeps func(*server) bool) []*server {
	x.mu.Lock()
	defer x.mu.Unlock()
	return lists.Filter(x.servers, keeps)
}

// serversAt returns the servers with a URL to which a connection leads. One server may have several databases.
func (x *Index) serversAt(ctx context.Context, c Connection) []*server {
	withURL := x.filter(func(s *server) bool { return s.url != "" })
	return lists.Filter(withURL, func(s *server) bool { return s.isAt(ctx, c) }) // without the lock, because it may look up a name
}

// NamesSharedDatabase reports whether a variable has the URL of a database that all runs would share.
func (x *Index) NamesSharedDatabase() bool {
	return len(x.filter(func(s *server) bool { return s.variable.name != "" && !s.variable.isOnlyHint() && s.isShared() })) > 0
}

// DependencyAt returns a dependency to whose server a connection leads, or one without a name. It prefers one without copies.
func (x *Index) DependencyAt(ctx context.Context, c Connection) (found dependency.Spec, hasCopies bool) {
	for _, s := range x.serversAt(ctx, c) {
		if s.dependency == nil {
			continue
		}
		if !s.isCopied() {
			return s.dependency.Spec(), false
		}
		if found.Name == "" {
			found = s.dependency.Spec()
		}
	}
	return found, found.Name != ""
}

// DatabaseAt returns the product to which a connection leads, and how each run gets its own. Both are "" unless it seems to be a database.
func (x *Index) DatabaseAt(ctx context.Context, c Connection) (product, remedy string) {
	l, _ := identify(c)
	for _, s := range append(x.serversAt(ctx, c), &server{location: l}) {
		if s.product != nil {
			return s.product.name, s.remedy()
		}
	}
	return "", ""
}

// CopiedRedisAt returns the names of the dependencies on Redis to whose original a connection leads. It returns none if the program has the URL
// of another database of that server, such as a cache, because that explains the connection.
func (x *Index) CopiedRedisAt(ctx context.Context, c Connection) (names []string) {
	for _, s := range x.serversAt(ctx, c) {
		if s.isOtherDatabase() {
			return nil
		}
		if s.product == redis && s.isCopied() {
			names = append(names, s.dependency.Spec().Name)
		}
	}
	return names
}

// isOtherDatabase reports whether a variable gives the program a database of which no dependency has copies.
func (s *server) isOtherDatabase() bool {
	return s.dependency == nil && s.copiedAs == nil && !s.variable.isOnlyHint()
}

// Proxied states that the program has connected to the proxy of a dependency.
func (x *Index) Proxied(name string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, s := range x.servers {
		if s.dependency != nil && s.dependency.Spec().Name == name {
			s.isConnected = true
		}
	}
}

// Connected states that the program has connected to a server past all proxies. It cannot tell the databases of one server apart.
func (x *Index) Connected(ctx context.Context, c Connection) {
	known := x.serversAt(ctx, c)
	l, hasData := identify(c)
	x.mu.Lock()
	defer x.mu.Unlock()
	isOfRun := func(s *server) bool { return s.dependency == nil && !s.isShared() }
	isSeen := func(s *server) bool { return s.url == "" && s.isSame(l) }
	switch {
	case slices.ContainsFunc(known, isOfRun): // the program has been given a database of its own there
	case len(known) > 0:
		if i := slices.IndexFunc(known, (*server).isShared); i >= 0 {
			known[i].isConnected = true
		}
	case hasData && !slices.ContainsFunc(x.servers, isSeen):
		x.add(&server{location: l, isConnected: true})
	}
}
