package trial

import (
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
)

// TrialsOfEnded returns all trials of a program that ends.
func (pr *Profile) TrialsOfEnded(lengths ended.Lengths) []Trial {
	var topics []ended.Topic
	for _, name := range pr.Outputs {
		topics = append(topics, ended.Topic{Name: name, Pattern: strings.ReplaceAll(name, naming.PlaceholderRun, "*")})
	}
	return EndedTrials(ended.AllCells(pr.Workload, pr.sharedPartition(), topics, lengths))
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
func EndedTrials(cells []cell.Cell) (all []Trial) {
	for _, c := range cells {
		action, requests, _ := strings.Cut(c.Rule, " "+c.Phase+" ")
		point := Point{Phase: c.Phase, Requests: requests, SeveralBatches: ended.NeedsSeveralBatches(c)}
		all = append(all, Trial{Cell: c, Point: point, Action: Action(action), AtLaunch: true})
	}
	return all
}
