package play

import (
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// This file follows a program that does not come back to its group, or cannot commit for another reason.

// A Rebalance is one that a script has begun.
type Rebalance struct {
	Groups []string
	before *stage.Snapshot
}

// BeginRebalance lets all groups of the program rebalance.
func (p *Player) BeginRebalance() Rebalance {
	r := Rebalance{before: p.Stage.Snapshot()}
	r.Groups, p.hasRebalanced = p.Stage.Kafka.Rebalance(), true
	for _, group := range r.Groups {
		p.Note(trace.Disturbed, "group %s rebalances", group)
	}
	return r
}

func (r Rebalance) hasJoined(v *stage.Snapshot, group string) bool {
	return v.Joins[group] > r.before.Joins[group]
}

// AwaitRejoin waits until each group has joined again, and the program has been idle for some time. A group that only counts records
// may learn of the rebalance seconds before the one that does the work.
func (p *Player) AwaitRejoin(r Rebalance, idle time.Duration) {
	p.awaitsRejoin = true
	defer func() { p.awaitsRejoin = false }()
	v := p.AwaitFor(p.Base.Pace.StallTime(p.Spec.Timers, r.before.Ready), func(v *stage.Snapshot) bool {
		return lists.Every(r.Groups, func(group string) bool { return r.hasJoined(v, group) }) && v.Idle >= idle
	})
	for _, group := range r.Groups {
		if !p.Failed() && !r.hasJoined(v, group) {
			p.awaitLateJoin(r, group)
		}
	}
}

// awaitLateJoin gives a member the time that Kafka gives it, but no more than a stall gets. Then it removes the member, as Kafka does.
func (p *Player) awaitLateJoin(r Rebalance, group string) {
	life, member, ok := newestMember(r.before, group)
	state := p.Stage.Kafka.GroupState(group)
	if !ok || state == "Stable" { // a member without partitions may answer a rebalance with its heartbeat alone
		return
	}
	p.clock.restart()
	defer p.clock.restart()
	timeout := member.RebalanceTimeout
	if state == "Empty" { // the member has left, or its session has ended
		timeout = 0
	}
	limit := min(timeout, p.Spec.Timers.LongestStall(), p.clock.limit/2)
	v := p.AwaitFor(limit-time.Since(r.before.Taken), func(v *stage.Snapshot) bool { return r.hasJoined(v, group) })
	if p.Failed() || r.hasJoined(v, group) || v.Lives[life].Ended {
		return
	}
	waited := time.Since(r.before.Taken).Round(time.Second)
	p.Stage.Kafka.RemoveMembers([]trace.Member{member})
	p.Note(trace.Disturbed, "the member has not joined again in %s, and is out of group %s", waited, group)
	p.Rec.Absence = &recording.Absence{Life: life, Assigned: v.Lives[life].Assigned, Waited: waited, Timeout: timeout}
}

// newestMember returns the last membership of a running life in a group.
func newestMember(v *stage.Snapshot, group string) (life int, _ trace.Member, ok bool) {
	for i, l := range slices.Backward(v.Lives) {
		for _, m := range slices.Backward(l.Members) {
			if m.Group == group && !l.Ended {
				return i, m, true
			}
		}
	}
	return 0, trace.Member{}, false
}

// mayNeverCommit reports whether there is a reason to wait for the last commit. Otherwise a run ends without it, because it may
// come on a slow timer.
func (p *Player) mayNeverCommit(v *stage.Snapshot) bool {
	if v.Unsaved() != nil {
		return true // a commit was rejected, and the client may not repeat it
	}
	if p.Rec.Absence != nil {
		return true // a member is out of its group, and may not join again
	}
	// The program commits all its input without faults, and a rebalance may have stopped that.
	return p.hasRebalanced && p.Base.Pace.Commits
}

// recheck is pace.Recheck for an application.
func (q *RequestPlayer) recheck() {
	isSaved := func(v *stage.Snapshot) bool { return !q.hasUncommitted(v) || !q.mayNeverCommit(v) }
	pause := q.Base.Pace.CommitPause(q.Spec.Timers)
	v := q.AwaitFor(pause, isSaved)
	if q.Failed() || isSaved(v) {
		return
	}
	q.Rec.Rechecked, q.Rec.Unsaved = true, v.Unsaved()
	q.stopAll(stopUnsaved)
	q.AwaitFor(pause+q.Base.Pace.StallTime(q.Spec.Timers, false), func(v *stage.Snapshot) bool { return len(v.Unready) == 0 && !q.hasUncommitted(v) })
	q.Rec.Silence = q.awaitEnd(pace.SameEnd)
}
