package sweep

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

// This file has the steps of the faults with two instances.

const (
	secondInstance = "a second instance"
	noPartition    = "a second instance gets no partition"
	oneAddress     = "with --listen the broker cannot tell two instances apart"
)

func (p *player) helpWithSecond() string {
	number := "{instance} with --instances 2"
	if p.spec.requests != nil {
		number = "$FENCEPOST_INSTANCE"
	}
	return "; if it needs a port or a directory of its own, give it {port:NAME}, or " + number + "; if it never runs twice, use --instances 1"
}

// whyOneInstance returns why no second instance runs, or nil.
func (l *Load) whyOneInstance() []Untried {
	switch {
	case l.Instances == 1:
		return untried(secondInstance, "--instances 1 says that it never runs twice", "")
	case l.Records == 0:
		return untried(secondInstance, noInput, "")
	case l.Group == noGroup:
		return untried(secondInstance, noMember, "")
	case l.Group == staticGroup && l.request != nil:
		return untried(secondInstance, "it is a static member", "")
	case l.Group == staticGroup && l.Instances == 0:
		return untried(secondInstance, "it is a static member, so each instance needs its own group.instance.id, with {instance}", "--instances 2")
	case l.FixedAddress:
		return untried(secondInstance, oneAddress, "")
	}
	return nil
}

// startSecond starts the second instance, and waits until its group has given it an assignment. Otherwise it abandons the cell.
func (p *player) startSecond() {
	s := p.stage
	s.Twin.Start()
	isIn := func(v *stage.Snapshot) bool { return v.Current(stage.TwinNumber).Assigned > 0 }
	began := time.Now()
	v := p.await(func(v *stage.Snapshot) bool {
		at := p.situation(pace.SecondIn, v)
		at.Start.SecondJoined, at.Start.SecondAssigned = len(v.Current(stage.TwinNumber).Members) > 0, isIn(v)
		at.Start.SinceSign = min(time.Since(began), time.Since(v.Starting))
		return p.next(at) == pace.Done
	})
	if !isIn(v) {
		p.abandonSecond(v)
	}
}

// awaitTakeover waits until the second instance has done the work of the first, or does not get on.
func (p *player) awaitTakeover() {
	s := p.stage
	hasCalled := func(in *stage.Instance) bool {
		return slices.ContainsFunc(s.Proxies, func(proxy *stage.Proxy) bool {
			return slices.ContainsFunc(proxy.Calls.CallsSince(0), func(c dependency.Call) bool { return c.Instance == in.Number })
		})
	}
	connects := hasCalled(s.Target)
	p.await(func(v *stage.Snapshot) bool {
		at := p.situation(pace.TakenOver, v)
		connects = connects && !hasCalled(s.Twin)
		at.Start.SecondConnects = connects
		if p.spec.requests != nil {
			at.Settled, at.Ready, at.Flow.IsHit = !isBehind(&v.State), len(v.Current(stage.TwinNumber).Positions) > 0, true
		}
		return p.next(at) == pace.Done
	})
}

// abandonSecond abandons the cell, and says how far the second instance has come.
func (p *player) abandonSecond(v *stage.Snapshot) {
	switch s := p.stage; {
	case !s.Twin.IsAlive():
		s.Twin.Reap()
		lines := strings.Split(strings.TrimSpace(s.Commands.Output()), "\n")
		p.abandon(fmt.Sprintf("a second instance exits with code %d before it joins the group, and the last output is %s", s.Twin.ExitCode(), quote(lines[len(lines)-1])) +
			"; the first may hold a lock" + p.helpWithSecond())
	case !v.Current(stage.TwinNumber).Connected:
		p.abandon("a second instance does not connect to the brokers that it is given" + p.helpWithSecond())
	case len(v.Current(stage.TwinNumber).Members) > 0:
		p.abandon(noPartition)
	default:
		p.abandon("a second instance does not join the group" + p.helpWithSecond())
	}
}

// endSecond stops the second instance, if it still runs. From then on the first one starts again after an exit.
func (p *player) endSecond() {
	if s := p.stage; s.Twin.IsAlive() {
		p.terminate(s.Twin, "", "to the second instance")
	}
	if !p.failed() {
		p.bury(p.stage.Twin, pace.Tick)
		p.dueAssignments = assignments(p.stage.Snapshot()) + 1
	}
}

// assignments returns how often groups have given any instance an assignment.
func assignments(v *stage.Snapshot) (n int) {
	for _, l := range v.Lives {
		n += l.Assigned
	}
	return n
}
