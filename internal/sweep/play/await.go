package play

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// pause does what is due in each tick of a run, and then waits for the next one.
func (p *Player) pause(v *stage.Snapshot) {
	if p.at.Started != nil && v.Connected && v.Ready && len(v.Unready) == 0 {
		p.at.Started()
	}
	p.hintAtInput(v)
	p.expireKeys(v)
	triggered := p.followTrap()
	p.keepTime(v)
	p.awaitTick(v, triggered)
}

// followTrap restarts the clock at each new fault. It returns what signals the first one, or nil if none is awaited.
func (p *Player) followTrap() (triggered <-chan struct{}) {
	if p.Trap == nil {
		return nil
	}
	c := &p.clock
	if n := p.Trap.Fired(); n > c.faults {
		c.faults, c.firedAt = n, time.Now()
		c.restart()
	} else if n == 0 {
		triggered = p.Trap.Triggered()
	}
	if p.Trial.Position == cell.Each && time.Since(c.began) > c.limit { // or else the run might never end
		p.Stage.Kafka.Server.Faults.Exhaust(p.Trial.Rule)
	}
	return triggered
}

// keepTime ends the run when its time is up. Before that, it says what a long run waits for.
func (p *Player) keepTime(v *stage.Snapshot) {
	c := &p.clock
	if p.isClockStopped() {
		c.restart()
	}
	if at := p.lastRejection(); at.After(c.restarted) && !c.began.IsZero() {
		c.restarted = at
	}
	_, _, paused := p.Stage.Target.Times()
	switch running := time.Since(c.began); {
	case c.began.IsZero():
	case time.Since(c.restarted) > c.limit+p.Trial.ExtraTime+paused+p.recovery.total:
		p.timeOut(v)
	case c.waiting != nil && running > max(pace.LongWait, 2*c.told, 2*p.Base.Length):
		c.told = running
		what, _ := p.busyWith(v)
		c.waiting(fmt.Sprintf("after %s, %s", running.Round(time.Second), what))
	}
}

// awaitTick returns early if the program exits or comes to the trap.
func (p *Player) awaitTick(v *stage.Snapshot, triggered <-chan struct{}) {
	interval := pace.Tick
	if time.Since(v.Active) > p.Spec.Timers.Quiet+pace.SlowTick {
		interval = pace.SlowTick
	}
	p.Stage.SleepUntil(interval, p.Stage.Target.Exited(), triggered)
}

// Await waits until done reports true, and returns the last snapshot. Meanwhile it starts each process again that ends.
func (p *Player) Await(done func(*stage.Snapshot) bool) *stage.Snapshot {
	for s := p.Stage; !p.Failed(); {
		if p.supervise() {
			continue
		}
		v := s.Snapshot()
		if p.Spec.Habits != nil && len(v.Unready) == 0 {
			p.endStart()
		}
		p.checkSurvivor(v)
		p.follow(v)
		if p.followFiles(v) {
			continue
		}
		if done(v) {
			return v
		}
		p.pause(v)
	}
	return &stage.Snapshot{}
}

// AwaitFor is await for at most some time.
func (p *Player) AwaitFor(limit time.Duration, done func(*stage.Snapshot) bool) *stage.Snapshot {
	end := time.Now().Add(limit)
	return p.Await(func(v *stage.Snapshot) bool { return done(v) || time.Now().After(end) })
}

// AwaitDue is AwaitFor for something that a sound program does in time. If it does not, the report names what the cell has gone on without.
func (p *Player) AwaitDue(what string, limit time.Duration, done func(*stage.Snapshot) bool) {
	if v := p.AwaitFor(limit, done); !p.Failed() && !done(v) {
		p.Rec.Overdue = append(p.Rec.Overdue, fmt.Sprintf("the sweep has waited %s for %s, and has gone on without that", limit.Round(time.Second), what))
	}
}

// AwaitCommit waits for a commit past a record, and reports whether one has come in time.
func (p *Player) AwaitCommit(at trace.Location, limit time.Duration) bool {
	isPassed := func(v *stage.Snapshot) bool { return v.Inputs[at.Partition].Committed > at.Offset }
	left := newCountdown(limit)
	v := p.Await(func(v *stage.Snapshot) bool {
		left.tick()
		return isPassed(v) || left.isOver()
	})
	return isPassed(v) && !p.Failed()
}

// revive starts the program again if the script has killed it.
func (p *Player) revive() { p.Await(func(*stage.Snapshot) bool { return true }) }

// situation returns what Next needs for the goals of a script.
func (p *Player) situation(g pace.Goal, v *stage.Snapshot) pace.Situation {
	return pace.Situation{
		Goal: g, HasInput: p.Spec.Input.Len() > 0, HasGroup: len(v.Groups) > 0, HasOrphans: len(v.Abandoned()) > 0, HasSecond: p.Stage.Second.IsAlive(),
		Connected: v.Connected, Ready: v.Ready, Fetched: v.Fetched, Settled: v.Settled, OneShort: v.OneShort, Awaited: v.Awaited, Joining: v.Joining > 0, Behind: v.Behind,
		Recovers: p.recovery.isGoingOn || p.awaitsRetry(v), HasLeases: len(p.leases) > 0,
		Idle: v.Idle, Quiet: v.Quiet, SinceActive: time.Since(v.Active), SinceWork: time.Since(v.Worked),
		Start: pace.Start{IsOver: !p.IsStarting, HasTimeout: p.Spec.Timeout > 0},
	}
}

// next asks what to do in a situation.
func (p *Player) next(s pace.Situation) pace.Step { return pace.Next(s, p.Base.Pace, p.Spec.Timers) }

// take takes a step during which the run goes on, and reports whether the wait is over instead.
func (p *Player) take(step pace.Step) (isOver bool) {
	switch step {
	case pace.Kill:
		p.Rec.Killed = true
		p.Stage.Target.Kill()
	case pace.Expire:
		p.expireLeases()
	case pace.Abort:
		for _, id := range p.Stage.Kafka.AbortAbandoned() {
			p.Rec.Aborted = true
			p.Stage.Kafka.Trace.Note(trace.Event{Kind: trace.Disturbed, Text: "the sweep aborts transaction " + phrase.Quote(id) + " of a dead process"})
		}
	}
	return step >= pace.Done
}

// Has reports whether the program has come to a goal of a script.
func (p *Player) Has(g pace.Goal, v *stage.Snapshot) bool {
	return p.next(p.situation(g, v)) == pace.Done
}

// AwaitGoal waits until the program has come to a goal of a script.
func (p *Player) AwaitGoal(g pace.Goal) *stage.Snapshot {
	return p.Await(func(v *stage.Snapshot) bool { return p.Has(g, v) })
}

// AwaitTrap waits until the program has come to the trap, or to a goal.
// If an earlier run has given up too soon, it also outlasts the poll of a slow relay.
func (p *Player) AwaitTrap(g pace.Goal) {
	var silence time.Duration
	if g == pace.PastTrap && p.Trial.AwaitsTrap {
		silence = p.Spec.Timers.Stalled + p.Spec.Wait
	}
	p.Await(func(v *stage.Snapshot) bool { return p.Triggered() || p.Has(g, v) && v.Idle >= silence })
}

// follow polls the effects from time to time, and measures a run without faults.
func (p *Player) follow(v *stage.Snapshot) {
	s := p.Stage
	p.followRecovery(v)
	if p.Rec.Survey != nil {
		p.meter.follow(s, v)
		p.watchForLateWork(v)
	} else {
		p.meter.watch(s)
	}
	isDue := s.Outputs.Polled().Before(s.Input.FedAt()) || time.Since(s.Outputs.Polled()) >= p.Spec.Timers.Quiet+pace.Tick
	if s.Outputs.HasEffects() && s.Input.FedAll() && v.Idle >= p.Spec.Timers.Wave && isDue {
		s.Outputs.Poll()
	}
}

// timeOut ends a run that does not finish.
func (p *Player) timeOut(v *stage.Snapshot) {
	detail, isWriting := p.busyWith(v)
	if isWriting {
		detail += ": if that is no output, use --ignore"
	}
	if !p.Failed() {
		p.Rec.Failing, p.Rec.AwaitsResponse = p.failing(v), p.Stage.Kafka.Server.Faults.IsResponseAwaited()
	}
	p.end(recording.TimedOut, detail)
}

// failing returns the error that the program keeps getting, or nil.
func (p *Player) failing(v *stage.Snapshot) *trace.Streak {
	return p.Stage.Kafka.Trace.Failing(v.Taken, p.Spec.Timers.Quiet)
}

// busyTopic returns an output to which the program still writes although it has fetched all input, or "".
func (p *Player) busyTopic(v *stage.Snapshot) string {
	if !v.Fetched || !p.Base.Program.KeepsRunning() {
		return ""
	}
	outputs := p.Stage.Outputs
	for _, name := range slices.Sorted(maps.Keys(v.Topics)) {
		topic := v.Topics[name]
		isActive := topic.Starts != nil && time.Since(topic.Active) < p.Spec.Timers.Quiet
		if isActive && outputs.IsOutput(name) && !outputs.HasBackground(name) {
			return name
		}
	}
	return ""
}

// busyWith says what keeps a run from ending, and reports whether that is the writes to a topic.
func (p *Player) busyWith(v *stage.Snapshot) (what string, isWriting bool) {
	if time.Since(p.lastRejection()) < pace.LongWait {
		return "its client has not given up yet", false
	}
	if streak := p.failing(v); streak != nil {
		return streak.String(), false
	}
	if topic := p.busyTopic(v); topic != "" {
		return "it is writing to " + phrase.Quote(topic), true
	}
	return p.pendingStep(v), false
}

// pendingStep says what a run waits for if the program neither fails nor writes.
func (p *Player) pendingStep(v *stage.Snapshot) string {
	s, t := p.Stage, p.Spec.Timers
	switch {
	case len(v.Unready) > 0:
		return phrase.NameOf(v.Unready[0].Name) + " is not ready yet"
	case p.awaitsRejoin && v.Idle >= t.Quiet:
		return "it has not joined its group again"
	case p.Spec.RequestFile != nil && v.Idle >= t.Quiet:
		return "it is quiet, and effects may still come"
	case p.Spec.RequestFile != nil:
	case !v.Connected:
		return "it has not connected to the broker"
	case p.Base.Program == spec.Ends:
		return p.pendingEnd()
	case v.Joining > 0:
		return "it waits to join its group"
	case s.Outputs.HasOpenTransaction(&v.State):
		return "a transaction is open"
	case !v.Ready:
		return "it does not read all partitions of its input"
	case !v.Fetched:
		return "it has not read all of its input"
	case sinceInput(s, v) < t.Late:
		return "--wait has not passed"
	case v.Idle >= t.Quiet && !v.Settled && len(v.Groups) > 0:
		return "it has not committed all of its input"
	case v.Idle >= t.Quiet:
		return "it is quiet, and outputs may still come"
	}
	return "it was still at work"
}
