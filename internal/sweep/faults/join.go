package faults

import (
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

const (
	faultJoin = "join"
	joinTried = "a second instance that joins during work"
)

// joinFault takes partitions from the program while it has their records in memory, as a deployment or an autoscaler does.
var joinFault = &Fault{
	Name: faultJoin, Class: cell.ClassStop, Moment: "a second instance joined while records were in memory", Tried: joinTried,
	Applies: mayRunTwice, Script: playJoin, Cause: causeOfJoin, TwoInstances: true, NeedsPartitions: true, Slow: true, Lenient: always, Wrong: damage,
	Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		if why := whyNoHandover(profile, joinTried); why != nil {
			return nil, why
		}
		// The cell looks for finished work that is not committed at a revoke, and this program never commits any.
		if profile.Commits+profile.TxnCommits == 0 {
			return nil, trial.NotTried(joinTried, whyNoCommit(profile), "")
		}
		if why := whyBatchesMustStay(profile, joinTried); why != nil {
			return nil, why
		}
		return trial.Scripted("fetch", cell.After, faultJoin), nil
	},
}

func causeOfJoin(e *cause.Evidence) *cause.Cause {
	if e.IsSentByTwoRelays() {
		return sharesWork(e)
	}
	return causeOfOrderlyRebalance(e)
}

// whyBatchesMustStay returns why a program gets no fault that changes which records share a batch, or nil.
func whyBatchesMustStay(profile *trial.Profile, what string) []trial.Untried {
	// A group that only counts records may commit those that the worker still keeps for a full batch. They then look filtered out,
	// and would be "not expected" when the fault fills the batch.
	if profile.HasSilentGroup {
		return trial.NotTried(what, "one of its groups commits no offsets", "")
	}
	// The fault shifts the batches, so that other updates stay unwritten in the end. If the program also commits one offset
	// too few, nothing shows which they are, and the old rows would look like a loss.
	if profile.DependsOnBatches {
		return trial.NotTried(what, "its last records may wait for a full batch; set its batch size to 1", "")
	}
	return nil
}

// playJoin starts the second instance early and holds its join, because a JVM takes longer to start than the first instance takes for its work.
// The first instance learns of the join from a heartbeat, so that is held until the records are fetched.
func playJoin(p *play.Player) {
	s, t := p.Stage, p.Spec.Timers
	p.Begin()
	p.FeedLeading()
	join := p.StartSecondUntil(joinRequest(p.AwaitGoal(pace.GotInput)))
	heartbeat := holdHeartbeat(p)
	if p.Failed() {
		return
	}
	join.Release()
	p.AwaitFor(t.Quiet, func(v *stage.Snapshot) bool { return v.Joining > 0 || len(v.Current(trace.SecondInstance).Members) > 0 })
	feedIntoMemory(p, max(s.Input.Fed()+1, p.Spec.Input.Thirds(2)))
	p.Note(trace.Disturbed, "a second instance joins the group")
	heartbeat.Release()
	awaitMove(p)
	p.EndSecond()
	p.Finish()
}

// awaitMove waits until the second instance has got a partition, and the input so far is committed. It ends early if an instance exits,
// as the first does when both have one transactional id.
func awaitMove(p *play.Player) {
	s := p.Stage
	hasExited := func() bool { return !s.Target.IsAlive() || !s.Second.IsAlive() }
	v := p.AwaitFor(p.Base.Pace.MoveTime(p.Spec.Timers), func(v *stage.Snapshot) bool { return secondReads(v) || hasExited() })
	if !secondReads(v) && s.Target.IsAlive() {
		p.Abandon(play.NoPartition)
	}
	p.Reach()
	p.Await(func(v *stage.Snapshot) bool { return p.Has(pace.Handled, v) || hasExited() })
	// Otherwise the stop of the second instance could repeat work, and the join would be blamed.
	p.AwaitFor(p.Base.Pace.CommitTime(), func(v *stage.Snapshot) bool { return v.Settled || hasExited() })
}

// joinRequest returns the request to hold so that a new member stays out of its group. With the newer protocols a member joins with
// a heartbeat, so the request before the heartbeat is held.
func joinRequest(v *stage.Snapshot) string {
	if heartbeatRequest(v) == classicHeartbeat {
		return "join_group"
	}
	return "find_coordinator"
}
