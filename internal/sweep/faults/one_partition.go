package faults

import (
	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// onePartitionFault rejects one batch of a Produce and stores the others, as a broker does that has lost one of its partitions.
var onePartitionFault = &Fault{
	Name: cell.OnePartition, Class: cell.ClassFailure, Needs: trial.NeedsWrite, Moment: "one partition of a Produce failed, and the others were stored",
	Tried: failedWrites, Untried: "a Produce that fails in one partition", Script: playRule, NeedsPartitions: true, Lenient: always, Wrong: damage, Cause: causeOfOnePartition,
	Applies: func(profile *trial.Profile) bool { return profile.OnePartitionTrials() != nil },
	Cells: func(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
		return profile.OnePartitionTrials(), nil
	},
}

func causeOfOnePartition(e *cause.Evidence) *cause.Cause {
	if !e.IsRepeat() || !phrase.IsTopic(e.Finding.Sink) {
		return nil
	}
	if e.Reread || e.Rec.Restarts > 0 {
		return nil // the program has exited at the error, so the repeat is that of any restart
	}
	return &cause.Cause{
		Text: e.Again() + ", after another partition of its Produce had failed", Mistake: cause.Resends, Reach: cause.AtThisFault,
		Advice: "send only the failed records again: the other partitions have stored theirs" + e.OrAllow(),
	}
}
