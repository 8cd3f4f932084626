package play

import (
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

// This file tells a program that is silent because it recovers from one that has nothing left to do.

// A recovery follows the silence in which a program computes, or opens a stream again.
type recovery struct {
	isGoingOn bool
	spent     time.Duration // in the whole run
	looked    time.Time
}

// busyLimit returns how long the processor alone keeps a run waiting, because a program may spin. It leaves most of the run's time.
func (p *Player) busyLimit() time.Duration { return min(pace.MaxBusyStart, p.clock.limit/3) }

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
		r.spent += time.Since(r.looked)
	}
	hasSign := p.isComputing() && !p.Base.Pace.Spins || v.LacksSubscription && v.Idle < t.Silent
	r.isGoingOn, r.looked = hasSign && r.spent < p.busyLimit(), time.Now()
}

// isAtWork reports whether a process shows that its start is over: it fetches a topic that is none of a framework, or it polls.
func (p *Player) isAtWork(in *stage.Instance, h stage.Habits) bool {
	s := p.Stage
	isOwn := func(topic string) bool {
		name := stage.InRun(topic, p.Rec.Name)
		return s.Input.IsInput(name) || s.Outputs.IsOutput(name)
	}
	polls := func(proxy *stage.Proxy) bool { return proxy.Calls.HasRepeated(in.Number, p.Spec.Timers.Lost) }
	return slices.ContainsFunc(h.Topics, isOwn) || slices.ContainsFunc(s.Proxies, polls)
}
