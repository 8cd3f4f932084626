package recording

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/lifecycle"
)

// An Absence is a member that has not taken part in a rebalance, and that its group has lost.
type Absence struct {
	Group    string
	Life     int           // an index of trace.State.Lives
	Assigned int           // of that life, at that time
	Waited   time.Duration // for its join
	Timeout  time.Duration // how long Kafka would have waited
}

// Lasts reports whether the process has got no assignment since. a may be nil.
func (a *Absence) Lasts(state *trace.State) bool {
	return a != nil && state.Lives[a.Life].Assigned == a.Assigned
}

// StaysOutOfGroup reports whether a process has lived on without its group.
func (r *Recording) StaysOutOfGroup() bool {
	return r.Absence.Lasts(&r.Trace) && r.Life(r.Absence.Life).End != lifecycle.Exited
}
