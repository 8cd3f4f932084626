package services

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
)

// handlers has the choices of a service that does not treat all orders alike. The zero value has one handler.
type handlers struct {
	Handlers int
	By       selector
	Depends  bool // a later handler works as the first one does until the order before its own is done

	handlerOf []int  // of each order
	hasOwn    []bool // whether a handler has its own topic, table or route, or else its own query

	Flawed int // the handler with the Flaw
	Flaw   flaw
}

// A selector is what chooses the handler of an order.
type selector string

const (
	byTopic  selector = "topic"
	byField  selector = "field"
	byHeader selector = "header"
	byState  selector = "state" // a row that no input shows, so each handler has calls of its own
)

var eventTypes = []string{"placed", "refunded", "amended", "disputed", "renewed", "waived"}

// handlerFlaws are the flaws that one handler can have. Each function plants one, and reports whether the design allows it.
var handlerFlaws = map[flaw]func(*design) bool{
	"skips a failed write":     func(d *design) bool { d.OnFailure = skipsFailure; return d.Commits != never },
	"checks only the status":   func(d *design) bool { d.IgnoresBody = true; return d.HasResponse },
	"goes on without the rate": func(d *design) bool { d.DefaultsRate = true; return d.Rate > 0 },
	"repeats work":             func(d *design) bool { d.Key = false; return true },
	"adds to a balance again":  func(d *design) bool { d.AddsAgain = true; return d.Sink == toBalance && d.Key && !d.AtLeastOnce },
	"adds the amount again in a retry": func(d *design) bool {
		d.AddsAtRetry = true
		return (d.OnFailure == retries || d.OnFailure == retriesLater) && d.Sink != toFile && (d.Sink != toBalance || !d.AtLeastOnce)
	},
}

// number returns the index of an order.
func (o order) number() int {
	n, _ := strconv.Atoi(strings.TrimPrefix(o.ID, "o-"))
	return n - 1
}

func (h *handlers) handler(o order) int {
	if h.handlerOf == nil {
		return 0
	}
	return h.handlerOf[o.number()]
}

// of returns the design by which an order is handled.
func (d *design) of(o order) *design {
	if d.handler(o) != d.Flawed {
		return d
	}
	return d.flawed()
}

// flawed returns the design of the handler with the flaw.
func (d *design) flawed() *design {
	if d.Flaw == "" {
		return d
	}
	flawed := *d
	handlerFlaws[d.Flaw](&flawed)
	return &flawed
}

// own returns the name of a topic, a table or a route as a handler has it.
func (d *design) own(name string, handler int) string {
	if handler == 0 || !d.hasOwn[handler] || !slices.Contains([]sink{toTopic, toTable, toAPI}, d.Sink) {
		return name
	}
	return name + "_" + eventTypes[handler]
}

// ownNames returns the names that all handlers have for a topic, a table or a route.
func (d *design) ownNames(name string) (all []string) {
	for h := range max(1, d.Handlers) {
		if own := d.own(name, h); !slices.Contains(all, own) {
			all = append(all, own)
		}
	}
	return all
}

// inputOf returns the topic with the orders of a handler.
func (d *design) inputOf(handler int) string {
	if d.By != byTopic || handler == 0 {
		return ordersTopic
	}
	return ordersTopic + "-" + eventTypes[handler]
}

func (d *design) inputs() (all []string) {
	for h := range max(1, d.Handlers) {
		all = append(all, d.inputOf(h))
	}
	return slices.Compact(all)
}

func groupOf(input string) string { return mainGroup + strings.TrimPrefix(input, ordersTopic) }

// isRare reports whether the flawed handler gets at most a fifth of the orders.
func (d *design) isRare() bool {
	own := slices.DeleteFunc(slices.Clone(d.handlerOf), func(h int) bool { return h != d.Flawed })
	return d.Flaw != "" && 5*len(own) <= d.Records
}

// choose makes the queries that come before the work, and returns the design of that work.
func (s *service) choose(o order) *design {
	ask := func(table string) {
		for s.call("GET /select/"+table, "", o.ID, nil) != nil {
			s.sleep(backoff)
		}
	}
	if s.By == byState {
		ask("states")
	}
	h := s.handler(o)
	if h > 0 && s.hasOwn[h] && s.own("", h) == "" {
		ask(eventTypes[h])
	}
	if _, isDone := s.world.done.Load(o.number() - 1); s.Depends && h > 0 && o.number() > 0 && !isDone {
		ask("earlier")
		return s.design
	}
	return s.of(o)
}

// handlerInputs returns the flags for the orders of a design with handlers.
func (d *design) handlerInputs(t *testing.T) (flags []string) {
	for _, topic := range d.inputs() {
		var records []map[string]any
		for _, o := range d.orders() {
			r := map[string]any{"value": string(d.encode(o))}
			if d.By == byHeader {
				r["headers"] = map[string]string{d.word("type"): d.word(eventTypes[d.handler(o)])}
			}
			if d.inputOf(d.handler(o)) == topic {
				records = append(records, r)
			}
		}
		flags = append(flags, writeInput(t, style{}, d.topic(topic), [][]map[string]any{records}))
	}
	return flags
}

// handlersOf returns a design without a chosen flaw for an even seed. For an odd seed, one handler has one flaw.
func handlersOf(seed uint64) *design {
	r := rand.New(rand.NewPCG(seed, 3))
	h := handlers{Handlers: 1 + r.IntN(len(eventTypes)), By: simtest.OneOf(r, byTopic, byField, byHeader, byState), Depends: r.IntN(3) == 0}
	h.handlerOf = make([]int, 4+r.IntN(12))
	h.hasOwn = []bool{false}
	for n := 1; n < h.Handlers; n++ {
		h.handlerOf = append(h.handlerOf, slices.Repeat([]int{n}, simtest.OneOf(r, 1, 1, 2, 3, 4, 6))...)
		h.hasOwn = append(h.hasOwn, h.By == byState || r.IntN(2) == 0)
	}
	r.Shuffle(len(h.handlerOf), func(i, j int) { h.handlerOf[i], h.handlerOf[j] = h.handlerOf[j], h.handlerOf[i] })
	if seed%2 == 1 {
		h.Flawed = r.IntN(h.Handlers)
		h.Flaw = simtest.OneOf[flaw](r, "skips a failed write", "skips a failed write", "repeats work", "repeats work", "checks only the status",
			"goes on without the rate", "adds to a balance again", "adds the amount again in a retry")
	}
	for {
		d := anyDesign(r).refine(r, styleOf(seed))
		d.Filters, d.Joins, d.Records = false, false, len(h.handlerOf)
		if d.chosenFlaws() == nil && (h.Flaw == "" || d.allowsOnly(h.Flaw)) {
			d.handlers = h
			return d
		}
	}
}

// allowsOnly reports whether a handler can have a flaw, and then has no other.
func (d *design) allowsOnly(f flaw) bool {
	flawed := *d
	return handlerFlaws[f](&flawed) && slices.Equal(flawed.chosenFlaws(), []flaw{f})
}

// rarePasses is wrongPasses for a flaw in a rare handler.
const rarePasses mistake = "rare-passes"

var handlerSeeds = simulation{
	name: "handlers", title: "with handlers", inCI: 6, first: 5000001, seeds: 200,
	maxWrongPasses: 8, maxCorrectFails: 1,
}

func TestHandlers(t *testing.T) {
	var starts atomic.Int64
	handlerSeeds.run(t, func(t *testing.T, seed uint64) (*swept, score) {
		d := handlersOf(seed)
		s := sweepDesign(t, d, func(o *sweep.Options) {
			o.Recorded = func(r *recording.Recording) { starts.Add(int64(len(r.Lives))) }
		})
		all := s.score()
		if d.isRare() && s.Passed() {
			all.add(rarePasses, string(d.Flaw))
		}
		t.Logf("seed %d: %d handlers, %d cells", seed, d.Handlers, len(s.Cells))
		return s, all
	})
	t.Logf("%d starts of a process", starts.Load())
}
