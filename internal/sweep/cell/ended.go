package cell

import (
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/naming"
)

// TrialsOfEnded returns all trials of a program that ends. delay and outage are the lengths of the faults delay and long-outage.
func (pr *Profile) TrialsOfEnded(delay, outage time.Duration) []Trial {
	return EndedTrials(ended.AllCells(pr.Workload, pr.sharedPartition(), delay, outage))
}

// OnePartitionTrials returns the cell in which one partition of a Produce fails, if the process writes to several in one request.
func (pr *Profile) OnePartitionTrials() []Trial {
	return EndedTrials(ended.OnePartitionCells(pr.sharedPartition()))
}

func (pr *Profile) sharedPartition() ended.SharedPartition {
	for _, topic := range pr.Outputs {
		if partition, isKnown := pr.SentTogether[topic]; isKnown {
			return ended.SharedPartition{Topic: strings.ReplaceAll(topic, naming.PlaceholderRun, "*"), Number: partition}
		}
	}
	return ended.SharedPartition{}
}

// EndedTrials returns the trials for cells of the package ended. The broker starts with their rules.
func EndedTrials(cells []Cell) (all []Trial) {
	for _, c := range cells {
		action, requests, _ := strings.Cut(c.Rule, " "+c.Phase+" ")
		point := Point{Phase: c.Phase, Requests: requests, SeveralBatches: ended.NeedsSeveralBatches(c)}
		all = append(all, Trial{Cell: c, Point: point, Action: Action(action), AtLaunch: true})
	}
	return all
}
