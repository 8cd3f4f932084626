package services

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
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
	added    []order // the same, and the repeats that a balance has got
	audit    []string
	outbox   []message
	dead     [][]byte

	writes  []write    // of a read model, that have had their effect
	handled []position // the same, and those that a newer one has made needless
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
	first := slices.IndexFunc(s.invoices, o.isSame)
	isDropped := s.design.of(o).Key && first >= 0
	if !isDropped || s.design.of(o).AddsAgain {
		s.added = append(s.added, o)
	}
	if isDropped {
		s.invoices[first].Attempts++
		return false
	}
	s.invoices = append(s.invoices, o)
	if s.design.hasOutbox() {
		s.outbox = append(s.outbox, message{Order: o, Serial: len(s.invoices)})
	}
	return true
}

// written returns each invoice as often as it has had its effect.
func (s *store) written() []order {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.added)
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

func (s *store) addAudit(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.audit = append(s.audit, id)
}

func (s *store) deadLetters() [][]byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.dead)
}

// The statements, and the request to the API.
const (
	insertAudit      = "POST /insert/audit"
	selectRate       = "GET /select/rates"
	insertDeadLetter = "POST /insert/dead_letters"
	selectOutbox     = "GET /select/outbox"
	updateOutbox     = "POST /update/outbox"
	postCharge       = "POST /charges"
	takeLock         = "POST /lock" // which is never free
)

// insertStatement returns the statement that stores an invoice.
func (d *design) insertStatement() string {
	switch {
	case d.Sink != toBalance:
		return "POST /insert/ledger"
	case d.Key:
		return "POST /add/balances/inbox"
	}
	return "POST /add/balances"
}

func (s *store) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	d := s.design
	body, err := io.ReadAll(r.Body)
	read := func(value any) bool { return err == nil && d.decode(body, value) == nil }
	var m message
	switch r.Method + " " + r.URL.Path {
	case d.statement(selectOutbox):
		json.NewEncoder(w).Encode(s.unsent())
	case takeLock:
		<-r.Context().Done()
	case d.statement(selectRate):
		fmt.Fprintf(w, `{"rate": %d}`, d.Rate)
	case d.statement(insertDeadLetter):
		var value []byte
		if read(&value) {
			s.addDeadLetter(value)
		}
	case d.statement(insertAudit):
		if read(&m.Order.ID) {
			s.addAudit(m.Order.ID)
		}
	case d.statement(updateOutbox):
		if read(&m) {
			s.markSent(m.Serial)
		}
	default:
		if d.Shape != "" && read(&m.Order) {
			s.project(r.Header.Get("Idempotency-Key"), m.Order)
		} else if r.Method != http.MethodGet && read(&m.Order) && !s.write(m.Order) && d.RejectsRepeat {
			w.WriteHeader(http.StatusConflict)
		}
		io.WriteString(w, "{}")
	}
}

// A row has no entry for a null.
type row map[string]string

func (r row) add(column string, n int) {
	old, _ := strconv.Atoi(r[column])
	r[column] = strconv.Itoa(old + n)
}

// table returns rows as the sweep sees them.
func (s style) table(name string, columns []string, rows []row) dependency.Table {
	t := dependency.Table{Name: s.word(name)}
	for _, c := range columns {
		isNumber := c == "cents" || c == "units" || c == "attempts"
		t.Columns = append(t.Columns, dependency.Column{Name: s.word(c), Numeric: isNumber, Integer: isNumber})
	}
	for _, r := range rows {
		cells := make([]*string, len(columns))
		for i, c := range columns {
			if value, ok := r[c]; ok {
				cells[i] = &value
			}
		}
		t.Rows = append(t.Rows, cells)
	}
	return t
}

// A database is a store whose tables the sweep reads.
type database struct{ *store }

func (db database) Tables(context.Context, func(string) bool) ([]dependency.Table, error) {
	db.mu.Lock()
	defer db.mu.Unlock()
	d := db.design
	var outbox, dead, audit []row
	for _, m := range db.outbox {
		if !m.Sent || d.Sink == toMarkedOutbox {
			outbox = append(outbox, row{"order_id": m.Order.ID, "sent": strconv.FormatBool(m.Sent)})
		}
	}
	for _, value := range db.dead {
		dead = append(dead, row{"value": `\x` + hex.EncodeToString(value)})
	}
	for _, id := range db.audit {
		audit = append(audit, row{"level": d.word(auditLevel), "order_id": id})
	}
	return append(db.invoiceTables(),
		d.table("outbox", []string{"order_id", "sent"}, outbox), d.table("dead_letters", []string{"value"}, dead), d.table("audit", []string{"level", "order_id"}, audit),
	), nil
}

func (db database) invoiceTables() []dependency.Table {
	d := db.design
	byTable := map[string][]row{}
	for _, o := range db.invoices {
		table := d.own("ledger", d.handler(o))
		byTable[table] = append(byTable[table], row{"order_id": o.ID, "cents": strconv.Itoa(o.Cents), "attempts": strconv.Itoa(o.Attempts)})
	}
	var counter []string
	if d.Attempts {
		counter = []string{"attempts"}
	}
	switch {
	case d.Shape != "":
		return db.readModelTables()
	case !d.hasTable():
		return nil
	case d.Sink != toBalance:
		var tables []dependency.Table
		for _, name := range d.ownNames("ledger") {
			tables = append(tables, d.table(name, append([]string{"order_id", "cents"}, counter...), byTable[name]))
		}
		return tables
	case d.Key:
		return []dependency.Table{db.balances(), d.table("inbox", append([]string{"order_id"}, counter...), byTable["ledger"])}
	}
	return []dependency.Table{db.balances()}
}

// balances has a row for each customer from the start.
func (db database) balances() dependency.Table {
	var rows []row
	for _, name := range customers {
		rows = append(rows, row{"customer": name, "cents": "0"})
	}
	for _, o := range db.added {
		rows[slices.Index(customers, o.Customer)].add("cents", o.Cents)
	}
	t := db.design.table("balances", []string{"customer", "cents"}, rows)
	t.Columns[0].Key = true
	return t
}
