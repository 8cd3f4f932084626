package faults

import (
	"cmp"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const faultRebalance = "rebalance"

// rebalanceFault lets the group rebalance while records are in memory.
var rebalanceFault = &Fault{
	Name: faultRebalance, Class: cell.ClassStop, Moment: "the group rebalanced while records were in memory", Tried: "a rebalance", Slow: true, Cause: causeOfOrderlyRebalance,
	Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		if why := whyNoRebalance(profile); why != "" {
			return nil, trial.NotTried("a rebalance", why, "")
		}
		return trial.Scripted("fetch", cell.After, faultRebalance), nil
	},
	Script: func(p *play.Player) {
		p.Begin()
		p.FeedWaves(1)
		rebalance(p, p.Spec.Input.Thirds(2))
		p.Finish()
	},
	Lenient: isInApplication, Wrong: damage,
	AtRequest: &AtRequest{
		Moment: "the group of " + trial.TheProcess + " rebalanced while it worked on the record",
		Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
			if why := whyNoRebalance(profile); why != "" {
				return nil, trial.NotTried("a rebalance"+profile.OfProcess(), why, "")
			}
			return profile.HitWork("a rebalance", faultRebalance)
		},
		AtTrap: rebalanceAtWork,
	},
}

// rebalanceAtWork lets the groups rebalance while a write is held, for longer than the usual interval of heartbeats.
// A client that joins only between two polls cannot do so before the write goes on.
func rebalanceAtWork(q *play.RequestPlayer) {
	s := q.Stage
	assigned := s.Snapshot().Current(s.Target.Number).Assigned
	r := q.BeginRebalance()
	if r.Groups == nil {
		q.Abandon("no group rebalances")
	}
	q.AwaitFor(q.Spec.Timers.LongestPause(), func(v *stage.Snapshot) bool { return v.Current(s.Target.Number).Assigned > assigned })
	q.Trap.Release()
	q.AwaitRejoin(r, 0)
}

func whyNoRebalance(profile *trial.Profile) string {
	switch {
	case profile.Records == 0:
		return trial.NoInput
	case profile.Group == trial.NoGroup:
		return trial.NoMember
	case profile.IsShareConsumer():
		return "a share group has none"
	case profile.Upstream:
		return "a real cluster cannot be told to"
	}
	return ""
}

// rebalance lets the group rebalance just after the program has fetched the input up to a record. A member learns of it from a heartbeat,
// so one is held until then.
func rebalance(p *play.Player, records int) {
	hold := holdHeartbeat(p)
	feedIntoMemory(p, records)
	if p.Failed() {
		return
	}
	r := p.BeginRebalance()
	if r.Groups != nil {
		p.Reach()
	}
	hold.Release()
	p.AwaitRejoin(r, p.Spec.Timers.Wave)
}

const classicHeartbeat = "heartbeat"

// heartbeatRequest returns the API of the program's heartbeats.
func heartbeatRequest(v *stage.Snapshot) string {
	switch {
	case v.Requests[kmsg.StreamsGroupHeartbeat].Arrived > 0:
		return "streams_group_heartbeat"
	case v.Requests[kmsg.ConsumerGroupHeartbeat].Arrived > v.Requests[kmsg.JoinGroup].Arrived:
		return "consumer_group_heartbeat"
	}
	return classicHeartbeat
}

// holdHeartbeat waits for the next heartbeat, and holds it. The trap is nil if the run has failed.
func holdHeartbeat(p *play.Player) stage.Trap {
	v := p.AwaitGoal(pace.GotInput)
	hold := p.Stage.Arm(trial.Point{Phase: cell.Before, Requests: heartbeatRequest(v) + " name=sweep-rebalance"}, trial.Hold)
	p.AwaitDue("a heartbeat", p.Spec.Timers.Stalled, func(*stage.Snapshot) bool { return hold.Fired() > 0 })
	return hold
}

// feedIntoMemory feeds the input up to a record, and waits until the client has probably passed it to the program.
func feedIntoMemory(p *play.Player, records int) {
	p.Stage.Input.Feed(records)
	p.AwaitFor(p.Spec.Timers.Quiet, func(v *stage.Snapshot) bool { return v.Fetched })
	p.Stage.Sleep(p.Spec.Timers.Wave / 2)
}

// causeOfOrderlyRebalance adds a note to a repeat. A rebalance is no failure, and a commit avoids that repeat, but not the one after a kill.
func causeOfOrderlyRebalance(e *cause.Evidence) *cause.Cause {
	c := causeOfRebalance(e)
	if c == nil || !e.IsRepeat() || e.Rec.Restarts > 0 {
		return c
	}
	n := &note.Note{Name: note.Rebalance, Text: "the program repeats work at an orderly rebalance: it gives partitions up before it has committed their work"}
	if e.AllowsDuplicates {
		c.Note = n
	} else {
		c.Remark = n
	}
	return c
}

// isDroppedAtRebalance reports whether a record is lost and committed, and only the rebalance explains that.
func isDroppedAtRebalance(e *cause.Evidence) bool {
	if !e.IsLoss() || e.Commit == nil {
		return false
	}
	if e.Rec.Restarts > 0 {
		return false // the restart may have lost the record
	}
	return !e.CommitsEarly() // an early commit loses the record at any fault
}

func causeOfRebalance(e *cause.Evidence) *cause.Cause {
	switch {
	case isDroppedAtRebalance(e):
		return &cause.Cause{
			Text: e.Missing() + ", and committed after a rebalance", Mistake: cause.CommitsEarly, Reach: cause.AtThisFault,
			Advice: "before partitions are revoked, finish their records or leave their offsets uncommitted; drop only the records of partitions that are revoked now",
		}
	case e.IsRepeat() && e.Reread:
		return cmp.Or(e.OneShort(), &cause.Cause{
			Text: e.Again() + ", because the input was read again after a rebalance", Mistake: cause.RepeatsWork, Reach: cause.AtThisFault,
			Advice: "when partitions are revoked, commit what is done and drop the records that are still in memory" + e.OrAllow(),
		})
	}
	return nil
}
