package dependency

import (
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/mysql"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/postgres"
)

// engines are the kinds of databases that the sweep copies.
var engines = []*database.Engine{&postgres.Engine, &mysql.Engine}

// engineOf returns the engine that has the scheme of an address, or nil.
func engineOf(a address.Address) *database.Engine {
	return findEngine(func(e *database.Engine) bool { return slices.Contains(e.Schemes, a.Protocol()) })
}

// SchemesOf returns the schemes of an engine's URLs, the usual one first.
func SchemesOf(name string) []string {
	e := findEngine(func(e *database.Engine) bool { return e.Name == name })
	return slices.Concat(e.Schemes, e.SharedSchemes)
}

// likelyEngineOf returns the engine that shares the scheme of an address with other servers, or nil.
func likelyEngineOf(a address.Address) *database.Engine {
	return findEngine(func(e *database.Engine) bool { return slices.Contains(e.SharedSchemes, a.Protocol()) })
}

func findEngine(is func(*database.Engine) bool) *database.Engine {
	if i := slices.IndexFunc(engines, is); i >= 0 {
		return engines[i]
	}
	return nil
}

// probeTimeout is how long a server of an unknown kind has to show that it is a database.
const probeTimeout = time.Second

// speaks reports whether the server responds as an engine does.
func (s tcpServer) speaks(ctx context.Context, e *database.Engine, timeout time.Duration) bool {
	if e.Speaks == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := s.dial(ctx)
	if err != nil {
		return false
	}
	context.AfterFunc(ctx, func() { conn.Close() })
	return e.Speaks(conn)
}

// A databaseServer gives each run a clone of the user's database.
type databaseServer struct {
	engine      *database.Engine
	source      database.Database
	stopMarking func()
	dropping    sync.WaitGroup
	isGone      atomic.Bool // the last wait for the server has failed
}

// openDatabase copies the database, unless only one clone will be made.
func (s *Server) openDatabase(ctx context.Context, e *database.Engine, a address.Address) (upstream, error) {
	db := &databaseServer{engine: e}
	err := waitUntilUp(ctx, database.IsDown, func(ctx context.Context) (err error) {
		db.source, err = e.Open(ctx, database.Config{URL: a, Touched: s.touched, AllowsForeignWrites: s.options.AllowForeignWrites, Dependencies: s.options.Databases})
		return err
	})
	if err != nil {
		return nil, err
	}
	s.warnUnlessSeen(s.outside.watch(ctx, db.source, s.isOfRun))
	s.tidy.Do(func() { s.dropLeftovers(ctx, db.source) })
	if !s.isOfRun {
		if err := db.source.Copy(ctx); err != nil {
			return nil, errors.Join(err, db.source.Close())
		}
	}
	db.stopMarking = keepMarked(db.source)
	return db, nil
}

func (s *databaseServer) host() (host, port string) {
	host, number := s.source.Host()
	return host, strconv.Itoa(int(number))
}

func (s *databaseServer) start(ctx context.Context, p *Proxy) (handler, error) {
	clone, err := s.clone(ctx)
	if err != nil {
		return nil, err
	}
	h := &databaseHandler{Clone: clone, server: s, proxy: p}
	defer clone.Disconnect() // --setup may drop the clone and create it again
	return h, h.protect(ctx)
}

// clone waits for a server that restarts. If that stays down, the remaining runs fail at once.
func (s *databaseServer) clone(ctx context.Context) (database.Clone, error) {
	clone, err := s.source.Clone(ctx)
	if database.IsDown(err) && !s.isGone.Load() {
		err = waitUntilUp(ctx, database.IsDown, func(context.Context) (err error) {
			clone, err = s.source.Clone(ctx) // a large copy may take longer than the wait
			return err
		})
	}
	s.isGone.Store(database.IsDown(err))
	return clone, err
}

func (s *databaseServer) close() error {
	s.dropping.Wait()
	s.stopMarking()
	return s.source.Close()
}

type databaseHandler struct {
	database.Clone
	server   *databaseServer
	proxy    *Proxy
	sessions atomic.Int64 // so far
}

func (h *databaseHandler) vars(port string) map[string]string {
	if port == "" {
		host, port := h.server.host()
		return vars(h.proxy.name(), h.URL(), host, port, h.Name())
	}
	return vars(h.proxy.name(), h.ProxyURL(loopback, port), loopback, port, h.Name())
}

func (h *databaseHandler) serve(listener net.Listener, instance int) {
	h.proxy.accept(listener, instance, func(l *link) { h.Serve(databaseLink{l, int(h.sessions.Add(1))}) })
}

// close does not wait for the drop, which may make the server write a checkpoint.
func (h *databaseHandler) close() {
	h.noteLeaks()
	h.server.dropping.Go(h.Drop)
}

// IsPasswordRejected tries a login. It reports false if that shows nothing, as when the server is down.
func (s Spec) IsPasswordRejected(ctx context.Context) bool {
	if s.hasOwnServer() {
		return false // only a run starts it
	}
	a := address.Split(s.URL)
	e := engineOf(a)
	return e != nil && e.RejectsPassword != nil && e.RejectsPassword(ctx, a)
}
