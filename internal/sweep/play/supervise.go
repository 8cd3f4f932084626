package play

import (
	"slices"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/lifecycle"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// This file starts and stops the processes of a run, and keeps them running.

// startProcesses starts all processes. Until they are ready, each may exit because it needs another.
func (p *Player) startProcesses() {
	p.IsStarting = p.Spec.LearnsReadiness()
	for _, in := range p.Stage.Processes() {
		in.Start()
	}
}

// endStart states that all processes have been ready.
func (p *Player) endStart() {
	if p.IsStarting && p.Spec.RequestFile == nil {
		p.exits[p.Stage.Reader] = 0
	}
	p.IsStarting = false
}

// Begin starts the program, and waits until it reads its input. Without input, it waits for the first request.
func (p *Player) Begin() {
	p.clock.start()
	p.feedForStart()
	p.startProcesses()
	p.AwaitGoal(pace.Reading)
}

// supervise reacts to one process that has ended, and reports whether there was one. While a second instance lives, the first stays down: with
// one transactional id they would fence each other for ever.
func (p *Player) supervise() bool {
	all := p.Stage.Processes()
	i := slices.IndexFunc(all, func(in *stage.Instance) bool {
		return !in.IsAlive() && in.State() != lifecycle.Down && in.State() != lifecycle.Finished && !p.Stage.IsReplaced(in)
	})
	if i < 0 {
		return false
	}
	in, r := all[i], &p.Rec
	in.Reap()
	e := p.exitOf(in)
	reaction := pace.AfterExit(e)
	if e.ByItself && !e.IsStarting && reaction != pace.Rest {
		r.ExitCode = e.Code
	}
	switch reaction {
	case pace.StartAgain:
		if e.ByItself && e.IsStarting && e.Goal == pace.AnyOutputs {
			p.countStartExit(in)
		}
		p.Restart(in)
	case pace.Rest:
		in.Finish()
	case pace.EndBroken:
		p.Stage.Fail(p.exitError(in))
	default:
		r.ExitCode, r.Failures, r.Crashing = e.Code, e.Failures-1, in.Name
		detail := in.NoteExit(e.Code)
		p.end(map[pace.Reaction]recording.Ending{pace.EndExited: recording.Exited, pace.EndCrashing: recording.Crashing, pace.EndStuck: recording.Stuck}[reaction], detail)
	}
	return true
}

// Wake starts a service again that has exited because it was idle. A script calls it when the service has work again.
func (p *Player) Wake() {
	if reader := p.Stage.Reader; reader.State() == lifecycle.Finished {
		p.Restart(reader)
	}
}

// Reasons for SIGTERM.
const (
	stopDone  = "because the run is over"
	StopFlush = "so that the program flushes"

	stopUnsaved = "because the program has not committed its work"
)

// stopStalled is the reason for SIGTERM to a program that does not get on.
func (p *Player) stopStalled() string {
	if p.Rec.Failing != nil {
		return "because the program keeps getting an error"
	}
	return "because the program does nothing"
}

// Stop sends SIGTERM to one process after the other, and waits for their ends.
func (p *Player) Stop(reason string) {
	if p.Rec.Restarts == 0 && !p.Failed() {
		p.Rec.FirstOutput = p.Stage.Commands.Output()
	}
	for _, in := range p.Stage.Processes() {
		p.Terminate(in, "", reason)
	}
}

// Terminate sends SIGTERM. fault is "" unless that is the fault of the cell.
func (p *Player) Terminate(in *stage.Instance, fault, reason string) {
	p.terminateWithin(p.Base.Pace.Grace(p.Spec.Timers), in, fault, reason)
}

func (p *Player) terminateWithin(grace time.Duration, in *stage.Instance, fault, reason string) {
	if in.IsAlive() && !p.Failed() {
		in.Note(trace.Stopped, fault, "SIGTERM, "+reason)
	}
	killedAfter := in.Stop(grace).Round(time.Second)
	if killedAfter > 0 && fault != "" {
		p.Rec.KilledAfter = killedAfter
		in.NoteState(trace.Killed, "", "killed by the sweep "+killedAfter.String()+" later")
	}
}

// TerminateAtTrap sends SIGTERM while a Produce is withheld. A process that exits without its acknowledgement has lost the record. One that
// waits for it sees the connection close after some time, and can send the record again.
func (q *RequestPlayer) TerminateAtTrap() {
	t, stopped := q.Spec.Timers, make(chan struct{})
	var dropping sync.WaitGroup
	dropping.Go(func() {
		select {
		case <-stopped:
		case <-time.After(t.Flush):
		}
		q.Trap.Drop()
	})
	q.terminateWithin(t.Flush+q.Base.Pace.Grace(t), q.Stage.Target, q.Trial.Fault, "as in a deployment")
	close(stopped)
	dropping.Wait()
	q.clock.restart()
}

// Restart starts an instance again that has ended. If it reads the input, the rest of that arrives while it is down, so that only the new
// process can make the result whole.
func (p *Player) Restart(in *stage.Instance) {
	if p.Failed() {
		return
	}
	s, r := p.Stage, &p.Rec
	in.Reap()
	if r.Restarts == 0 && r.FirstOutput == "" && !p.IsStarting {
		r.FirstOutput = s.Commands.Output()
	}
	p.bury(in, p.Spec.Timers.Backoff(p.exits[in]))
	if p.readsInput(in) && !p.holdsRest() {
		s.Input.FeedRest()
	}
	if !p.IsStarting {
		r.Restarts++
	}
	in.Start()
}

// bury frees the partitions of a dead process at once, which Kafka would do after the session timeout. Static members
// stay, because removing them would hide a failure of theirs. So do transactions, because Flink commits them after a restart.
func (p *Player) bury(in *stage.Instance, pause time.Duration) {
	s := p.Stage
	switch in.Reap(); in.State() {
	case lifecycle.Killed:
		s.Sleep(pace.Tick) // so that the request comes first in the timeline
		in.NoteState(trace.Killed, cell.Kill, "killed")
	case lifecycle.Exited:
		in.NoteExit(in.ExitCode())
	}
	s.Sleep(pause) // meanwhile the broker reads what the program sent last
	p.awaitDisconnect(in)
	p.findLeases(in)
	members := in.Bury().Members
	if isAlone := in != s.Second && len(s.Processes()) == 1 && !p.isSingle() && !s.Kafka.Server.Backend.IsReal(); isAlone { // then members that have not finished joining go, too
		s.Kafka.EmptyGroups()
	} else {
		s.Kafka.RemoveMembers(slices.DeleteFunc(slices.Clone(members), func(m trace.Member) bool { return m.Static && in != s.Second }))
	}
	s.Kafka.Server.Backend.ExpireOffsets() // Kafka's periodic check may come while the process is down
	if p.Spec.AbortTransactions {
		s.Kafka.AbortAbandoned()
	}
}
