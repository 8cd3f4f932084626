package stage

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// This file tells a program that starts slowly from one that waits. On a busy machine a JVM may take ten times as long as in the run without
// faults, but it uses the processor all the time.

// A cpuWatch follows the CPU time of one process.
type cpuWatch struct {
	sampled time.Time
	cpu     time.Duration
	unknown bool      // the system does not report it
	busy    time.Time // when it was last seen busy
}

// LastBusy returns when the process was last seen to use the processor, and reports whether the system knows that. It looks once a second.
func (in *Instance) LastBusy() (at time.Time, known bool) {
	w := &in.watch
	if in.IsAlive() && time.Since(w.sampled) >= pace.BusyInterval {
		u, known := in.group.Usage()
		if u.CPU-w.cpu > pace.BusyCPU {
			w.busy = time.Now()
		}
		w.sampled, w.cpu, w.unknown = time.Now(), u.CPU, !known
	}
	return w.busy, !w.unknown
}

// lastStarting returns when an instance was last busy before it had any partition.
func (s *Stage) lastStarting(state *trace.State) (last time.Time) {
	for _, in := range []*Instance{s.First, s.Second} {
		started, _, _ := in.Times()
		l := state.Current(in.Number)
		if isStarting := l.Assigned == 0 && len(l.Positions) == 0; isStarting && len(s.Input.Ends()) > 0 && time.Since(started) < pace.MaxBusyStart {
			in.LastBusy()
		}
		if in.watch.busy.After(last) {
			last = in.watch.busy
		}
	}
	return last
}
