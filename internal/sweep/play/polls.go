package play

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// This file feeds the records that the program has together with the one that a fault hits.

// FeedPoll arms the trap of the cell, and feeds records until there are n, so that one Fetch returns them all.
func (p *Player) FeedPoll(n int) {
	if profile := &p.Base.Profile; profile.Partitions > 1 && !profile.IsShareConsumer() {
		// A Fetch that waits at the broker would return as soon as one partition has records.
		fetches := "fetch" + trial.TopicCondition(profile.Inputs) + " times=all name=sweep-poll"
		hold := p.Stage.Arm(trial.Point{Phase: cell.Before, Requests: fetches}, trial.Hold)
		if p.Failed() {
			return
		}
		defer hold.Release()
		p.AwaitFor(p.Spec.Timers.Stalled, func(*stage.Snapshot) bool { return hold.Fired() > 0 })
	}
	p.Arm()
	p.Stage.Input.Feed(n)
}

// overtakers is the number of records that FeedOvertakers feeds. One is not enough, because a pool may give it to the busy worker.
const overtakers = 4

// FeedOvertakers feeds the next records of a record's partition, while its write is held or fails.
func (p *Player) FeedOvertakers(record int) {
	at := p.Stage.Input.Locations()
	end, found, limit := 0, 0, p.visibleUntil(record)
	for next := record + 1; next < limit && found < overtakers; next++ {
		if at[next].Partition == at[record].Partition {
			end, found = next+1, found+1
		}
	}
	p.Stage.Input.Feed(end)
}

// SpringAfterCommit waits until the input so far is committed, and arms the trap of the cell again for the next record in a partition
// with a commit. It reports whether the write of that record is held, and others are left to overtake it.
func (p *Player) SpringAfterCommit() (record int, isHeld bool) {
	in := p.Stage.Input
	at := in.Locations()
	isOpened := func(l trace.Location) bool { return in.Ends()[l.Partition] > 0 }
	next := slices.IndexFunc(at[in.Fed():], isOpened)
	if next < 0 {
		return 0, false
	}
	record = in.Fed() + next
	if !slices.ContainsFunc(at[record+1:max(record+1, p.visibleUntil(record))], func(l trace.Location) bool { return l.Partition == at[record].Partition }) {
		return 0, false
	}
	in.Feed(record)
	if v := p.AwaitFor(p.Base.Pace.CommitTime()+p.Spec.Timers.Quiet, func(v *stage.Snapshot) bool { return v.Settled }); !v.Settled {
		return 0, false
	}
	p.Arm()
	in.Feed(record + 1)
	if p.AwaitTrap(pace.PastTrap); !p.Triggered() {
		return 0, false
	}
	p.Rec.Aimed = lists.At(record)
	return record, true
}

// CountWrites returns how many calls and Produce requests have stored something so far.
func (p *Player) CountWrites() int {
	return lists.Count(p.Stage.Kafka.Trace.Acts(), func(a trace.Act) bool { return a.Writes && a.Applied && len(a.Inputs) > 0 })
}

// visibleUntil returns how many records can be fed without hiding the loss of one, as a newer price hides that of an older one.
func (p *Player) visibleUntil(record int) int {
	limit := p.Spec.Input.Len() - 1 // the last record shows that the program goes on after the fault
	limit = min(limit, p.Spec.Input.EndOfFile(record))
	if p.Base.Profile.Overwritten == nil {
		return limit
	}
	snapshots := p.Base.Stepwise
	if snapshots.IsUnordered || !slices.Contains(snapshots.Singles(), record) {
		return record + 1
	}
	for _, e := range snapshots.EffectsOf(record) {
		limit = min(limit, e.Until)
	}
	end := record + 1
	for end < limit && snapshots.Has(end+1) {
		end++
	}
	return end
}
