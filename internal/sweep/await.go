package sweep

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// A clock is the time limit of a run. It starts again at each fault of the cell, so that those do not use it up.
type clock struct {
	limit   time.Duration
	waiting func(what string)

	began, restarted time.Time // zero while there is no limit
	faults           int
	told             time.Duration // since began
}

func (c *clock) start() { c.began, c.restarted = time.Now(), time.Now() }

func (c *clock) restart() {
	if !c.began.IsZero() {
		c.restarted = time.Now()
	}
}

// pause waits for a tick, or until the program exits or comes to the trap. It ends the run when its time is up.
func (p *player) pause(v *stage.Snapshot) {
	c := &p.clock
	var sprung <-chan struct{}
	if p.trap != nil {
		if n := p.trap.Fired(); n > c.faults {
			c.faults = n
			c.restart()
		} else if n == 0 {
			sprung = p.trap.Sprung()
		}
		if p.trial.Position == each && time.Since(c.began) > c.limit { // or else the run might never end
			p.trap.Release()
		}
	}
	_, _, paused := p.stage.Target.Times()
	switch running := time.Since(c.began); {
	case c.began.IsZero():
	case time.Since(c.restarted) > c.limit+paused:
		detail := p.busyWith(v)
		if strings.HasPrefix(detail, stillWrites) {
			detail += ": if that is no output, use --ignore"
		}
		p.end(TimedOut, detail)
	case c.waiting != nil && running > max(pace.LongWait, 2*c.told, 2*p.base.Length):
		c.told = running
		c.waiting(fmt.Sprintf("after %s, %s", running.Round(time.Second), p.busyWith(v)))
	}
	interval := pace.Tick
	if time.Since(v.Active) > p.spec.Timers.Quiet+pace.SlowTick {
		interval = pace.SlowTick
	}
	p.stage.SleepUntil(interval, p.stage.Target.Exited(), sprung)
}

// await waits until done reports true, and returns the last snapshot. Meanwhile it starts each process again that ends.
func (p *player) await(done func(*stage.Snapshot) bool) *stage.Snapshot {
	for s := p.stage; !p.failed(); {
		if p.supervise() {
			continue
		}
		v := s.Snapshot()
		if p.spec.habits != nil && len(v.Unready) == 0 {
			p.endStart()
		}
		p.checkSurvivor(v)
		p.follow(v)
		if done(v) {
			return v
		}
		p.pause(v)
	}
	return &stage.Snapshot{}
}

// awaitFor is await for at most some time.
func (p *player) awaitFor(limit time.Duration, done func(*stage.Snapshot) bool) *stage.Snapshot {
	end := time.Now().Add(limit)
	return p.await(func(v *stage.Snapshot) bool { return done(v) || time.Now().After(end) })
}

// awaitCommit waits for a commit past a record, and reports whether one has come in time.
func (p *player) awaitCommit(at stage.Location, limit time.Duration) bool {
	isPassed := func(v *stage.Snapshot) bool { return v.Inputs[at.Partition].Committed > at.Offset }
	return isPassed(p.awaitFor(limit, isPassed)) && !p.failed()
}

// revive starts the program again if the script has killed it.
func (p *player) revive() { p.await(func(*stage.Snapshot) bool { return true }) }

// situation returns what Next needs for the goals of a script.
func (p *player) situation(g pace.Goal, v *stage.Snapshot) pace.Situation {
	return pace.Situation{
		Goal: g, HasInput: p.spec.input.Len() > 0, HasGroup: len(v.Groups) > 0, HasOrphans: len(v.Abandoned()) > 0, HasSecond: p.stage.Twin.IsAlive(),
		Connected: v.Connected, Ready: v.Ready, Fetched: v.Fetched, Settled: v.Settled, OneShort: v.OneShort, Awaited: v.Awaited, Joining: v.Joining > 0, Behind: v.Behind,
		Idle: v.Idle, Quiet: v.Quiet, SinceActive: time.Since(v.Active), SinceWork: time.Since(v.Worked),
		Start: pace.Start{IsOver: !p.isStarting, HasTimeout: p.spec.Timeout > 0},
	}
}

// next asks what to do in a situation.
func (p *player) next(s pace.Situation) pace.Step { return pace.Next(s, p.base.Pace, p.spec.Timers) }

// take takes a step during which the run goes on, and reports whether the wait is over instead.
func (p *player) take(step pace.Step) (isOver bool) {
	switch step {
	case pace.Kill:
		p.rec.Killed = true
		p.stage.Target.Kill()
	case pace.Abort:
		for _, id := range p.stage.Kafka.AbortAbandoned() {
			p.rec.Aborted = true
			p.stage.Kafka.Trace.Note(trace.Event{Kind: trace.Disturbed, Text: "the sweep aborts transaction " + quote(id) + " of a dead process"})
		}
	}
	return step >= pace.Done
}

// has reports whether the program has come to a goal of a script.
func (p *player) has(g pace.Goal, v *stage.Snapshot) bool {
	return p.next(p.situation(g, v)) == pace.Done
}

// awaitGoal waits until the program has come to a goal of a script.
func (p *player) awaitGoal(g pace.Goal) *stage.Snapshot {
	return p.await(func(v *stage.Snapshot) bool { return p.has(g, v) })
}

// awaitTrap waits until the program has come to the trap, or to a goal.
func (p *player) awaitTrap(g pace.Goal) {
	p.await(func(v *stage.Snapshot) bool { return p.sprung() || p.has(g, v) })
}

// follow polls the effects from time to time, and measures a run without faults.
func (p *player) follow(v *stage.Snapshot) {
	s := p.stage
	if p.rec.Survey != nil {
		p.meter.follow(s, v)
	} else {
		p.meter.watch(s)
	}
	isDue := s.Outputs.Polled().Before(s.Input.FedAt()) || time.Since(s.Outputs.Polled()) >= p.spec.Timers.Quiet+pace.Tick
	if s.Outputs.HasEffects() && s.Input.FedAll() && v.Idle >= p.spec.Timers.Wave && isDue {
		s.Outputs.Poll()
	}
}

const stillWrites = "it is writing to "

// busyWith says what keeps a run from ending.
func (p *player) busyWith(v *stage.Snapshot) string {
	s, t := p.stage, p.spec.Timers
	for _, name := range slices.Sorted(maps.Keys(v.Topics)) {
		if topic := v.Topics[name]; topic.Starts != nil && v.Fetched && p.base.Service && s.Outputs.IsOutput(name) && time.Since(topic.Active) < t.Quiet {
			return stillWrites + quote(name)
		}
	}
	switch {
	case len(v.Unready) > 0:
		return nameOf(v.Unready[0].Name) + " is not ready yet"
	case p.spec.requests != nil && v.Idle >= t.Quiet:
		return "it is quiet, and effects may still come"
	case p.spec.requests != nil:
	case !v.Connected:
		return "it has not connected to the broker"
	case !p.base.Service:
		return "it has not ended"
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
