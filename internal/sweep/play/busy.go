package play

import (
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// A silent program may be recovering, or may have nothing left to do. This file tells which.

// A recovery follows the silence in which a program computes, or opens a stream again.
type recovery struct {
	isGoingOn    bool
	looked, seen time.Time     // seen is its last sign in a long silence
	restarts     int           // of the run, when spent was 0
	spent, total time.Duration // since the last restart, and in the whole run, whose time limit does not count it
}

// busyLimit returns how long the processor alone keeps a run waiting after each start, because a program may spin.
func (p *Player) busyLimit() time.Duration { return min(pace.MaxBusyStart, p.clock.limit/3) }

// isBusy reports whether a process has just used the processor.
func (p *Player) isBusy(in *stage.Instance) bool {
	busy, _ := in.LastBusy()
	return time.Since(busy) < p.Spec.Timers.Polls
}

// isComputing reports whether any process uses much of the processor.
func (p *Player) isComputing() (isComputing bool) {
	for _, in := range p.Stage.Instances { // each takes its sample
		isComputing = in.IsComputing() || isComputing
	}
	return isComputing
}

func (p *Player) followRecovery(v *stage.Snapshot) {
	r, t := &p.recovery, p.Spec.Timers
	if r.isGoingOn && v.Idle >= t.Quiet {
		r.spent, r.total = r.spent+time.Since(r.looked), r.total+time.Since(r.looked)
	}
	if r.restarts != p.Rec.Restarts {
		r.restarts, r.spent = p.Rec.Restarts, 0
	}
	hasSign := p.isComputing() && !p.Base.Pace.Spins || v.LacksSubscription && v.Idle < t.Silent
	if hasSign && v.Idle >= t.Flush {
		r.seen = time.Now()
	}
	mayPoll := time.Since(r.seen) < p.Base.Pace.Patience(t.Flush) // for the first time since it has recovered
	r.isGoingOn, r.looked = (hasSign || mayPoll) && r.spent < p.busyLimit() && r.total < p.clock.limit, time.Now()
}

// isAtWork reports whether a process has finished its start: it fetches an input or an output, or it polls a dependency.
func (p *Player) isAtWork(in *stage.Instance, h pace.Habits) bool {
	s := p.Stage
	isOwn := func(topic string) bool {
		name := naming.InRun(topic, p.Rec.Name)
		return s.Input.IsInput(name) || s.Outputs.IsOutput(name)
	}
	polls := func(proxy *stage.Proxy) bool { return proxy.Calls.HasRepeated(in.Number, p.Spec.Timers.Lost) }
	return slices.ContainsFunc(h.Topics, isOwn) || slices.ContainsFunc(s.Proxies, polls)
}
