package services

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strconv"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
)

// A store is the file, the API or the database of a service. Each statement is an HTTP request whose path names the table.
type store struct {
	design *design

	mu       sync.Mutex
	invoices []order
	outbox   []message
	dead     [][]byte
}

// A message is a row of the outbox.
type message struct {
	Order  order
	Serial int
	Sent   bool
}

// write stores an invoice, and in the same transaction its message. It reports false for a repeat that the key drops.
func (s *store) write(o order) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.design.Key && slices.Contains(s.invoices, o) {
		return false
	}
	s.invoices = append(s.invoices, o)
	if s.design.hasOutbox() {
		s.outbox = append(s.outbox, message{Order: o, Serial: len(s.invoices)})
	}
	return true
}

func (s *store) written() []order {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.invoices)
}

func (s *store) unsent() []message {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(s.outbox), func(m message) bool { return m.Sent })
}

func (s *store) markSent(serial int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.outbox[serial-1].Sent = true
}

func (s *store) addDeadLetter(value []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dead = append(s.dead, value)
}

func (s *store) deadLetters() [][]byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.dead)
}

// The statements, and the request to the API.
const (
	insertInvoice    = "POST /insert/ledger"
	insertDeadLetter = "POST /insert/dead_letters"
	selectOutbox     = "GET /select/outbox"
	updateOutbox     = "POST /update/outbox"
	postCharge       = "POST /charges"
)

func (s *store) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var m message
	switch r.Method + " " + r.URL.Path {
	case selectOutbox:
		json.NewEncoder(w).Encode(s.unsent())
	case insertDeadLetter:
		var value []byte
		if json.NewDecoder(r.Body).Decode(&value) == nil {
			s.addDeadLetter(value)
		}
	case updateOutbox:
		if json.NewDecoder(r.Body).Decode(&m) == nil {
			s.markSent(m.Serial)
		}
	default:
		if json.NewDecoder(r.Body).Decode(&m.Order) == nil && !s.write(m.Order) && s.design.RejectsRepeat {
			w.WriteHeader(http.StatusConflict)
		}
		io.WriteString(w, "{}")
	}
}

// A database is a store whose tables the sweep reads.
type database struct{ *store }

func (db database) Tables(context.Context, func(string) bool) ([]dependency.Table, error) {
	db.mu.Lock()
	defer db.mu.Unlock()
	id := dependency.Column{Name: "order_id"}
	ledger := dependency.Table{Name: "ledger", Columns: []dependency.Column{id, {Name: "cents", Numeric: true, Integer: true}}}
	outbox := dependency.Table{Name: "outbox", Columns: []dependency.Column{id, {Name: "sent"}}}
	for _, o := range db.invoices {
		ledger.Rows = append(ledger.Rows, []*string{&o.ID, new(strconv.Itoa(o.Cents))})
	}
	for _, m := range db.outbox {
		if !m.Sent || db.design.Sink == toMarkedOutbox {
			outbox.Rows = append(outbox.Rows, []*string{&m.Order.ID, new(strconv.FormatBool(m.Sent))})
		}
	}
	dead := dependency.Table{Name: "dead_letters", Columns: []dependency.Column{{Name: "value"}}}
	for _, value := range db.dead {
		dead.Rows = append(dead.Rows, []*string{new(`\x` + hex.EncodeToString(value))})
	}
	return []dependency.Table{ledger, outbox, dead}, nil
}
