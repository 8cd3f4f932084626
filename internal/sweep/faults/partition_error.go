package faults

import (
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

const faultPartitionError = "partition-error"

const partitionErrorTried = "a Fetch that fails in one partition"

// readError is what Kafka returns for one partition of a Fetch after an unexpected exception while it reads that log.
// A retriable error would show nothing, because clients do not pass it on to the program.
const readError = unknownError

// partitionErrorFault returns an error for one partition of a Fetch, and records for the others.
var partitionErrorFault = &Fault{
	Name: faultPartitionError, Class: cell.ClassFailure, Moment: "one partition of a Fetch failed, and another had records", Tried: partitionErrorTried,
	Applies: readsInBatches, Cells: partitionErrorCells, Script: playPartitionError, Slow: true, NeedsPartitions: true, Lenient: always, Wrong: damage, Cause: (*cause.Evidence).DroppedWithFetch,
}

func partitionErrorCells(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
	if len(profile.Inputs) == 0 {
		return nil, nil
	}
	if profile.IsShareConsumer() {
		return nil, trial.UsuallyNotTried(partitionErrorTried, "a share consumer sends no Fetch", "")
	}
	if why := whyOnePartition(profile, partitionErrorTried); why != nil {
		return nil, why
	}
	if why := whyBatchesMustStay(profile, partitionErrorTried); why != nil {
		return nil, why
	}
	return trial.Scripted("fetch", cell.After, faultPartitionError), nil
}

func playPartitionError(p *play.Player) {
	p.Begin()
	p.FeedLeading()
	if p.Failed() {
		return
	}
	// The partition of the first record stays intact, because that record has an effect.
	rest := p.Stage.Input.Locations()[p.Stage.Input.Fed():]
	first := slices.IndexFunc(rest, func(at trace.Location) bool {
		_, exists := p.Stage.Input.Ends()[neighborOf(at.Partition)]
		return exists
	})
	if first < 0 {
		p.Abandon("no topic with two partitions has records left")
		return
	}
	failed := neighborOf(rest[first].Partition)
	groups := max(1, len(p.Stage.Snapshot().Groups)) // a Fetch does not name its group, so each one gets the error
	p.Trial.Point = trial.Point{Phase: cell.After, Requests: fmt.Sprintf("fetch topic=%s partition=%d times=%d", failed.Topic, failed.Partition, groups)}
	p.Trial.Action = readError
	p.FeedPoll(halfOfRest(p))
	p.AwaitTrap(pace.PastTrap)
	p.AwaitGoal(pace.Handled)
	p.Finish()
}

// neighborOf returns another partition of the same topic, which exists if the topic has two.
func neighborOf(p trace.Partition) trace.Partition {
	if p.Partition == 0 {
		return trace.Partition{Topic: p.Topic, Partition: 1}
	}
	return trace.Partition{Topic: p.Topic}
}
