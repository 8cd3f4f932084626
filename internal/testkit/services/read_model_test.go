package services

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A readModel has the choices of a service whose records overwrite each other. Its orders are events about customers. The zero value only adds.
type readModel struct {
	IsSorted bool // its table returns the rows in the same order each time; no seed has it

	Shape    shape
	Events   int  // the most of one customer
	OwnIDs   bool // each event has an id, which no row has
	OldRows  bool // every second customer has a row before the input, and so have some that no event names
	Children bool // each event also replaces the customer's rows in a second table
	Apart    bool // in a transaction of its own; only that one has a flaw in OnFailure
	Merges   bool // of a batch, it writes only the last event of each customer
	Versions bool // the store rejects a write that is older than its last one

	events []order
}

// A shape is what an event does to the row of its customer.
type shape string

const (
	upserts   shape = "upserts"   // an amount
	statuses  shape = "statuses"  // the type of the event
	documents shape = "documents" // one member of a JSON document
	deletes   shape = "deletes"   // as upserts, but the last event of every second customer deletes the row
)

const closingEvent = "closed"

// The statements of a read model.
const (
	upsertParent    = "POST /update/balances/set/cents"
	deleteParent    = "POST /delete/balances"
	replaceChildren = "POST /update/stock/set/units"
)

// maxPollRecords keeps a batch far smaller than the input, as it is in production.
const maxPollRecords = 5

func customerName(n int) string { return fmt.Sprint("c-", 101+n) }

// withEvents makes the input. The events of the customers are mixed, as in a real topic.
func (d *design) withEvents(r *rand.Rand) *design {
	var lives [][]order
	for n := range 5 {
		var life []order
		for i := range d.Events - r.IntN(2) {
			life = append(life, d.event(r, n, i))
		}
		if d.Shape == deletes && n%2 == 0 {
			life = append(life, order{Customer: customerName(n), Type: d.word(closingEvent)})
		}
		lives = append(lives, life)
	}
	for len(lives) > 0 {
		n := r.IntN(len(lives))
		o := lives[n][0]
		if d.OwnIDs {
			o.ID = fmt.Sprintf("o-%02d", len(d.events)+1)
		}
		d.events, lives[n] = append(d.events, o), lives[n][1:]
		lives = slices.DeleteFunc(lives, func(life []order) bool { return len(life) == 0 })
	}
	d.Records = len(d.events)
	return d
}

func (d *design) event(r *rand.Rand, customer, nth int) order {
	o := order{Customer: customerName(customer), Cents: 500 + r.IntN(9000), Type: d.word(eventTypes[0])}
	switch d.Shape {
	case statuses:
		o.Cents, o.Type = 0, d.word(eventTypes[nth])
	case documents:
		o.Type = d.word(eventTypes[r.IntN(2)])
	}
	return o
}

// statementsFor returns the transactions of an event.
func (d *design) statementsFor(o order) []string {
	parent := upsertParent
	if o.Type == d.word(closingEvent) {
		parent = deleteParent
	}
	switch {
	case d.Apart:
		return []string{parent, replaceChildren}
	case d.Children:
		return []string{parent + "/stock"}
	}
	return []string{parent}
}

// A position names one transaction of one record. It reaches the store in a header, and shares no word with the input.
type position struct {
	partition int32
	offset    int64
	part      int
}

const positionFormat = "p%dq%dr%d"

// project is work for a read model.
func (s *service) project(r *kgo.Record) {
	o, _ := s.parse(r)
	if s.Commits == beforeWork {
		s.consumer.commit(offsets{r.Partition: r.Offset + 1})
	}
	s.sleep(s.WorkTime)
	statements := s.statementsFor(o)
	for part, statement := range statements {
		d := *s.design
		write := func() error {
			return s.call(statement, fmt.Sprintf(positionFormat, r.Partition, r.Offset, part), o, nil)
		}
		if part < len(statements)-1 {
			d.OnFailure = retries
		}
		if d.OnFailure != retriesBehind {
			s.attempt(&d, o, write)
		} else if write() != nil {
			d.OnFailure = retries
			s.spawn(func() {
				s.sleep(s.RetryAfter)
				s.attempt(&d, o, write)
				s.done(r)
			})
			return
		}
	}
	s.done(r)
}

// merge writes the last event of each customer in a batch, and then takes the others for done.
func (s *service) merge(batch []*kgo.Record) {
	var replaced []*kgo.Record
	for i, r := range batch {
		if slices.ContainsFunc(batch[i+1:], func(later *kgo.Record) bool { return bytes.Equal(later.Key, r.Key) }) {
			replaced = append(replaced, r)
		} else {
			s.project(r)
		}
	}
	for _, r := range replaced {
		s.world.store.noteMerged(r)
		s.done(r)
	}
}

// A write is a transaction that has reached the store.
type write struct {
	position
	event order
}

// target names what a write replaces.
func (d *design) target(w write) string {
	if d.Shape == documents && w.part == 0 {
		return w.event.Customer + w.event.Type
	}
	return fmt.Sprint(w.event.Customer, " ", w.part)
}

func (s *store) project(header string, o order) {
	s.mu.Lock()
	defer s.mu.Unlock()
	w := write{event: o}
	fmt.Sscanf(header, positionFormat, &w.partition, &w.offset, &w.part)
	s.handled = append(s.handled, w.position)
	s.apply(w)
	if s.design.Children && !s.design.Apart {
		w.part++
		s.apply(w)
	}
}

func (s *store) apply(w write) {
	if !s.design.Versions || !s.hasNewer(w) {
		s.writes = append(s.writes, w)
	}
}

func (s *store) hasNewer(w write) bool {
	return slices.ContainsFunc(s.writes, func(other write) bool { return other.offset > w.offset && s.design.target(other) == s.design.target(w) })
}

func (s *store) noteMerged(r *kgo.Record) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.handled = append(s.handled, position{r.Partition, r.Offset, 0}, position{r.Partition, r.Offset, 1})
}

// readModelTables plays the writes in the order of their arrival.
func (db database) readModelTables() []dependency.Table {
	d := db.design
	parents, children := map[string]row{}, map[string][]row{}
	for n := 1; d.OldRows && n < 12; n += 2 {
		parents[customerName(n)] = row{"customer": customerName(n), "cents": "7", "status": d.word(statusNew)}
	}
	for _, w := range db.writes {
		o := w.event
		switch isClosed := o.Type == d.word(closingEvent); {
		case w.part == 0 && isClosed:
			delete(parents, o.Customer)
		case w.part == 0:
			parents[o.Customer] = d.updated(parents[o.Customer], o)
		case isClosed:
			delete(children, o.Customer)
		default:
			child := func(units int) row { return row{"customer": o.Customer, "type": o.Type, "units": strconv.Itoa(units)} }
			children[o.Customer] = []row{child(o.Cents), child(1)}[:1+o.Cents%2]
		}
	}
	rows := slices.Collect(maps.Values(parents))
	if d.IsSorted {
		slices.SortFunc(rows, func(a, b row) int { return strings.Compare(a["customer"], b["customer"]) })
	}
	parent := d.table("balances", []string{"customer", "cents", "status", "payload"}, rows)
	parent.Columns[0].Key = true
	return []dependency.Table{parent, d.table("stock", []string{"customer", "type", "units"}, slices.Concat(slices.Collect(maps.Values(children))...))}
}

// updated returns a row after an event. old may be nil.
func (d *design) updated(old row, o order) row {
	r := row{"customer": o.Customer}
	maps.Copy(r, old)
	switch d.Shape {
	case statuses:
		r["status"] = o.Type
	case documents:
		document := map[string]int{}
		json.Unmarshal([]byte(r["payload"]), &document)
		document[o.Type] = o.Cents
		r["payload"] = string(d.encode(document))
	default:
		r["cents"] = strconv.Itoa(o.Cents)
	}
	return r
}

// auditReadModel finds each record that the service has dropped, whatever the rows are in the end, and each write that has replaced a newer one for good.
func (w *world) auditReadModel() *ledger {
	l, d := &ledger{}, w.design
	last := map[string]write{}
	for _, one := range w.store.writes {
		last[d.target(one)] = one
	}
	for partition := range int32(d.Partitions) {
		next := w.nextStart(ordersTopic, partition)
		for _, r := range w.read(ordersTopic, partition) {
			if r.Offset >= next || w.hasDeadLetter(r.Value) {
				continue
			}
			o, ok := w.parse(r)
			name := fmt.Sprint(partition, ":", r.Offset)
			if !ok && d.OnBad == movesBad {
				l.Lost = append(l.Lost, "a bad record")
			}
			for part := 0; ok && part < len(d.statementsFor(o)); part++ {
				own := write{position{partition, r.Offset, part}, o}
				if !slices.Contains(w.store.handled, own.position) {
					l.Lost = append(l.Lost, name)
				} else if slices.Contains(w.store.writes, own) && last[d.target(own)].offset < r.Offset {
					l.Wrong = append(l.Wrong, name)
				}
			}
		}
	}
	return l
}

// readModelOf returns a design without a chosen flaw for an even seed, and with a single one for an odd seed.
func readModelOf(seed uint64) *design {
	r := rand.New(rand.NewPCG(seed, 4))
	oneIn := func(n int) bool { return r.IntN(n) == 0 }
	var want []flaw
	if seed%2 == 1 {
		want = []flaw{simtest.OneOf[flaw](r, "commits before the work", "commits before the work", "skips a failed write", "skips a failed write", "commits what is fetched",
			"commits while a retry waits", "retries an old event after a newer one", "drops the batch of a bad record", "begins at the end")}
	}
	for {
		d := anyDesign(r)
		if d.Sink != toTable || d.Works == inPool {
			continue
		}
		d.style, d.Key, d.Filters, d.Joins = styleOf(seed), true, false, false
		d.readModel = readModel{
			Shape: simtest.OneOf(r, upserts, statuses, documents, deletes), Events: simtest.OneOf(r, 2, 4, 5, 6, 6), OwnIDs: oneIn(2), OldRows: oneIn(3), Children: oneIn(3), Versions: oneIn(3),
		}
		d.Apart = d.Children && oneIn(2)
		d.Merges = d.Works != inLine && d.Shape != documents && oneIn(2)
		if oneIn(8) {
			d.OnFailure, d.RetryAfter = retriesBehind, time.Duration(1+r.IntN(8))*time.Second
		}
		if slices.Equal(d.chosenFlaws(), want) {
			return d.withEvents(r)
		}
	}
}

// silentPasses is wrongPasses for a result that does not say that a loss may be hidden.
const silentPasses mistake = "silent-passes"

var readModelSeeds = simulation{
	name: "read_models", title: "read models", inCI: 6, first: 6100001, seeds: 200,
	maxWrongPasses: 10, maxCorrectFails: 4, never: []mistake{noVerdict, wrongLabel},
}

func TestReadModels(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	readModelSeeds.run(t, func(t *testing.T, seed uint64) (*swept, score) {
		s := sweepDesign(t, readModelOf(seed), nil)
		all := s.score()
		if all[wrongPasses] != nil && !s.mayHideLoss() {
			all.add(silentPasses, string(s.model.flaws()[0]))
		}
		return s, all
	})
}
