package sweep

import (
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

const (
	faultSideBySide = "side-by-side"
	sideBySide      = "two instances side by side"
)

// sideBySideFault lets two instances run, and nothing fails. They start together, so that their timers are due together.
var sideBySideFault = &Fault{
	Name: faultSideBySide, Trouble: troubleTwo, Moment: "two instances ran side by side", Tried: sideBySide,
	Script: playSideBySide, Cause: causeOfTwoInstances, TwoInstances: true, Slow: true, Gentle: always, Breaks: damage,
	Cells: func(l *Load) ([]Trial, []Untried) {
		switch {
		case l.Instances == 0 && l.Records == 0:
			return nil, untried(sideBySide, "", "--instances 2")
		case l.Instances != 2:
			return nil, nil
		case l.FixedAddress:
			return nil, untried(sideBySide, oneAddress, "")
		}
		return scripted("start", after, faultSideBySide), nil
	},
}

// slowProduce keeps the first Produce in flight, so that the other instance has the time to poll the same rows.
const slowProduce = "delay 1s"

func playSideBySide(p *player) {
	s := p.stage
	s.Arm(stage.Point{Phase: before, Requests: "produce" + p.base.Load.produces().conditions}, slowProduce)
	p.clock.start()
	p.startProcesses()
	s.Twin.Start()
	if p.spec.input.Len() > 0 {
		p.awaitBoth()
	}
	p.feedLead()
	p.reach()
	p.note(trace.Disturbed, "both instances run")
	s.Input.FeedRest()
	step, v := (&finisher{player: p, flushed: -1, progress: time.Now()}).await()
	if !s.Twin.IsAlive() && !v.Current(stage.TwinNumber).Connected {
		p.abandonSecond(v)
	}
	if step != pace.Done { // otherwise neither is stopped, because the other one might repeat its uncommitted work
		p.endSecond()
		p.finish()
	}
	p.lookAtRemains()
}

// awaitBoth waits until both instances have their assignment. Otherwise it abandons the cell.
func (p *player) awaitBoth() {
	s, l := p.stage, &p.base.Load
	isIn := func(life *trace.Life) bool {
		isAssigned, mayIdle := life.Assigned > 0 || l.Group == noGroup, l.Group != noGroup && l.Partitions < 2
		return isAssigned && (len(life.Positions) > 0 || mayIdle)
	}
	areIn := func(v *stage.Snapshot) bool {
		return isIn(v.Current(s.Target.Number)) && isIn(v.Current(stage.TwinNumber)) && v.Ready && !p.isStarting
	}
	limit := p.base.Pace.MoveTime(p.spec.Timers)
	v := p.awaitFor(limit, func(v *stage.Snapshot) bool {
		return areIn(v) && v.Idle >= p.spec.Timers.Wave || !s.Target.IsAlive() || !s.Twin.IsAlive()
	})
	switch {
	case !s.Target.IsAlive():
		p.abandon("the first instance exits next to a second one" + p.helpWithSecond())
	case !areIn(v) || !s.Twin.IsAlive():
		p.abandonSecond(v)
	}
}

func causeOfTwoInstances(e *evidence) *cause {
	if !e.isRepeat() || slices.ContainsFunc(e.rec.Lives, func(l stage.Life) bool { return l.End != "" }) {
		return nil
	}
	c := &cause{
		text:   e.again() + ", although nothing had failed",
		advice: "let only one instance take each piece of work: lock the rows of an outbox, as with FOR UPDATE SKIP LOCKED, or elect a leader; if it never runs twice, use --instances 1",
	}
	if e.allowsDuplicates {
		c.note = &Note{Name: noteDoubled, Text: "two instances side by side repeat outputs in " + sinkName(e.finding.Sink) + ", although nothing fails"}
	}
	return c
}
