package faults

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

const faultOvertaken = "overtaken"

const overtakenWrite = "a slow write that a commit overtakes"

// overtakenFault holds the first write for longer than a commit takes. If a commit passes its record meanwhile, the program is killed, and
// the write is dropped.
var overtakenFault = &Fault{
	Name: faultOvertaken, Trouble: cell.TroubleStop, Moment: "a commit passed a write that was held {}, and the program was killed", Tried: overtakenWrite,
	Cells: overtakenCells, Script: playOvertaken, Slow: true, Gentle: always, Breaks: losses,
	// In an application, the kill before a consumer's call waits for such a commit.
	Applies: func(l *cell.Load) bool { return l.Reads() && (l.Request == nil || produces(l) && l.Commits > 0) },
}

// losses are the outcomes in which work is missing.
var losses = []cell.Outcome{cell.Lost, cell.WrongValue}

func overtakenCells(l *cell.Load) (all []cell.Trial, _ []cell.Untried) {
	if l.Records == 0 || l.Commits+l.Acknowledges == 0 {
		return nil, cell.NotTried(overtakenWrite, whyNoCommit(l), "")
	}
	if l.Produces > 0 {
		all = append(all, l.ProduceTarget().Trial(cell.Before, faultOvertaken, stage.Withhold, cell.FirstRequest))
	}
	all = append(all, l.AtCalls(cell.Before, faultOvertaken, stage.Withhold, func(c *cell.Calls, at dependency.Point) bool {
		return at.Writes && at == c.Points[slices.IndexFunc(c.Points, func(p dependency.Point) bool { return p.Writes })]
	})...)
	if hidden := l.HiddenCalls(); all == nil && hidden != nil {
		return nil, cell.NotTried(overtakenWrite, hidden[0].Why, "")
	}
	if all == nil {
		return nil, cell.NotTried(overtakenWrite, "the sweep sees none of its writes", "--dependency")
	}
	return all, nil
}

func whyNoCommit(l *cell.Load) string {
	switch {
	case l.Records == 0:
		return cell.NoInput
	case l.TxnCommits > 0:
		return "it commits only in transactions"
	case l.IsShareConsumer():
		return "a share group commits no offsets"
	}
	return "it commits no offsets"
}

func playOvertaken(p *play.Player) {
	s := p.Stage
	p.Begin()
	input := p.Spring()
	if p.Failed() {
		return
	}
	hold := min(max(p.Base.Pace.CommitTime(), p.Spec.Timers.Hold), p.Spec.Timers.Silent)
	isPassed := p.AwaitCommit(s.Input.Locations()[input], hold)
	if isPassed && p.Rec.Restarts == 0 {
		s.Target.Kill()
		p.Trap.Drop()
	} else {
		p.Trap.Release()
	}
	p.Reach()
	p.Finish()
}
