package services

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
)

// An appWorld is the broker, the machine and the database of one run of an application.
type appWorld struct {
	isBusy bool // see appDesign.ColdSend
	*world
	app *appDesign
	db  *appDatabase

	hasRelayed atomic.Bool // a relay has started

	state        sync.Mutex
	api          *shop           // the last that has opened its port
	worker       *shop           // the last that has started
	acknowledged map[string]bool // what a caller was told is done, such as o-01 and pay o-01
}

func newAppWorld(d *appDesign, l stage.Launch) (*appWorld, error) {
	w, err := newWorld(&design{style: d.style, Partitions: 1, Latest: d.Latest}, l)
	if err != nil {
		return nil, err
	}
	db := &appDatabase{style: d.style, isFixed: d.FixedTimes, tables: map[string][]row{}, booked: map[string]int{}, gaveUp: map[string]bool{}, serial: int(crc32.ChecksumIEEE([]byte(l.Run)) % 1e6)}
	if d.Stock {
		db.insert("stock", row{"sku": "tea", "units": "100"})
	}
	return &appWorld{world: w, app: d, db: db, acknowledged: map[string]bool{}}, nil
}

// Start starts a process of the application.
func (w *appWorld) Start(c process.Command) (stage.Process, error) {
	p := &proc{world: w.world, env: map[string]string{}, out: c.Stdout, turn: make(chan struct{}, 1), exited: make(chan struct{}), conns: map[net.Conn]bool{}}
	for _, entry := range c.Env {
		name, value, _ := strings.Cut(entry, "=")
		p.env[name] = value
	}
	s := newShop(w, p)
	p.logf("started")
	p.start(s.main)
	return s, nil
}

// listening returns the process that has the port of the API, or nil.
func (w *appWorld) listening() *shop {
	w.state.Lock()
	defer w.state.Unlock()
	if w.api == nil {
		return nil
	}
	if _, isDead := w.api.ExitCode(); isDead {
		return nil
	}
	return w.api
}

// Dial connects the sweep to the API.
func (w *appWorld) Dial(context.Context, string, string) (net.Conn, error) {
	api := w.listening()
	if api == nil {
		return nil, errors.New("connection refused")
	}
	near, far := net.Pipe()
	api.own(far)
	api.spawn(func() { api.serve(far) })
	return near, nil
}

func (w *appWorld) Stub(string) http.Handler { return w.db }

// Close ends the run, and draws up its ledger.
func (w *appWorld) Close() error {
	return w.closeWith(w.auditOrders)
}

// appColumns is the schema of the database.
var appColumns = map[string][]string{
	"orders":   {"id", "ref", "customer", "cents", "status", "paid", "units", "created_at"},
	"payments": {"order_id", "cents", "created_at"},
	"stock":    {"sku", "units"},
	"keys":     {"key", "order_id", "created_at"},
	"outbox":   {"id", "payload", "sent_at", "locked_until", "attempts", "last_error"},
	"sessions": {"token", "created_at"},
	"bookings": {"order_id", "ref", "cents", "status", "attempts", "created_at"},
	"balances": {"customer", "cents"},
	"inbox":    {"order_id"},
	"audit":    {"level", "ref", "created_at"},
}

// An appDatabase runs a transaction for each HTTP request. The path names its tables, and the body has the number of its function.
type appDatabase struct {
	style
	isFixed bool // see appDesign.FixedTimes

	mu           sync.Mutex
	tables       map[string][]row
	transactions []func()
	serial       int             // differs from run to run, as the sweep makes the sequences of PostgreSQL differ
	booked       map[string]int  // how often the worker has booked each ref; no table shows that for a balance
	gaveUp       map[string]bool // the refs whose failure the worker has stored
}

// transact sends a transaction through the proxy. After an error, it may or may not have run.
func (s *shop) transact(statement string, run func(*appDatabase)) error {
	db := s.home.db
	db.mu.Lock()
	db.transactions = append(db.transactions, func() { run(db) })
	n := len(db.transactions) - 1
	db.mu.Unlock()
	return s.call(statement, "", n, nil)
}

func (db *appDatabase) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var n int
	if json.NewDecoder(r.Body).Decode(&n) == nil {
		db.mu.Lock()
		defer db.mu.Unlock()
		db.transactions[n]()
	}
}

func (db *appDatabase) insert(table string, r row) row {
	maps.DeleteFunc(r, func(_, value string) bool { return value == "" })
	db.tables[table] = append(db.tables[table], r)
	return r
}

func (db *appDatabase) where(table, column, value string) []row {
	return slices.DeleteFunc(slices.Clone(db.tables[table]), func(r row) bool { return r[column] != value })
}

// find returns the first row with a value, or nil.
func (db *appDatabase) find(table, column, value string) row {
	return append(db.where(table, column, value), nil)[0]
}

func (db *appDatabase) Tables(context.Context, func(string) bool) (all []dependency.Table, _ error) {
	db.mu.Lock()
	defer db.mu.Unlock()
	for name, columns := range appColumns {
		all = append(all, db.table(name, columns, db.tables[name]))
	}
	return all, nil
}

func (db *appDatabase) Replace(_ context.Context, c dependency.Replacement) (rows int, _ error) {
	db.mu.Lock()
	defer db.mu.Unlock()
	if db.isFixed {
		return 0, errors.New("permission denied")
	}
	for table, columns := range appColumns {
		for _, column := range columns {
			for _, r := range db.where(table, column, c.Old) {
				if db.word(table) == c.Table && db.word(column) == c.Column {
					r[column], rows = c.New, rows+1
				}
			}
		}
	}
	return rows, nil
}

func (s *shop) newID() string {
	if s.RandomIDs {
		return strings.ToLower(rand.Text())
	}
	db := s.home.db
	db.mu.Lock()
	defer db.mu.Unlock()
	db.serial++
	return fmt.Sprint(db.serial)
}

// appTime has a fixed width, so that times compare as texts.
const appTime = "2006-01-02T15:04:05.000Z"

// now returns "" for a design without times.
func (d *appDesign) now() string {
	if !d.Times {
		return ""
	}
	return time.Now().UTC().Format(appTime)
}
