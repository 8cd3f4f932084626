package faults

import (
	"cmp"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
)

const faultOvertaken = "overtaken"

const overtakenWrite = "a slow write that a commit overtakes"

// overtakenFault holds the first write for longer than a commit takes. If a commit passes its record meanwhile, the program is killed, and
// the write is dropped.
var overtakenFault = &Fault{
	Name: faultOvertaken, Class: cell.ClassStop, Moment: "an offset was committed during a delay {}, and the program was killed", Tried: overtakenWrite,
	Cells: overtakenCells, Script: playOvertaken, Slow: true, Lenient: always, Wrong: losses, Cause: causeOfOvertaken,
	// In an application, the kill before a consumer's call waits for such a commit.
	Applies: func(profile *trial.Profile) bool {
		if profile.Request == nil {
			return profile.Reads()
		}
		return profile.Reads() && produces(profile) && profile.Commits > 0
	},
}

// losses are the outcomes in which work is missing.
var losses = []cell.Outcome{cell.Lost, cell.WrongValue}

// overtakenCells returns a cell at the first Produce, and one at the first write to each dependency.
func overtakenCells(profile *trial.Profile) (all []trial.Trial, _ []trial.Untried) {
	if profile.Records == 0 || profile.Commits+profile.Acknowledges == 0 {
		return nil, trial.NotTried(overtakenWrite, whyNoCommit(profile), "")
	}
	if profile.Produces > 0 {
		all = append(all, profile.ProduceTarget().Trial(cell.Before, faultOvertaken, trial.Withhold, cell.FirstRequest))
	}
	isFirstWrite := func(c *trial.Calls, at dependency.Point) bool {
		return at.Writes && at == c.Points[slices.IndexFunc(c.Points, func(p dependency.Point) bool { return p.Writes })]
	}
	all = append(all, profile.AtCalls(cell.Before, faultOvertaken, trial.Withhold, isFirstWrite)...)
	if all == nil {
		return nil, whyNoWrite(profile, overtakenWrite)
	}
	return all, nil
}

// whyNoWrite says why the sweep sees no write that a fault could hit.
func whyNoWrite(profile *trial.Profile, what string) []trial.Untried {
	if hidden := profile.HiddenCalls(); hidden != nil {
		return trial.NotTried(what, hidden[0].Why, "")
	}
	return profile.WhyNoHold(what)
}

func whyNoCommit(profile *trial.Profile) string {
	switch {
	case profile.Records == 0:
		return trial.NoInput
	case profile.TxnCommits > 0:
		return "it commits only in transactions"
	case profile.IsShareConsumer():
		return "a share group commits no offsets"
	}
	return "it commits no offsets"
}

func causeOfOvertaken(e *cause.Evidence) *cause.Cause {
	if isAtLastWrite(e.Rec.Cell) {
		return cmp.Or(e.Overtaken(), e.BetweenWrites())
	}
	return e.Overtaken()
}

// playOvertaken holds the write of a record, and kills the program if it commits the record meanwhile, as with enable.auto.commit=true.
// If other records have overtaken that one, the program has a pool. Then the record after a commit is held, too, because a pool may
// take the committed offset for a record that is done.
func playOvertaken(p *play.Player) {
	p.Begin()
	input := p.Spring()
	if p.Failed() {
		return
	}
	before := p.CountWrites()
	isPassed := awaitPassing(p, input)
	if hasPool := p.CountWrites() > before; hasPool && !isPassed {
		p.Trap.Release()
		p.Reach()
		input, isHeld := p.SpringAfterCommit()
		isPassed = isHeld && awaitPassing(p, input)
	}
	if isPassed {
		p.Stage.Target.Kill()
		p.Trap.Drop()
	} else {
		p.Rec.IsSpared = true
		p.Trap.Release()
	}
	p.Reach()
	p.Finish()
}

// awaitPassing reports whether the program commits a record whose write is held.
func awaitPassing(p *play.Player, input int) bool {
	p.FeedOvertakers(input)
	isCommitted := p.AwaitCommit(p.Stage.Input.Locations()[input], commitWait(p))
	return isCommitted && p.Rec.Restarts == 0 // after a restart, the commit may be that of a process which has made the write itself
}

// commitWait returns how long a script waits for a commit while a write cannot finish.
// A timer may have been nearly due in the runs without faults, so the wait outlasts at least one that commits each second.
func commitWait(p *play.Player) time.Duration {
	return min(max(p.Base.Pace.CommitTime(), 3*p.Spec.Timers.Hold), p.Spec.Timers.Silent)
}
