package sweep

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

const faultOvertaken = "overtaken"

// overtakenFault holds the first write for longer than a commit takes. If a commit passes its record meanwhile, the program is killed, and
// the write is dropped.
var overtakenFault = &Fault{
	Name: faultOvertaken, Trouble: troubleStop, Moment: "a commit passed a write that was held {}, and the program was killed", Tried: "a slow write",
	Cells: overtakenCells, Script: playOvertaken, Slow: true, Gentle: always, Breaks: losses,
}

// losses are the outcomes in which work is missing.
var losses = []Outcome{Lost, WrongValue}

func overtakenCells(l *Load) (all []Trial, _ []Untried) {
	if l.Records == 0 || l.Commits+l.Acknowledges == 0 {
		return nil, untried("a slow write", l.whyNoCommit(), "")
	}
	if l.Produces > 0 {
		all = append(all, l.produces().trial(before, faultOvertaken, stage.Withhold, position{first, 1}))
	}
	all = append(all, l.atCalls(before, faultOvertaken, stage.Withhold, func(c *Calls, at dependency.Point) bool {
		return at.Writes && at == c.Points[slices.IndexFunc(c.Points, func(p dependency.Point) bool { return p.Writes })]
	})...)
	if hidden := l.hiddenCalls(); all == nil && hidden != nil {
		return nil, untried("a slow write", hidden[0].Why, "")
	}
	if all == nil {
		return nil, untried("a slow write", "the sweep sees none of its writes", "--dependency")
	}
	return all, nil
}

func (l *Load) whyNoCommit() string {
	switch {
	case l.Records == 0:
		return noInput
	case l.TxnCommits > 0:
		return "it commits only in transactions"
	case l.isShareConsumer():
		return "a share group commits no offsets"
	}
	return "it commits no offsets"
}

func playOvertaken(p *player) {
	s := p.stage
	p.begin()
	input := p.spring()
	if p.failed() {
		return
	}
	hold := min(max(p.base.Pace.CommitTime(), p.spec.Timers.Hold), p.spec.Timers.Silent)
	isPassed := p.awaitCommit(s.Input.Locations()[input], hold)
	if isPassed && p.rec.Restarts == 0 {
		s.Target.Kill()
		p.trap.Drop()
	} else {
		p.trap.Release()
	}
	p.reach()
	p.finish()
}
