package fencepost

import (
	"fmt"
	"path"
	"time"
)

// A Cell is one case of a sweep: one fault on one of the producer's requests.
type Cell struct {
	API      string `json:"api"`      // produce, init_producer_id, offset_commit or end_txn
	Phase    string `json:"phase"`    // before or after the broker handles the request
	Fault    string `json:"fault"`    // disconnect, drop, retriable, fatal, delay, crash or move
	Position string `json:"position"` // first, middle, last or each
	Rule     string `json:"rule"`     // the fault rule

	// Deprecated: Use Phase, Fault and Rule.
	Place, Trouble, Sentence string `json:"-"`
}

// Name returns api/phase/fault/position, such as produce/after/disconnect/each.
func (c Cell) Name() string {
	c = c.withDeprecated()
	return c.API + "/" + c.Phase + "/" + c.Fault + "/" + c.Position
}

// Matches reports whether a pattern matches the name of the cell, such as produce/after/*/*, or
// one part of the name, such as disconnect. Patterns are those of path.Match.
func (c Cell) Matches(pattern string) bool {
	c = c.withDeprecated()
	for _, name := range []string{c.Name(), c.API, c.Phase, c.Fault, c.Position} {
		if ok, _ := path.Match(pattern, name); ok {
			return true
		}
	}
	return false
}

// A faultKind is a fault of the sweep, with its action for each API.
type faultKind struct{ name, produce, init string }

// clusterFaults returns the faults that need several brokers. A producer id has no leader, so InitProducerId cannot
// move it. In a real cluster no leader can be moved.
func (w Workload) clusterFaults() (kinds []faultKind) {
	if w.Brokers > 1 {
		kinds = append(kinds, faultKind{"crash", "crash 500ms", "crash 500ms"})
	}
	if w.Brokers > 1 && !w.Upstream {
		kinds = append(kinds, faultKind{"move", "move", ""})
	}
	return kinds
}

// faultKinds returns the faults of the sweep. The errors are ones that brokers really return in
// such a situation.
func (w Workload) faultKinds(delay time.Duration) []faultKind {
	delayAction := fmt.Sprintf("delay %s", delay)
	return append([]faultKind{
		{"disconnect", "disconnect", "disconnect"},
		{"drop", "drop", "drop"},
		{"retriable", "error NOT_LEADER_OR_FOLLOWER", "error COORDINATOR_LOAD_IN_PROGRESS"},
		{"fatal", "error INVALID_RECORD", "error CLUSTER_AUTHORIZATION_FAILED"},
		{"delay", delayAction, delayAction},
	}, w.clusterFaults()...)
}

// SweepCells returns the cells for a workload. Each fault fires before or after the broker handles the first, the
// middle or the last Produce or InitProducerId request, or the first attempt of every batch. With several brokers, the
// faults crash and move are added. They also fire on OffsetCommit and EndTxn.
func SweepCells(w Workload, delay time.Duration) (cells []Cell) {
	add := func(api, phase string, f faultKind, position, rule string) {
		cells = append(cells, Cell{API: api, Phase: phase, Fault: f.name, Position: position, Rule: rule}.withDeprecated())
	}
	phases := []string{"before", "after"}
	for _, phase := range phases {
		produces, _ := w.requests(phase)
		for _, f := range w.faultKinds(delay) {
			rule := fmt.Sprintf("%s %s produce attempt=1", f.produce, phase)
			for _, at := range positions(produces) {
				add("produce", phase, f, at.name, rule+at.condition())
			}
			if produces > 1 {
				add("produce", phase, f, "each", rule+" times=all")
			}
		}
	}
	for _, phase := range phases {
		_, inits := w.requests(phase)
		for _, f := range w.faultKinds(delay) {
			if f.init == "" {
				continue
			}
			for _, at := range positions(inits) {
				add("init_producer_id", phase, f, at.name, fmt.Sprintf("%s %s init_producer_id%s", f.init, phase, at.condition()))
			}
		}
	}
	for _, phase := range phases {
		for _, f := range w.clusterFaults() {
			for _, at := range positions(w.Commits) {
				add("offset_commit", phase, f, at.name, fmt.Sprintf("%s %s offset_commit%s", f.produce, phase, at.condition()))
			}
			for _, at := range positions(w.TxnEnds) {
				add("end_txn", phase, f, at.name, fmt.Sprintf("%s %s end_txn%s", f.produce, phase, at.condition()))
			}
		}
	}
	return cells
}

// A position is one of the requests that a producer sends.
type position struct {
	name string
	nth  int // counted from 1
}

// condition returns the condition of a fault rule that selects the request.
func (p position) condition() string {
	if p.nth == 1 {
		return "" // rules fire on the first match
	}
	return fmt.Sprintf(" nth=%d", p.nth)
}

// positions returns the first, the middle and the last of n requests, without repetitions.
func positions(n int) (all []position) {
	if n > 0 {
		all = append(all, position{"first", 1})
	}
	if n > 2 {
		all = append(all, position{"middle", (n + 1) / 2})
	}
	if n > 1 {
		all = append(all, position{"last", n})
	}
	return all
}
