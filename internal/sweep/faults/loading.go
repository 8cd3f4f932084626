package faults

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
)

const (
	faultLoading = "loading"
	loadingTried = "a restart while the coordinator loads"
)

// loadingFault restarts a consumer while its coordinator loads the offsets, as in a rolling restart of the brokers.
// Some clients take the error for "no offsets", and others the slow response after it.
var loadingFault = &Fault{
	Name: faultLoading, Class: cell.ClassStop, Verb: "was", Moment: "restarted while the coordinator of its group was loading", Tried: loadingTried,
	Applies: readsAndCommits, Slow: true, HasOwnPace: true, Lenient: always, Wrong: damage, Cause: causeOfReset, Script: playLoading,
	Parts: func(c cell.Cell) []cell.Cell { return []cell.Cell{c.WithFault("fetch", cell.After, faultSigterm)} },
	Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		if !readsAndCommits(profile) {
			return nil, nil
		}
		return trial.Scripted("offset_fetch", cell.Before, faultLoading), nil
	},
	AtRequest: &AtRequest{
		Moment: trial.TheProcess + " was restarted while the coordinator of its group was loading", Before: restartBeforeRequest,
		Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
			if !readsAndCommits(profile) {
				return nil, nil
			}
			return onceForTopics(profile, "offset_fetch", faultLoading), nil
		},
	},
}

func readsAndCommits(profile *trial.Profile) bool {
	return profile.Reads() && profile.Commits+profile.TxnCommits > 0
}

// armLoading fails the next OffsetFetch, and delays the one after it. The broker tries its rules in the order in which they were added.
func armLoading(p *play.Player) {
	at := trial.Point{Phase: cell.Before, Requests: "offset_fetch"}
	p.Trap = p.Stage.Arm(at, "error COORDINATOR_LOAD_IN_PROGRESS")
	p.Stage.Arm(at, "delay 2s")
}

func playLoading(p *play.Player) {
	p.Begin()
	p.FeedLeading()
	p.Stage.Input.Feed(max(p.Base.Profile.Leading+1, p.Spec.Input.Thirds(1)))
	p.AwaitRest()
	p.Terminate(p.Stage.Reader, "", "while the program is idle")
	if p.Trial.WithoutFault {
		p.Reach()
	} else {
		armLoading(p)
	}
	p.Restart(p.Stage.Reader)
	p.Finish()
}

// restartBeforeRequest lets the record of the next request arrive while the consumer waits for its offsets.
func restartBeforeRequest(q *play.RequestPlayer) {
	q.AwaitCommits()
	q.Terminate(q.Stage.Target, "", "while the program is idle")
	armLoading(q.Player)
	q.Restart(q.Stage.Target)
	q.AwaitEntrance()
}

// causeOfReset explains a finding by a process that has not begun at the offset which its group had.
func causeOfReset(e *cause.Evidence) *cause.Cause {
	if !e.IsLoss() && !e.IsRepeat() {
		return nil
	}
	isReset := func(at trace.Location) bool { return at.Offset >= 0 && e.Rec.Trace.HasIgnoredCommit(at.Partition) }
	if e.Input != nil && !isReset(*e.Input) || !slices.ContainsFunc(e.Rec.Fed, isReset) {
		return nil
	}
	return e.ResetPosition()
}
