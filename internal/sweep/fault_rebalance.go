package sweep

import (
	"cmp"

	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const faultRebalance = "rebalance"

// rebalanceFault lets the group rebalance while records are in memory.
var rebalanceFault = &Fault{
	Name: faultRebalance, Trouble: troubleStop, Moment: "the group rebalanced while records were in memory", Tried: "a rebalance", Slow: true, Cause: causeOfRebalance,
	Cells: func(l *Load) ([]Trial, []Untried) {
		if why := l.whyNoRebalance(); why != "" {
			return nil, untried("a rebalance", why, "")
		}
		return scripted("fetch", after, faultRebalance), nil
	},
	Script: func(p *player) {
		p.begin()
		p.feedWaves(1)
		p.rebalance(p.spec.input.Thirds(2))
		p.finish()
	},
	Gentle: func(c Cell) bool { return c.Request != "" }, Breaks: damage,
	AtRequest: &AtRequest{
		Moment: "the group of " + theProcess + " rebalanced while it worked on the record",
		Cells: func(l *Load) ([]Trial, []Untried) {
			if why := l.whyNoRebalance(); why != "" {
				return nil, untried("a rebalance"+l.ofProcess(), why, "")
			}
			return l.hitWork("a rebalance", faultRebalance)
		},
		AtTrap: rebalanceAtWork,
	},
}

// rebalanceAtWork lets the groups rebalance while a write is held, for longer than the usual interval of heartbeats.
// A client that joins only between two polls cannot do so before the write goes on.
func rebalanceAtWork(q *requester) {
	s := q.stage
	assigned := s.Snapshot().Current(s.Target.Number).Assigned
	groups := s.Kafka.Rebalance()
	if groups == nil {
		q.abandon("no group rebalances")
	}
	for _, group := range groups {
		q.note(trace.Disturbed, "group %s rebalances", group)
	}
	q.awaitFor(q.spec.Timers.LongestPause(), func(v *stage.Snapshot) bool { return v.Current(s.Target.Number).Assigned > assigned })
	q.trap.Release()
}

func (l *Load) whyNoRebalance() string {
	switch {
	case l.Records == 0:
		return noInput
	case l.Group == noGroup:
		return noMember
	case l.isShareConsumer():
		return "a share group has none"
	case l.Upstream:
		return "a real cluster cannot be told to"
	}
	return ""
}

// rebalance lets the group rebalance just after the program has fetched the input up to a record. A member learns of it from a heartbeat,
// so one is held until then.
func (p *player) rebalance(records int) {
	s, t := p.stage, p.spec.Timers
	v := p.awaitGoal(pace.GotInput)
	heartbeat := "heartbeat"
	if v.Requests[kmsg.StreamsGroupHeartbeat].Arrived > 0 {
		heartbeat = "streams_group_heartbeat"
	} else if v.Requests[kmsg.ConsumerGroupHeartbeat].Arrived > v.Requests[kmsg.JoinGroup].Arrived {
		heartbeat = "consumer_group_heartbeat"
	}
	hold := s.Arm(stage.Point{Phase: before, Requests: heartbeat + " name=sweep-rebalance"}, stage.Hold)
	p.awaitFor(t.Stalled, func(*stage.Snapshot) bool { return hold.Fired() > 0 })
	s.Input.Feed(records)
	p.awaitFor(t.Quiet, func(v *stage.Snapshot) bool { return v.Fetched })
	if s.Sleep(t.Wave / 2); p.failed() { // meanwhile the client passes the records to the program
		return
	}
	v = s.Snapshot()
	for _, group := range s.Kafka.Rebalance() {
		p.reach()
		p.note(trace.Disturbed, "group %s rebalances", group)
	}
	hold.Release()
	joins := func(v *stage.Snapshot) int {
		return v.Requests[kmsg.SyncGroup].Handled + v.Requests[kmsg.OffsetFetch].Handled
	}
	p.awaitFor(p.base.Pace.StallTime(t, v.Ready), func(now *stage.Snapshot) bool { return joins(now) > joins(v) && now.Idle >= t.Wave })
}

func causeOfRebalance(e *evidence) *cause {
	switch {
	case e.isLoss() && e.commit != nil && e.rec.Restarts == 0 && !e.commitsEarly():
		return &cause{
			text:   e.missing() + ", and committed after a rebalance",
			advice: "before partitions are revoked, finish their records or leave their offsets uncommitted; drop only the records of partitions that are revoked now",
		}
	case e.isRepeat() && e.reread:
		return cmp.Or(e.oneShort(), &cause{
			text:   e.again() + ", because the input was read again after a rebalance",
			advice: "when partitions are revoked, commit what is done and drop the records that are still in memory" + e.orAllow(),
		})
	}
	return nil
}
