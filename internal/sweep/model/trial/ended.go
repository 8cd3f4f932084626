package trial

import (
	"fmt"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
)

// TrialsOfEnded returns all trials of a program that ends.
func (pr *Profile) TrialsOfEnded(lengths ended.Lengths) []Trial {
	return EndedTrials(ended.AllCells(pr.Workload, pr.sharedPartition(), pr.topics(), lengths))
}

// TopicsWithoutCells returns the entry for the topics of a program that ends that are too many for cells of their own, or nil.
func (pr *Profile) TopicsWithoutCells() []Untried {
	if len(pr.Outputs) <= ended.MaxTopics {
		return nil
	}
	return NotTried("a failed send to "+phrase.TopicList(pr.Outputs[ended.MaxTopics:]), fmt.Sprintf("only %d topics get cells of their own", ended.MaxTopics), "--ignore for the others")
}

func (pr *Profile) topics() (all []ended.Topic) {
	for _, name := range pr.Outputs {
		writes := pr.TopicWrites[name]
		all = append(all, ended.Topic{Name: name, Pattern: strings.ReplaceAll(name, naming.PlaceholderRun, "*"), Batches: writes.Batches, Acks1: writes.Acks1})
	}
	return all
}

// OutputsWithAcks1 returns the output topics that get records with acks=1.
func (pr *Profile) OutputsWithAcks1() []string {
	return lists.Filter(pr.Outputs, func(topic string) bool { return pr.TopicWrites[topic].Acks1 })
}

// OnePartitionTrials returns the cell in which one partition of a Produce fails, if the process writes to several in one request.
func (pr *Profile) OnePartitionTrials() []Trial {
	return EndedTrials(ended.OnePartitionCells(pr.sharedPartition()))
}

func (pr *Profile) sharedPartition() ended.SharedPartition {
	for _, topic := range pr.Outputs {
		if partition, isKnown := pr.TopicWrites[topic].SharedPartition(); isKnown {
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
