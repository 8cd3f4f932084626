package faults

import (
	"fmt"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/fencepostmq/fencepost/internal/text"
)

const faultHandover = "handover"

// handoverFault moves partitions to a second instance and back, and then lets the group rebalance. A cooperative member that is alone never
// gives a partition up.
var handoverFault = &Fault{
	Name: faultHandover, Class: cell.ClassStop, Moment: "partitions moved to a second instance and back, and the group rebalanced", Tried: "partitions that leave and come back",
	Applies: mayRunTwice,
	Cells:   handoverCells, Script: playHandover, Cause: causeOfRebalance, TwoInstances: true, Slow: true, Lenient: always, Breaks: damage,
}

// EnoughRecords is the size of an input that fills the small buffers of a client library.
const EnoughRecords = 50

func mayRunTwice(profile *cell.Profile) bool { return profile.Reads() && profile.Instances != 1 }

// whyNoHandover returns why no partition can move to a second instance, or nil.
func whyNoHandover(profile *cell.Profile, what string) []cell.Untried {
	switch {
	case whyOneInstance(profile) != nil:
		return whyOneInstance(profile)
	case whyNoRebalance(profile) != "":
		return cell.NotTried(what, whyNoRebalance(profile), "")
	case profile.Partitions < 2:
		return cell.NotTried(what, "the input has one partition", "--topic "+profile.Inputs[0]+":2")
	}
	return nil
}

func handoverCells(profile *cell.Profile) ([]cell.Trial, []cell.Untried) {
	if why := whyNoHandover(profile, "partitions that leave and come back"); why != nil {
		return nil, why
	}
	var few []cell.Untried
	if profile.Records < EnoughRecords {
		few = cell.NotTried("a full buffer", "an input of "+text.Plural(profile.Records, "record")+" may hide a bug in a buffer", fmt.Sprint("--input with ", EnoughRecords))
	}
	return cell.Scripted("fetch", cell.After, faultHandover), few
}

func playHandover(p *play.Player) {
	s, records := p.Stage, p.Spec.Input.Len()
	limit := p.Base.Pace.MoveTime(p.Spec.Timers)
	p.Begin()

	// The first instance works alone, so that it has something to forget.
	alone, together := sharesOfHandover(p.Spec.Input, s.Input.Locations())
	inMemory := min(together+records/2, records*9/10)
	if profile := &p.Base.Profile; profile.HasSilentGroup || profile.DependsOnBatches { // earlier work would shift the batches, see joinFault
		alone, together, inMemory = 0, records/4, records*3/4
	}
	p.FeedCalmly(alone)

	// Partitions move to the second instance, and both work.
	p.StartSecond()
	awaitSecondReads(p)
	s.Input.Feed(together)
	v := p.Await(func(v *stage.Snapshot) bool {
		return p.Has(pace.Handled, v) || !s.Second.IsAlive() || !s.Target.IsAlive()
	})

	// The partitions come back to the first instance.
	p.EndSecond()
	p.AwaitFor(limit, func(now *stage.Snapshot) bool {
		hasNewAssignment := now.Current(s.Target.Number).Assigned > v.Current(s.Target.Number).Assigned
		isCalm := now.Ready && now.Idle >= p.Spec.Timers.Wave
		return isCalm && (hasNewAssignment || p.Rec.Restarts > 0)
	})

	// The group rebalances while records of those partitions are in memory.
	rebalance(p, max(1, inMemory))
	p.AwaitGoal(pace.Handled)
	p.Finish()
}

// sharesOfHandover returns after how many records the partitions leave, and after how many they come back. Each share is a fifth of the input. It
// grows up to a third until each partition has had a record, and then one of the same keys again: only such a key is stale in a cache.
func sharesOfHandover(in *spec.Input, at []trace.Location) (alone, together int) {
	lacks, seen := map[trace.Partition]bool{}, map[string]bool{}
	share := func(from int, counts func(key string) bool) (end int) {
		for i := from; i < in.Len(); i++ {
			lacks[at[i].Partition] = true
		}
		records := in.Len() - in.Lead
		for end = from; end < from+records/3 && (end < from+records/5 || len(lacks) > 0); end++ {
			if counts(string(in.Records[end].Key)) {
				delete(lacks, at[end].Partition)
			}
		}
		clear(lacks)
		return end
	}
	alone = share(in.Lead, func(key string) bool { seen[key] = true; return true })
	return alone, share(alone, func(key string) bool { return seen[key] })
}

// awaitSecondReads waits until a partition has moved to the second instance. Otherwise it abandons the cell.
func awaitSecondReads(p *play.Player) {
	v := p.AwaitFor(p.Base.Pace.MoveTime(p.Spec.Timers), func(v *stage.Snapshot) bool { return secondReads(v) || !p.Stage.Second.IsAlive() })
	if !secondReads(v) {
		p.Abandon(play.NoPartition)
	}
}

func secondReads(v *stage.Snapshot) bool { return len(v.Current(trace.SecondInstance).Positions) > 0 }
