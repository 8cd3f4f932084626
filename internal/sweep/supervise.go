package sweep

import (
	"context"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/process"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// A supervisor is the part of a run that starts and ends the program.
type supervisor struct {
	mu     sync.Mutex // guards the two fields below, because a fault rule kills from another goroutine
	group  *process.Group
	killed bool // by a fault rule

	started     time.Time // of the current process
	restarts    int
	failures    int  // exits by the program itself since it last did any work
	worked      int  // the most records that it had written to a topic at an exit
	exitCode    int  // of the last exit by the program itself
	stopped     bool // by the sweep
	resting     bool // the program has exited because it had nothing left to do
	stubborn    bool // the program has ignored SIGTERM
	usage       process.Usage
	firstOutput string       // the end of what the first process printed before the sweep stopped it
	firstLife   *trace.State // when the first process had ended; nil if there was no restart
	abandoned   time.Time    // since when a transaction of a dead process has kept the run from ending; zero if none has
}

func (s *supervisor) current() *process.Group {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.group
}

// killByRule is the fault action kill. It returns when the program is dead.
func (s *supervisor) killByRule() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.group != nil {
		s.killed = true
		s.group.Kill()
	}
}

// down reports whether the program has exited, and whether a fault rule has killed it.
func (s *supervisor) down() (down, killed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, exited := s.group.ExitCode()
	return exited, s.killed
}

func (r *run) start() {
	if r.err != nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	g, err := r.command(r.Command).Start()
	if r.fail(err); err != nil {
		return
	}
	r.group, r.killed, r.stopped, r.resting, r.started = g, false, false, false, time.Now()
	if r.restarts == 0 {
		r.note(trace.Started, "", "the program starts")
	} else {
		r.note(trace.Started, "", "the program starts again")
	}
}

// Reasons for SIGTERM.
const (
	stopDone    = "because the run is over"
	stopFlush   = "so that the program flushes"
	stopStalled = "because the program does nothing"
	stopFault   = "as in a deployment" // the fault of the cell
)

// stop sends SIGTERM and waits for the end of the program.
func (r *run) stop(reason string) {
	if r.err != nil {
		return
	}
	g := r.current()
	if _, exited := g.ExitCode(); !exited && reason == stopFault {
		r.note(trace.Stopped, faultSigterm, "SIGTERM, %s", reason)
	} else if !exited {
		r.note(trace.Stopped, "", "SIGTERM, %s", reason)
	}
	if r.firstLife == nil && reason != stopFault {
		r.firstOutput = r.output.String()
	}
	r.measure()
	ctx, cancel := context.WithTimeout(r.ctx, r.pace.grace(r.Timers))
	defer cancel()
	r.stopped, r.stubborn = true, !g.Terminate(ctx)
	r.fail(r.ctx.Err())
}

// measure records the CPU time and the memory of the program.
func (r *run) measure() {
	u, _ := r.current().Usage()
	r.usage = process.Usage{CPU: max(r.usage.CPU, u.CPU), Memory: max(r.usage.Memory, u.Memory)}
}

// The pause before a restart doubles with each exit that follows no work.
const (
	minBackoff = 100 * time.Millisecond
	maxBackoff = 2 * time.Second
)

// restart starts a program again that has ended. The rest of the input arrives while it is down, so that only the new
// process can make the result whole.
func (r *run) restart() {
	if r.err != nil {
		return
	}
	if r.current().Kill(); r.firstLife == nil && r.firstOutput == "" {
		r.firstOutput = r.output.String()
	}
	if _, killed := r.down(); killed {
		r.sleep(tick) // so that the request comes first in the timeline
		r.note(trace.Killed, faultKill, "the program is killed")
	} else if !r.stopped {
		r.exitCode, _ = r.current().ExitCode()
		r.failures++
		r.note(trace.Exited, "", "the program exits with code %d", r.exitCode)
	}
	r.sleep(min(minBackoff<<min(r.failures, 10), maxBackoff)) // meanwhile the broker reads what the program sent last
	r.release()
	r.feedRest()
	r.restarts++
	r.start()
}

// release frees the partitions of a dead process at once, which Kafka would do after the session timeout. Static members
// stay, because removing them would hide a failure of theirs. So do transactions, because Flink commits them after a restart.
func (r *run) release() {
	state := r.Trace.State()
	if r.firstLife == nil {
		r.firstLife = &state
	}
	for group, members := range state.Members {
		if r.repeated && !r.Upstream { // nobody else uses this broker, so members that have not finished joining go, too
			r.broker.RemoveMembers(r.ctx, group) //nolint:errcheck // otherwise their sessions end
			continue
		}
		for _, id := range members {
			r.broker.RemoveMembers(r.ctx, group, id) //nolint:errcheck // it may have left
		}
	}
	for id, txn := range state.Transactions {
		if r.AbortTransactions && txn != trace.Ended {
			r.broker.AbortTransaction(r.ctx, id) //nolint:errcheck // it may have timed out
		}
	}
	_, opened := r.broker.Connections()
	r.Trace.NewProcess(opened)
}

func (r *run) sleep(d time.Duration) {
	if r.err != nil {
		return
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-r.ctx.Done():
		r.fail(r.ctx.Err())
	}
}
