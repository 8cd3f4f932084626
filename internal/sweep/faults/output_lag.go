package faults

import (
	"fmt"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/lifecycle"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

const outputLagTried = "an output partition that falls behind"

// outputLagFault leaves one output partition without a leader while the others store their records. If the program commits a record
// whose output still waits, it is killed. The fault overtaken cannot show that, because a held Produce stops its whole connection.
var outputLagFault = &Fault{
	Name: cell.Lag, Class: cell.ClassStop, Moment: "one output partition had no leader while work went on", Tried: outputLagTried,
	Owns:    func(c cell.Cell) bool { return c.API == "produce" && !isInApplication(c) },
	Applies: producesAndCommits, Cells: outputLagCells, Script: playOutputLag, Cause: causeOfOutputLag,
	Slow: true, NeedsPartitions: true, Lenient: always, Wrong: losses, MayGiveUp: true,
}

// producesAndCommits reports whether a service commits offsets apart from its outputs. A transaction commits both together.
func producesAndCommits(profile *trial.Profile) bool {
	return readsInBatches(profile) && len(profile.Outputs) > 0 && profile.Commits > 0
}

func outputLagCells(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
	if !producesAndCommits(profile) {
		return nil, nil
	}
	if !profile.HasWords {
		return nil, trial.UsuallyNotTried(outputLagTried, trial.NoWords, "")
	}
	for _, topic := range profile.Outputs {
		if partition, hasSeveral := profile.BusiestPartitions[topic]; hasSeveral {
			conditions := fmt.Sprintf("%s partition=%d times=all", trial.TopicCondition([]string{topic}), partition)
			target := trial.NewTarget("produce", conditions, 1)
			return []trial.Trial{target.Trial(cell.Before, cell.Lag, ended.OutageAction, cell.FirstRequest)}, nil
		}
	}
	return nil, trial.UsuallyNotTried(outputLagTried, "it writes to only one partition of each topic", "")
}

func playOutputLag(p *play.Player) {
	p.Begin()
	p.FeedLeading()
	p.Arm()
	// The last record stays back, because it shows that the program goes on after the fault.
	p.Stage.Input.Feed(max(p.Base.Profile.Leading+1, p.Spec.Input.Len()-1))
	p.AwaitTrap(pace.PastTrap)
	if !p.Triggered() {
		p.Abandon("")
	}
	if p.Failed() {
		return
	}
	if awaitCommitAhead(p) {
		p.Stage.Target.Kill()
	}
	p.Trap.Release()
	p.Reach()
	p.Finish()
}

// awaitCommitAhead waits as long as a commit may take, and reports whether the program has committed a record that has no output.
func awaitCommitAhead(p *play.Player) bool {
	end, commits := time.Now().Add(commitWait(p)), 0
	for time.Now().Before(end) {
		v := p.AwaitFor(time.Until(end), func(v *stage.Snapshot) bool { return len(v.Commits) > commits || p.Rec.Restarts > 0 })
		if p.Failed() || p.Rec.Restarts > 0 {
			return false // a program that exits at the error would otherwise exit again and again
		}
		if len(v.Commits) > commits && isAhead(p) {
			return true
		}
		commits = len(v.Commits)
	}
	return false
}

func causeOfOutputLag(e *cause.Evidence) *cause.Cause {
	if !e.IsLoss() || !e.IsInTopic() || e.Commit == nil {
		return nil
	}
	if !e.FailedBefore() || e.Rec.Life(e.Commit.Life).End != lifecycle.Killed {
		return nil // the general causes explain a commit before the first send, or at an exit
	}
	return &cause.Cause{
		Text: e.Missing() + ", and committed while a partition had no leader", Mistake: cause.CommitsEarly, Reach: cause.InTopics, Mark: "too early",
		Advice: "commit only up to the first record whose output is not acknowledged: a later send to another partition can succeed first",
	}
}
