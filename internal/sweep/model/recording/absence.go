package recording

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/program/lifecycle"
)

// An Absence is a member that has not taken part in a rebalance, and that its group has lost.
type Absence struct {
	Life     int           // an index of trace.State.Lives
	Assigned int           // of that life, at that time
	Waited   time.Duration // for its join
	Timeout  time.Duration // how long Kafka would have waited
}

// StaysOutOfGroup reports whether a process has lived on without its group.
func (r *Recording) StaysOutOfGroup() bool {
	a := r.Absence
	return a != nil && r.Trace.Lives[a.Life].Assigned == a.Assigned && r.Life(a.Life).End != lifecycle.Exited
}
