package ended

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/lists"
)

// This file has the cells that depend on how a program writes to each of its topics.

// A Topic is one that a program writes to.
type Topic struct {
	Name    string // for a cell
	Pattern string // for a fault rule; it differs if the topic has another name in each run
	Batches int    // without faults
	Acks1   bool   // one of them had acks=1
}

// MaxTopics is the number of topics that get cells of their own.
const MaxTopics = 11

// inEachTopic returns a cell at the first Produce to each of several topics, because only the code for one may have a mistake.
// No topic is left to the usual cells, because the topics of their requests may differ from run to run.
func inEachTopic(topics []Topic, phase, fault, action string) (cells []cell.Cell) {
	if len(topics) < 2 {
		return nil
	}
	for _, t := range topics[:min(len(topics), MaxTopics)] {
		cells = append(cells, cell.New("produce", phase, fault, cell.FirstIn+t.Name, fmt.Sprintf("%s %s produce topic=%s attempt=1", action, phase, t.Pattern)))
	}
	return cells
}

// HideAction lets the next Metadata response lack the topic of a batch that is stored.
const HideAction = "hide"

// metadataCells returns the cell in which Metadata lacks the topic with the most batches. It needs two, because only a later batch
// shows what the client has forgotten.
func metadataCells(topics []Topic) []cell.Cell {
	if len(topics) == 0 {
		return nil
	}
	busiest := slices.MaxFunc(topics, func(a, b Topic) int { return cmp.Compare(a.Batches, b.Batches) })
	if busiest.Batches < 2 {
		return nil
	}
	return []cell.Cell{cell.New("produce", cell.After, cell.Metadata, cell.First, HideAction+" after produce"+onlyIn([]Topic{busiest})+" attempt=1")}
}

// LoseAction loses a batch that was acknowledged with acks=1.
const LoseAction = "crash lose " + shortCrash

// LoseCondition ends the conditions of a rule with LoseAction. The first batch of a topic may be from another producer, with acks=all.
func LoseCondition(hasAcks1 bool) string {
	if hasAcks1 {
		return " acks=1"
	}
	return ""
}

// CanLose reports whether a program gets the cell with LoseAction. A single broker stands for a whole cluster there, so it needs
// a producer that has the loss.
func CanLose(w Workload, hasAcks1 bool) bool {
	return w.Produces > 0 && !w.Upstream && (w.Brokers > 1 || hasAcks1)
}

// loseCells returns the cell in which a leader crashes before a follower has a batch. It prefers a batch with acks=1.
func loseCells(w Workload, topics []Topic, l Lengths) []cell.Cell {
	weak := lists.Filter(topics, func(t Topic) bool { return t.Acks1 })
	if !CanLose(w, len(weak) > 0) {
		return nil
	}
	rule := "crash lose " + l.down(w) + " after produce" + onlyIn(weak) + " attempt=1" + LoseCondition(len(weak) > 0)
	return []cell.Cell{cell.New("produce", cell.After, cell.Lose, cell.First, rule)}
}

// onlyIn returns the condition of a fault rule for some topics, because a program may also write to ignored ones.
// It is "" for none, and for a list that is too long.
func onlyIn(some []Topic) string {
	var patterns []string
	for _, t := range some {
		patterns = append(patterns, t.Pattern)
	}
	list := strings.Join(patterns, ",")
	if list == "" || len(list) > fault.MaxRuleLength/2 {
		return ""
	}
	return " topic=" + list
}
