package services

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A layout says how orders and invoices are put into records. With the zero value, a record is one of them in JSON.
type layout struct {
	Layout   layoutKind
	Prices   int  // how many different amounts the orders have; 0 if all differ
	ShortIDs bool // an item has an id such as 7
	Encoding encoding
	Stamp    stamp

	lists []list // the input, with itemLists
}

type layoutKind string

const (
	itemLists      layoutKind = "lists"   // an input record has orders as its items, and each has its own output
	binaryOutputs  layoutKind = "binary"  // an output has an Encoding
	idInHeader     layoutKind = "header"  // the value of an output has no id
	batchedOutputs layoutKind = "batches" // an output has the invoices of a batch as its items
)

// A list is a record with items.
type list struct {
	Items []order `json:"items"`
}

// laterItems is the handler of all items but the first of a list, so that only they can have a flaw.
const laterItems = 1

// centsOf returns the amount of the nth order, from 1.
func (d *design) centsOf(n int) int {
	if d.Prices > 0 {
		n = 1 + n%d.Prices
	}
	return d.amount(n)
}

// withLists makes the input: a list of each size.
func (d *design) withLists(sizes ...int) *design {
	d.Layout, d.hasOwn = itemLists, []bool{false, false}
	for _, size := range sizes {
		d.handlerOf = append(d.handlerOf, 0)
		d.handlerOf = append(d.handlerOf, slices.Repeat([]int{laterItems}, size-1)...)
	}
	d.Records = len(d.handlerOf)
	orders := d.orders()
	for i := 0; d.ShortIDs && i < len(orders); i++ {
		orders[i].ID = strconv.Itoa(i + 1)
	}
	for _, size := range sizes {
		d.lists, orders = append(d.lists, list{orders[:size]}), orders[size:]
	}
	return d
}

// ordersOf returns the orders in an input record, or nil for a bad record.
func (d *design) ordersOf(r *kgo.Record) []order {
	if d.Layout == itemLists {
		return d.itemsOf(r)
	}
	if o, ok := d.parse(r); ok {
		return []order{o}
	}
	return nil
}

func (s style) itemsOf(r *kgo.Record) []order {
	var l list
	if s.decode(r.Value, &l) != nil {
		return nil
	}
	return l.Items
}

// publishBatch writes one output for a batch of records.
func (s *service) publishBatch(batch []*kgo.Record) {
	var orders []order
	for _, r := range batch {
		orders = append(orders, s.ordersOf(r)...)
	}
	s.sleep(s.WorkTime)
	rate, attempts := s.rateOf(s.design, orders[0]), 0
	s.attempt(s.design, orders[0], func() error {
		attempts++
		var output list
		for _, o := range orders {
			output.Items = append(output.Items, s.invoice(o, rate, attempts))
		}
		return s.produce(invoicesTopic, s.encode(output))
	})
	for _, r := range batch {
		s.done(r)
	}
}

// layoutOf returns a design without a chosen flaw for an even seed, and with a single one for an odd seed.
// Four seeds in a row have the same kind of layout, so that each kind is as often wrong as correct, with each kind of names.
func layoutOf(seed uint64) *design {
	r := rand.New(rand.NewPCG(seed, 5))
	kinds := []layoutKind{itemLists, binaryOutputs, idInHeader, batchedOutputs, itemLists}
	l := layout{Layout: kinds[seed/4%uint64(len(kinds))], Prices: simtest.OneOf(r, 0, 1, 3)}
	h, ownFlaws := handlers{}, int(seed%2)
	switch l.Layout {
	case itemLists:
		l.ShortIDs = r.IntN(2) == 0
		if seed%2 == 1 && r.IntN(4) > 0 {
			h = handlers{Flawed: laterItems, Flaw: simtest.OneOf[flaw](r, "skips a failed write", "repeats work")}
			ownFlaws = 0
		}
	case binaryOutputs:
		l.Encoding, l.Stamp = simtest.OneOf(r, avro, protobuf), simtest.OneOf(r, "", timeStamp, randomID)
	}
	for {
		d := anyDesign(r).refine(r, styleOf(seed))
		d.layout, d.Joins = l, false
		if !d.fitsLayout() || len(d.chosenFlaws()) != ownFlaws {
			continue
		}
		if h.Flaw != "" && !d.allowsOnly(h.Flaw) {
			continue
		}
		if l.Layout != itemLists {
			return d
		}
		d.handlers, d.Filters = h, false
		return d.withLists(listSizes(r, d.Records)...)
	}
}

func (d *design) fitsLayout() bool {
	if d.Layout == itemLists {
		return true
	}
	if d.Layout != batchedOutputs {
		return d.Sink == toTopic
	}
	if d.OnFailure == movesFailure {
		return false // a dead letter of the model has only one order
	}
	return d.Sink == toTopic && d.BatchSize > 0
}

// listSizes returns the number of items in each record. A sixth, half or five sixths of the records have more than one.
func listSizes(r *rand.Rand, records int) []int {
	sizes, most := slices.Repeat([]int{1}, records), simtest.OneOf(r, 2, 4)
	for _, i := range r.Perm(records)[:records*simtest.OneOf(r, 1, 3, 5)/6] {
		sizes[i] = 2 + r.IntN(most-1)
	}
	return sizes
}

// in names a mistake among the services of one kind, such as a layout.
func in[K ~string](kind K, m mistake) mistake { return m + " with " + mistake(kind) }

// scoreIn returns the score of a sweep, and also counts its verdict among the services of one kind.
func scoreIn[K ~string](kind K, s *swept) score {
	all := s.score()
	for _, m := range []mistake{correctFails, wrongPasses} {
		for _, what := range all[m] {
			all.add(in(kind, m), what)
		}
	}
	return all
}

var layoutSeeds = simulation{
	name: "layouts", title: "lists, binary outputs, headers and batches", inCI: 16, first: 7000001, seeds: 200,
	maxWrongPasses: 6, maxCorrectFails: 2,
	never: []mistake{wrongLabel, in(binaryOutputs, correctFails), in(idInHeader, correctFails), in(batchedOutputs, correctFails)},
}

func TestLayouts(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	layoutSeeds.run(t, func(t *testing.T, seed uint64) (*swept, score) {
		d := layoutOf(seed)
		s := sweepDesign(t, d, nil)
		return s, scoreIn(d.Layout, s)
	})
}
