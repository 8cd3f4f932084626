package sweep

import (
	"slices"
	"strconv"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// begin starts the program, and waits until it reads its input. Without input, it waits for the first request.
func (p *player) begin() {
	p.clock.start()
	p.startProcesses()
	p.awaitGoal(pace.Reading)
	p.feedLead()
}

// handleExit starts the program again, or ends the run.
func (p *player) handleExit() {
	s, r := p.stage, &p.rec
	s.First.Reap()
	v := s.Snapshot()
	if started, _, _ := s.First.Times(); p.meter.hasWorked(v, started) {
		r.Failures = 0
	}
	e := pace.Exit{
		Goal: p.trial.fault.Goal, ByItself: s.First.State() == stage.Exited, Code: s.First.ExitCode(), Service: p.spec.Service, Connected: v.Connected, Provoked: v.Fired > 0,
		AtEnd: s.Input.FedAll() && (v.Settled || v.Fetched && len(v.Groups) == 0), Restarts: r.Restarts, Exits: 1, Failures: r.Failures,
	}
	for _, l := range s.First.Lives() {
		if l.End == stage.Exited {
			e.Exits++
		}
	}
	switch reaction := pace.AfterExit(e); reaction {
	case pace.StartAgain:
		p.restart()
	case pace.Rest:
		s.First.Finish()
	default:
		r.ExitCode, r.Crashing = e.Code, s.First.Name
		s.First.Note(trace.Exited, "", exitText(e.Code))
		p.end(map[pace.Reaction]Ending{pace.EndExited: Exited, pace.EndCrashing: Crashing, pace.EndStuck: Stuck}[reaction], exitText(e.Code))
	}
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

// restart starts a program again that has ended. The rest of the input arrives while it is down, so that only the new
// process can make the result whole.
func (p *player) restart() {
	if p.failed() {
		return
	}
	s, r := p.stage, &p.rec
	if s.First.Reap(); r.Restarts == 0 && r.FirstOutput == "" {
		r.FirstOutput = s.Commands.Output()
	}
	if s.First.State() == stage.Exited {
		r.ExitCode = s.First.ExitCode()
		r.Failures++
	}
	p.bury(s.First, p.spec.Timers.Backoff(r.Failures))
	s.Input.FeedRest()
	r.Restarts++
	s.First.Start()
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
	if isAlone := in == s.First && len(s.Others()) == 0 && !p.single && !s.Kafka.Upstream; isAlone { // then members that have not finished joining go, too
		s.Kafka.EmptyGroups()
	} else {
		s.Kafka.RemoveMembers(slices.DeleteFunc(slices.Clone(members), func(m trace.Member) bool { return m.Static && in != s.Second }))
	}
	if p.spec.AbortTransactions {
		s.Kafka.AbortAbandoned()
	}
}
