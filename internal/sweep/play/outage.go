package play

import (
	"slices"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// This file decides when the outage of a dependency is over.

// AwaitOutage lets the outage last until the program has committed the record whose write fails.
func (p *Player) AwaitOutage() {
	if p.Failed() {
		return
	}
	trap := p.Trap.(stage.CallTrap)
	inputs := trap.Call().Inputs
	namesRecord := len(inputs) > 0
	if !namesRecord && p.Rec.Aimed.IsSet() {
		inputs = []int{p.Rec.Aimed.Index()}
	}
	isOpen := func(v *stage.Snapshot) bool {
		return len(inputs) == 0 || slices.ContainsFunc(inputs, func(input int) bool {
			at := p.Stage.Input.Locations()[input]
			return v.Inputs[at.Partition].Committed <= at.Offset
		})
	}
	wasOpen := isOpen(p.Stage.Snapshot()) || p.Stage.Target == p.Stage.Reader && !p.Base.HasPolledTables() // a relay writes after the commit
	// Later records can overtake only if the trap can tell their calls from the one that fails.
	if wasOpen && namesRecord {
		trap.SpareOthers()
		p.FeedOvertakers(slices.Max(inputs))
	}
	p.outlast(func(v *stage.Snapshot) bool { return wasOpen && !isOpen(v) })
}

// TerminateInOutage sends SIGTERM once the program has retried its write, or waits to do so. The outage lasts until the process has ended.
func (p *Player) TerminateInOutage() {
	if p.Failed() {
		return
	}
	trap, target := p.Trap.(stage.CallTrap), p.Stage.Target
	p.AwaitFor(p.Spec.Timers.Quiet, func(*stage.Snapshot) bool { return trap.Hits() > 1 })
	stopped := make(chan struct{})
	var outage sync.WaitGroup
	outage.Go(func() {
		defer trap.Release()
		for trap.Hits() < pace.MaxAttempts {
			select {
			case <-stopped:
				return
			case <-time.After(pace.Tick):
			}
		}
	})
	p.Terminate(target, p.Trial.Fault, "as in a deployment")
	close(stopped)
	outage.Wait()
	p.Stage.Kafka.Trace.Note(trace.Event{Kind: trace.Disturbed, Text: "the outage is over"})
	p.clock.restart()
	p.Restart(target)
}

// AwaitOutage lets the outage last until a consumer has committed all records, or until a handler has responded and stays quiet.
func (q *RequestPlayer) AwaitOutage() {
	q.outlast(func(v *stage.Snapshot) bool {
		inFlight := q.current.begun
		hasResponded := inFlight == nil || inFlight.isDone()
		if !q.Trial.IsAfterFetch {
			return hasResponded && v.Idle >= q.Spec.Timers.Flush
		}
		if q.Trial.MayBeHandler && !hasResponded {
			return false
		}
		return q.Base.Pace.Commits && !isBehind(&v.State)
	})
}

// outlast ends the outage when the program has passed the work or has exited, or when its time or its attempts are used up. It also waits
// for a silence, because a timer may commit the record while the program still tries.
func (p *Player) outlast(hasPassed func(*stage.Snapshot) bool) {
	trap, began := p.Trap.(stage.CallTrap), time.Now()
	lives := len(p.Stage.Target.Lives())
	isOver := func(v *stage.Snapshot) bool {
		return hasPassed(v) && v.Idle >= p.Spec.Timers.Quiet || len(p.Stage.Target.Lives()) > lives
	}
	v := p.AwaitFor(p.Spec.Timers.Stalled, func(v *stage.Snapshot) bool { return isOver(v) || trap.Hits() >= pace.MaxAttempts })
	stillTries := !p.Failed() && !isOver(v) && trap.Hits() > 1
	if stillTries && hasPassed(v) && p.Trial.MayKill { // only its memory may have the record
		p.take(pace.Kill)
		p.Stage.Sleep(pace.SlowTick) // an attempt that it has just sent must fail, too
	} else {
		p.Rec.OutlastedOutage = stillTries
	}
	trap.Release()
	if !p.Failed() {
		p.Stage.Kafka.Trace.Note(trace.Event{Kind: trace.Disturbed, Text: "the outage is over after " + time.Since(began).Round(100*time.Millisecond).String()})
	}
	p.clock.restart()
}
