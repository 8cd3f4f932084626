package services

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// saga has the choices of a service whose topics depend on each other. The zero value has none that do.
//
// Each topic has its own consumer. A record of a later topic is the reply to one of the topic before, so in production it never comes first.
// If it does, the service drops it.
type saga struct {
	Chains       int  // the number of records in each topic
	AsksForOrder bool // the user gives --in-order

	// No seed chooses these.
	IsLucky   bool   // no record comes too early in the runs without faults
	OnlyReply string // the id of the only record that needs the one before
	Waits     bool   // for the earlier record, in its poll loop, and does not drop the reply
}

// lacksEarlier reports whether an order needs one that has not had its effect. A write whose response is lost has had it.
func (w *world) lacksEarlier(o order) bool {
	if w.design.IsLucky && !w.hasFault {
		return false
	}
	if only := w.design.OnlyReply; only != "" && only != o.ID {
		return false
	}
	if _, isWritten := w.written.Load(o.Ref); isWritten || o.Ref == "" {
		return false
	}
	return !slices.ContainsFunc(w.store.written(), order{ID: o.Ref}.isSame)
}

// isComplete reports whether an order has come to the end of its way, and not to the dead letters.
func (w *world) isComplete(id string, last output, dead []order) bool {
	o := order{ID: id}
	return len(last.of(o)) > 0 && !slices.ContainsFunc(dead, o.isSame)
}

// sagaOf returns a design without a chosen flaw for an even seed. For an odd seed, the handler of one topic has one flaw.
func sagaOf(seed uint64) *design {
	r := rand.New(rand.NewPCG(seed, 7))
	g := saga{Chains: 4 + r.IntN(4), AsksForOrder: r.IntN(3) == 0}
	h := handlers{Handlers: 2 + r.IntN(2), By: byTopic}
	for n := range h.Handlers {
		h.handlerOf = append(h.handlerOf, slices.Repeat([]int{n}, g.Chains)...)
		h.hasOwn = append(h.hasOwn, n > 0 && r.IntN(2) == 0)
	}
	if seed%2 == 1 {
		h.Flawed, h.Flaw = r.IntN(h.Handlers), simtest.OneOf[flaw](r, "skips a failed write", "repeats work")
	}
	for {
		d := anyDesign(r).refine(r, styleOf(seed))
		d.Filters, d.Joins, d.Records = false, false, len(h.handlerOf)
		if d.Works == fullBatches || d.Works == timedBatches {
			continue // the sweep cannot tell a quiet consumer with a batch from one that is done
		}
		if d.chosenFlaws() == nil && (h.Flaw == "" || d.allowsOnly(h.Flaw)) {
			d.handlers, d.saga = h, g
			return d
		}
	}
}

var sagaSeeds = simulation{
	name: "sagas", title: "with topics that depend on each other", inCI: 4, first: 9200001, seeds: 60,
	maxWrongPasses: 0, maxCorrectFails: 0,
}

func TestSagas(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	sagaSeeds.run(t, func(t *testing.T, seed uint64) (*swept, score) {
		s := sweepDesign(t, sagaOf(seed), nil)
		return s, s.score()
	})
}

// TestFileOrder has a fault in the first file of a saga, after which the second file must not come too soon, or be blamed.
func TestFileOrder(t *testing.T) {
	for name, c := range map[string]struct {
		design design
		cell   string
		want   cell.Outcome
		state  result.State
	}{
		"a restart":                   {design{OnFailure: exitsAtFailure}, "STORE/before/cut/1", cell.ExactlyOnce, result.Passed},
		"a backlog":                   {design{}, "start/before/backlog/first@1", cell.ExactlyOnce, result.Passed},
		"a takeover":                  {design{Startup: 30 * time.Second}, "fetch/after/pause", cell.ExactlyOnce, result.Passed},
		"a long pause before a retry": {design{OnFailure: retriesLater, RetryAfter: 20 * time.Second}, "STORE/before/cut/1", cell.ExactlyOnce, result.Passed},
		"a retry after a minute":      {design{OnFailure: retriesLater, RetryAfter: time.Minute, Counts: true}, "STORE/before/cut/1", cell.ExactlyOnce, result.Passed},
		"a dead letter":               {design{OnFailure: movesFailure}, "STORE/before/cut/1", cell.Moved, result.Passed},
		"a blocked partition":         {design{OnBad: stopsAtBad}, "garbage", cell.Blocked, result.Passed},
		"a skipped write":             {design{OnFailure: skipsFailure}, "STORE/before/cut/1", cell.Lost, result.Failed},
		"the first file comes late":   {design{}, "lag", cell.Lost, result.Undecided},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.design.Sink, c.design.Key = toTable, true
			d := plain(c.design)
			d.saga, d.Records = saga{Chains: 4, AsksForOrder: true}, 8
			d.handlers = handlers{Handlers: 2, By: byTopic, handlerOf: []int{0, 0, 0, 0, 1, 1, 1, 1}, hasOwn: []bool{false, true}}
			s := sweepDesign(t, d, only(c.cell))
			isBug := c.design.OnFailure == skipsFailure
			if s.Cells[0].Outcome != c.want || s.State() != c.state {
				t.Fatalf("want %s, and %s:\n%s", c.want, c.state, s)
			}
			if isBug && (len(s.Cells[0].Problems) != 1 || s.Cells[0].Problems[0].Records != 1) {
				t.Errorf("want only the loss of the first record of a chain:\n%s", s)
			}
		})
	}
}
