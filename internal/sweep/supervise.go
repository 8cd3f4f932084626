package sweep

import (
	"slices"
	"strconv"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// This file starts and stops the processes of a run, and keeps them running.

// startProcesses starts all processes. Until they are ready, each may exit because it needs another.
func (p *player) startProcesses() {
	p.isStarting = p.spec.isApplication()
	for _, in := range p.stage.Processes() {
		in.Start()
	}
}

// endStart states that all processes have been ready.
func (p *player) endStart() {
	if p.isStarting && p.spec.requests == nil {
		p.exits[p.stage.Reader] = 0
	}
	p.isStarting = false
}

// begin starts the program, and waits until it reads its input. Without input, it waits for the first request.
func (p *player) begin() {
	p.clock.start()
	p.startProcesses()
	p.awaitGoal(pace.Reading)
	p.feedLead()
}

// supervise reacts to one process that has ended, and reports whether there was one. While a second instance lives, the first stays down: with
// one transactional id they would fence each other for ever.
func (p *player) supervise() bool {
	all := p.stage.Processes()
	i := slices.IndexFunc(all, func(in *stage.Instance) bool {
		return !in.IsAlive() && in.State() != stage.Down && in.State() != stage.Finished && !p.stage.IsReplaced(in)
	})
	if i < 0 {
		return false
	}
	in, r := all[i], &p.rec
	in.Reap()
	e := p.exitOf(in)
	reaction := pace.AfterExit(e)
	if e.ByItself && !e.IsStarting && reaction != pace.Rest {
		r.ExitCode = e.Code
	}
	switch reaction {
	case pace.StartAgain:
		p.restart(in)
	case pace.Rest:
		in.Finish()
	case pace.EndBroken:
		p.stage.Fail(p.exitError(in))
	default:
		r.ExitCode, r.Failures, r.Crashing = e.Code, e.Failures-1, in.Name
		in.Note(trace.Exited, "", exitText(e.Code))
		p.end(map[pace.Reaction]Ending{pace.EndExited: Exited, pace.EndCrashing: Crashing, pace.EndStuck: Stuck}[reaction], exitText(e.Code))
	}
	return true
}

func exitText(code int) string { return "the program exits with code " + strconv.Itoa(code) }

// Reasons for SIGTERM.
const (
	stopDone    = "because the run is over"
	stopFlush   = "so that the program flushes"
	stopStalled = "because the program does nothing"
)

// stop sends SIGTERM to one process after the other, and waits for their ends.
func (p *player) stop(reason string) {
	if p.rec.Restarts == 0 && !p.failed() {
		p.rec.FirstOutput = p.stage.Commands.Output()
	}
	for _, in := range p.stage.Processes() {
		p.terminate(in, "", reason)
	}
}

// terminate sends SIGTERM. fault is "" unless that is the fault of the cell.
func (p *player) terminate(in *stage.Instance, fault, reason string) {
	if in.IsAlive() && !p.failed() {
		in.Note(trace.Stopped, fault, "SIGTERM, "+reason)
	}
	in.Stop(p.base.Pace.Grace(p.spec.Timers))
}

// restart starts an instance again that has ended. If it reads the input, the rest of that arrives while it is down, so that only the new
// process can make the result whole.
func (p *player) restart(in *stage.Instance) {
	if p.failed() {
		return
	}
	s, r := p.stage, &p.rec
	in.Reap()
	if r.Restarts == 0 && r.FirstOutput == "" && !p.isStarting {
		r.FirstOutput = s.Commands.Output()
	}
	p.bury(in, p.spec.Timers.Backoff(p.exits[in]))
	if p.readsInput(in) {
		s.Input.FeedRest()
	}
	if !p.isStarting {
		r.Restarts++
	}
	in.Start()
}

// bury frees the partitions of a dead process at once, which Kafka would do after the session timeout. Static members
// stay, because removing them would hide a failure of theirs. So do transactions, because Flink commits them after a restart.
func (p *player) bury(in *stage.Instance, pause time.Duration) {
	s := p.stage
	switch in.Reap(); in.State() {
	case stage.Killed:
		s.Sleep(pace.Tick) // so that the request comes first in the timeline
		in.Note(trace.Killed, faultKill, "the program is killed")
	case stage.Exited:
		in.Note(trace.Exited, "", exitText(in.ExitCode()))
	}
	s.Sleep(pause) // meanwhile the broker reads what the program sent last
	p.awaitDisconnect(in)
	members := in.Bury().Members
	if isAlone := in != s.Twin && len(s.Processes()) == 1 && !p.single && !s.Kafka.Upstream; isAlone { // then members that have not finished joining go, too
		s.Kafka.EmptyGroups()
	} else {
		s.Kafka.RemoveMembers(slices.DeleteFunc(slices.Clone(members), func(m trace.Member) bool { return m.Static && in != s.Twin }))
	}
	if p.spec.AbortTransactions {
		s.Kafka.AbortAbandoned()
	}
}
