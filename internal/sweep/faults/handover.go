package faults

import (
	"fmt"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
	"github.com/fencepostmq/fencepost/internal/text"
)

const faultHandover = "handover"

const staleCache = "a cache that is stale after a rebalance"

// handoverFault moves partitions to a second instance and back, and then lets the group rebalance. A cooperative member that is alone never
// gives a partition up.
var handoverFault = &Fault{
	Name: faultHandover, Class: cell.ClassStop, Moment: "partitions moved to a second instance and back, and the group rebalanced", Tried: "partitions that leave and come back",
	Applies: mayRunTwice,
	Cells:   handoverCells, Script: playHandover, Cause: causeOfRebalance, TwoInstances: true, NeedsPartitions: true, Slow: true, Lenient: always, Wrong: damage,
}

// EnoughRecords is the size of an input that fills the small buffers of a client library.
const EnoughRecords = 50

func mayRunTwice(profile *trial.Profile) bool { return profile.Reads() && profile.Instances != 1 }

// whyNoHandover returns why no partition can move to a second instance, or nil.
func whyNoHandover(profile *trial.Profile, what string) []trial.Untried {
	switch {
	case whyOneInstance(profile) != nil:
		return whyOneInstance(profile)
	case whyNoRebalance(profile) != "":
		return trial.NotTried(what, whyNoRebalance(profile), "")
	}
	return whyOnePartition(profile, what)
}

// whyOnePartition says what a second partition would show, or returns nil if the input has several.
func whyOnePartition(profile *trial.Profile, what string) []trial.Untried {
	if profile.Partitions < 2 {
		return trial.NotTried(what, hasOnePartition, "")
	}
	return nil
}

func handoverCells(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
	if why := whyNoHandover(profile, "partitions that leave and come back"); why != nil {
		return nil, why
	}
	var few []trial.Untried
	if profile.Records < EnoughRecords {
		few = trial.NotTried("a full buffer", "an input of "+text.Plural(profile.Records, "record")+" may hide a bug in a buffer", fmt.Sprint("--input with ", EnoughRecords))
	}
	if shares := profile.Shares; !shares.HasKeys {
		few = append(few, trial.UsuallyNotTried(staleCache, "the records have no keys", "--input-key")...)
	} else if shares.LacksKey {
		few = append(few, trial.Untried{What: staleCache, Why: "each partition needs a key that comes early, in the middle and late in the input"})
	}
	return trial.Scripted("fetch", cell.After, faultHandover), few
}

func playHandover(p *play.Player) {
	s, records := p.Stage, p.Spec.Input.Len()
	limit := p.Base.Pace.MoveTime(p.Spec.Timers)
	p.Begin()

	// The first instance works alone, so that it has something to forget.
	alone, together := p.Base.Profile.Shares.Alone, p.Base.Profile.Shares.Together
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
	p.AwaitDue("the first instance to take its partitions back", limit, func(now *stage.Snapshot) bool {
		hasNewAssignment := now.Current(s.Target.Number).Assigned > v.Current(s.Target.Number).Assigned
		isCalm := now.Ready && now.Idle >= p.Spec.Timers.Wave
		return isCalm && (hasNewAssignment || p.Rec.Restarts > 0)
	})

	// The group rebalances while records of those partitions are in memory.
	rebalance(p, max(1, inMemory))
	p.AwaitGoal(pace.Handled)
	p.Finish()
}

// awaitSecondReads waits until a partition has moved to the second instance. Otherwise it abandons the cell.
func awaitSecondReads(p *play.Player) {
	v := p.AwaitFor(p.Base.Pace.MoveTime(p.Spec.Timers), func(v *stage.Snapshot) bool { return secondReads(v) || !p.Stage.Second.IsAlive() })
	if !secondReads(v) {
		p.Abandon(play.NoPartition)
	}
}

func secondReads(v *stage.Snapshot) bool { return len(v.Current(trace.SecondInstance).Positions) > 0 }
