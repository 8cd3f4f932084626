package stage

import (
	"bytes"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// This file tells a program that starts slowly from one that waits. On a busy machine a JVM may take ten times as long as in the run without
// faults, but it uses the processor all the time. A program in a migration usually logs its steps.

// A cpuWatch follows the CPU time of one process.
type cpuWatch struct {
	sampled time.Time
	cpu     time.Duration
	unknown bool      // the system reports at most a lower bound
	busy    time.Time // when it was last seen busy

	computing time.Time // the same with pace.ComputingCPU

	starting time.Time // its last sign before it had any partition
}

// LastBusy returns when the process was last seen to use the processor, and reports whether the system knows that. It looks once a second.
func (in *Instance) LastBusy() (at time.Time, known bool) {
	w := &in.watch
	if in.IsAlive() && time.Since(w.sampled) >= pace.BusyInterval {
		u, known := in.group.Usage()
		if u.CPU-w.cpu > pace.BusyCPU {
			w.busy = time.Now()
		}
		used := time.Duration(float64(u.CPU-w.cpu) * pace.BusyInterval.Seconds() / time.Since(w.sampled).Seconds())
		if used > pace.ComputingCPU || used > pace.BusyCPU && in.isCrowded() {
			w.computing = time.Now()
		}
		w.sampled, w.cpu, w.unknown = time.Now(), u.CPU, !known
	}
	return w.busy, !w.unknown
}

// LastComputing is LastBusy for more than a process needs to wait for work.
func (in *Instance) LastComputing() time.Time {
	in.LastBusy()
	return in.watch.computing
}

// CPUSinceLook returns the CPU time that the process has used since the last look of LastBusy.
func (in *Instance) CPUSinceLook() time.Duration {
	if !in.IsAlive() {
		return 0
	}
	u, _ := in.group.Usage()
	return u.CPU - in.watch.cpu
}

// isCrowded reports whether the machine gives a process only a part of the processor time that it wants.
func (in *Instance) isCrowded() bool {
	machine, ok := in.commands.machine.(interface{ IsCrowded() bool })
	return ok && machine.IsCrowded()
}

// IsComputing reports whether the process has used much of the processor in one of the last two looks.
func (in *Instance) IsComputing() bool {
	return time.Since(in.LastComputing()) < 2*pace.BusyInterval+pace.SlowTick && in.IsAlive()
}

// maxLineShapes is the number of different lines of one process that count as new, and maxLineShape the bytes of each that count.
const maxLineShapes, maxLineShape = 10_000, 200

// A logWatch follows when a process has last printed a line of a new kind. A client without a server repeats its error for ever, so words with a
// digit do not count: they are times, ids and counters.
type logWatch struct {
	mu      sync.Mutex
	line    []byte // the start of the current one
	seen    map[string]bool
	lastNew time.Time
}

func (w *logWatch) reset() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.line, w.seen, w.lastNew = nil, map[string]bool{}, time.Time{}
}

func (w *logWatch) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for part := range bytes.Lines(p) {
		w.line = append(w.line, part[:min(len(part), maxLineShape-len(w.line))]...)
		if part[len(part)-1] != '\n' {
			break
		}
		words := slices.DeleteFunc(strings.Fields(string(w.line)), func(word string) bool { return strings.ContainsAny(word, "0123456789") })
		if len(w.line) == maxLineShape && len(words) > 0 { // the last word may have lost its digits
			words = words[:len(words)-1]
		}
		if shape := strings.Join(words, " "); !w.seen[shape] && len(w.seen) < maxLineShapes {
			w.seen[shape], w.lastNew = true, time.Now()
		}
		w.line = w.line[:0]
	}
	return len(p), nil
}

// LastLog returns when the process has last printed something new while it may have been starting, or the zero time.
func (in *Instance) LastLog() time.Time {
	started, _, _ := in.Times()
	in.log.mu.Lock()
	defer in.log.mu.Unlock()
	return slices.MinFunc([]time.Time{in.log.lastNew, started.Add(pace.MaxBusyStart)}, time.Time.Compare)
}

// LastSign is LastBusy, but a new line of output counts, too.
func (in *Instance) LastSign() (at time.Time, known bool) {
	at, known = in.LastBusy()
	return slices.MaxFunc([]time.Time{at, in.LastLog()}, time.Time.Compare), known
}

// lastStarting returns when an instance that is going to read has last given a sign before it had any partition.
func (s *Stage) lastStarting(state *trace.State) (last time.Time) {
	readers := []*Instance{s.Second}
	if len(s.Input.Ends()) > 0 {
		readers = append(readers, s.Reader)
	}
	for _, in := range readers {
		started, _, _ := in.Times()
		l := state.Current(in.Number)
		if isStarting := l.Assigned == 0 && len(l.Positions) == 0; isStarting && s.readsTopics() && time.Since(started) < pace.MaxBusyStart {
			in.watch.starting, _ = in.LastSign()
		}
		if in.watch.starting.After(last) {
			last = in.watch.starting
		}
	}
	return last
}

// readsTopics reports whether the program gets input, or the process that faults hit usually fetches.
func (s *Stage) readsTopics() bool {
	return len(s.Input.Ends()) > 0 || len(s.config.Habits[s.Target.Name].Topics) > 0
}
