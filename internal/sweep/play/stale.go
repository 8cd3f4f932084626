package play

import (
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// This file looks at the rows of a cell before later records can overwrite its damage.

// holdsRest reports whether the rest of the input has to wait for lookForStale.
// It never waits in a cell with a second instance, so such a cell compares only the final rows.
func (p *Player) holdsRest() bool {
	if p.Base.Profile.Overwritten == nil || !p.Reached() || p.script.TwoInstances {
		return false
	}
	if p.script.Compare != nil && p.script.Goal != pace.PastBadRecord { // the cell changes the input
		return false
	}
	return !p.Stage.Input.FedAll() && p.Base.Stepwise.Has(p.Stage.Input.Fed())
}

// lookForStale accuses nobody, because the program may still be at work. It only says where the input of another run should end.
func (p *Player) lookForStale() {
	if !p.holdsRest() {
		return
	}
	// A program that retries without a pause never rests.
	limit := p.Base.Pace.StallTime(p.Spec.Timers, false)
	defer p.clock.restart()
	for _, goal := range []pace.Goal{pace.Handled, pace.Rested} {
		p.clock.restart()
		v := p.AwaitFor(min(limit, p.clock.limit/2), func(v *stage.Snapshot) bool { return p.Has(goal, v) })
		if p.Failed() {
			return
		}
		end, isStale := shortfall.EndThatShows(p.Base, p.progress(&v.State, p.lookNow()), p.Stage.Input.Fed(), p.script.Aim)
		p.Rec.ShorterEnd = end
		if !isStale || !p.Has(goal, v) {
			return
		}
	}
}

// awaitsRetry reports whether a run with a shorter input still waits after a failed write. The program may retry from a
// store that the sweep cannot see, and must not lose the record only because the run ends sooner.
func (p *Player) awaitsRetry(v *stage.Snapshot) bool {
	if !p.Trial.AwaitsRetry {
		return false
	}
	hasFailed := len(v.Failures) > 0 || slices.ContainsFunc(p.Stage.Proxies, func(proxy *stage.Proxy) bool { return len(proxy.Failed()) > 0 })
	return hasFailed && time.Since(p.clock.restarted) < min(p.Spec.Timers.Silent, p.clock.limit/3)
}

// Control is the script of a run without faults whose input ends at Trial.InputEnd. All records but the last come at once, and their
// partitions in another order, so it agrees with a snapshot only on what depends on neither.
var Control = &Script{Play: func(p *Player) {
	in := p.Stage.Input
	p.Begin()
	in.EndAt(p.Trial.InputEnd - 1)
	p.feedBackwards()
	in.EndAt(p.Trial.InputEnd)
	in.FeedRest()
	p.AwaitGoal(pace.Rested) // Finish would stop at the rows of the snapshot, which may be from the middle of a record's work
	p.Reach()
	p.Finish()
}}

// WholeControl plays all input of a service without a fault.
var WholeControl = &Script{Play: func(p *Player) {
	p.Begin()
	p.Reach()
	p.Finish()
}}
