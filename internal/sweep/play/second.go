package play

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// This file has the steps of the faults with two instances.

const (
	SecondInstance = "a second instance"
	NoPartition    = "a second instance gets no partition"
	OneAddress     = "with --listen the broker cannot tell two instances apart"
)

func (p *Player) HelpWithSecond() string {
	number := "{instance} with --instances 2"
	if p.Spec.RequestFile != nil {
		number = "$FENCEPOST_INSTANCE"
	}
	return "; if it needs a port or a directory of its own, give it {port:NAME}, or " + number + "; " + neverTwice
}

const neverTwice = "if it never runs twice, use --instances 1"

// StartSecond starts the second instance, and waits until its group has given it an assignment. Otherwise it abandons the cell.
func (p *Player) StartSecond() {
	p.startSecond(func(v *stage.Snapshot) bool { return v.Current(trace.SecondInstance).Assigned > 0 })
}

// StartSecondUntil is StartSecond, but holds the first request of an API, and waits only for that. The trap is nil if the run has failed.
func (p *Player) StartSecondUntil(api string) stage.Trap {
	hold := p.Stage.Arm(trial.Point{Phase: cell.Before, Requests: api + " name=sweep-second", OfSecond: true}, trial.Hold)
	if hold != nil {
		p.startSecond(func(*stage.Snapshot) bool { return hold.Fired() > 0 })
	}
	return hold
}

func (p *Player) startSecond(isIn func(*stage.Snapshot) bool) {
	p.Stage.Second.Start()
	began := time.Now()
	v := p.Await(func(v *stage.Snapshot) bool {
		at := p.situation(pace.SecondIn, v)
		at.Start.SecondJoined, at.Start.SecondAssigned = len(v.Current(trace.SecondInstance).Members) > 0, isIn(v)
		at.Start.SinceSign = min(time.Since(began), time.Since(v.Starting))
		return p.next(at) == pace.Done
	})
	if !isIn(v) {
		p.AbandonSecond(v)
	}
}

// AwaitTakeover waits until the second instance has done the work of the first, or does not get on.
func (p *Player) AwaitTakeover() {
	s := p.Stage
	hasCalled := func(in *stage.Instance) bool {
		return slices.ContainsFunc(s.Proxies, func(proxy *stage.Proxy) bool {
			return slices.ContainsFunc(proxy.Calls.CallsSince(0), func(c dependency.Call) bool { return c.Instance == in.Number })
		})
	}
	connects := hasCalled(s.Target)
	p.Await(func(v *stage.Snapshot) bool {
		at := p.situation(pace.TakenOver, v)
		connects = connects && !hasCalled(s.Second)
		at.Start.SecondConnects = connects
		if p.Spec.RequestFile != nil {
			at.Settled, at.Ready, at.Flow.IsHit = !isBehind(&v.State), len(v.Current(trace.SecondInstance).Positions) > 0, true
		}
		return p.next(at) == pace.Done
	})
}

// AbandonSecond abandons the cell, and says how far the second instance has come.
func (p *Player) AbandonSecond(v *stage.Snapshot) {
	switch s, waiting := p.Stage, p.waitsIn(p.Stage.Second); {
	case !s.Second.IsAlive():
		s.Second.Reap()
		lines := strings.Split(strings.TrimSpace(s.Commands.Output()), "\n")
		p.Abandon(fmt.Sprintf("a second instance exits with code %d before it joins the group, and the last output is %s", s.Second.ExitCode(), phrase.Quote(lines[len(lines)-1])) +
			"; the first may hold a lock" + p.HelpWithSecond())
	case waiting != "" && len(v.Current(trace.SecondInstance).Members) == 0:
		p.Abandon("a second instance waits " + waiting + " before it joins the group; the first may hold a lock; " + neverTwice)
	case !v.Current(trace.SecondInstance).Connected:
		p.Abandon("a second instance does not connect to the brokers that it is given" + p.HelpWithSecond())
	case len(v.Current(trace.SecondInstance).Members) > 0:
		p.Abandon(NoPartition)
	default:
		p.Abandon("a second instance does not join the group" + p.HelpWithSecond())
	}
}

// waitsIn names the call in which an instance has been waiting for some time, or returns "".
func (p *Player) waitsIn(in *stage.Instance) string {
	for _, proxy := range p.Stage.Proxies {
		switch c, found := proxy.Calls.Oldest(in.Number); {
		case !found || time.Since(c.Began) < p.Spec.Timers.Quiet:
		case c.Text == "":
			return "for " + proxy.Name()
		default:
			return "in " + phrase.Quote(c.Text) + " at " + proxy.Name()
		}
	}
	return ""
}

// EndSecond stops the second instance, if it still runs. From then on the first one starts again after an exit.
func (p *Player) EndSecond() {
	if s := p.Stage; s.Second.IsAlive() {
		p.Terminate(s.Second, "", "to the second instance")
	}
	if !p.Failed() {
		p.bury(p.Stage.Second, pace.Tick)
		p.dueAssignments = assignments(p.Stage.Snapshot()) + 1
	}
}

// assignments returns how often groups have given any instance an assignment.
func assignments(v *stage.Snapshot) (n int) {
	for _, l := range v.Lives {
		n += l.Assigned
	}
	return n
}

// StartBoth starts the program together with a second instance.
func (p *Player) StartBoth() {
	p.clock.start()
	p.feedForStart()
	p.startProcesses()
	p.Stage.Second.Start()
}
