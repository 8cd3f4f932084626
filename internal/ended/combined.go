package ended

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// This file has the cells of a program that ends which combine the faults of other cells. Each makes a send fail for good.
// fencepost.Sweep lacks them, because its test cannot report an error.

// The combined faults.
const (
	// LongOutage lasts until the client gives up. It finds a loop around the client, and a timeout that is only logged.
	LongOutage = "long-outage"
	// OnePartitionFatal finds a program that takes the result of one partition for that of the whole request.
	OnePartitionFatal = "one-partition-fatal"
)

// second is the position of a long outage. The first Produce would show less, because no earlier batch has used a sequence.
const second = "second"

// IsCombined reports whether a cell has one of the combined faults.
func IsCombined(c Cell) bool { return c.Fault == LongOutage || c.Fault == OnePartitionFatal }

func longOutageCells(w Workload, length time.Duration) (cells []Cell) {
	for _, phase := range Phases {
		produces, _ := w.requests(phase)
		if produces == 0 {
			continue
		}
		at := Position{second, 2}
		if produces == 1 {
			at = FirstRequest
		}
		cells = append(cells, NewCell("produce", phase, LongOutage, at.Name, fmt.Sprintf("outage %s %s produce attempt=1%s", length, phase, at.Condition())))
	}
	return cells
}

// A Topic is one that a program writes to.
type Topic struct {
	Name    string // for a cell
	Pattern string // for a fault rule; it differs if the topic has another name in each run
}

// maxFurtherTopics is the number of topics beyond one that get a long outage of their own.
const maxFurtherTopics = 10

// topicOutageCells returns a long outage for each of several topics, because only the code for one may have a loop around the client.
// No topic is left to the usual cell, because the topic of the second Produce may differ from run to run.
func topicOutageCells(topics []Topic, length time.Duration) (cells []Cell) {
	if len(topics) < 2 {
		return nil
	}
	for _, t := range topics[:min(len(topics), 1+maxFurtherTopics)] {
		cells = append(cells, NewCell("produce", After, LongOutage, FirstIn+t.Name, fmt.Sprintf("outage %s after produce topic=%s attempt=1", length, t.Pattern)))
	}
	return cells
}

// TopicOutages is the pattern of the long outages for single topics.
const TopicOutages = "produce/after/" + LongOutage + "/" + FirstIn + "*"

// IsTopicOutage reports whether a cell is the long outage for one of several topics.
func IsTopicOutage(c Cell) bool {
	return c.Fault == LongOutage && strings.HasPrefix(c.Position, FirstIn)
}

func possibleCombinedCells() []Cell {
	return slices.Concat(
		longOutageCells(Workload{Produces: 2, HandledProduces: 2}, RealOutage),
		longOutageCells(Workload{Produces: 1, HandledProduces: 1}, RealOutage),
		[]Cell{NewCell("produce", Before, OnePartitionFatal, First, "")})
}

// MatchesPart reports whether a pattern matches a cell whose fault is a part of a combined cell. A user who skips or allows the part
// means the combination, too.
func MatchesPart(c Cell, pattern string) bool {
	if IsTopicOutage(c) && matchesUsualOutage(pattern) {
		return true
	}
	switch c.Fault {
	case LongOutage:
		losesResponse := c.Phase == After && matchesProduce(pattern, After, Disconnect)
		return losesResponse || NewCell("produce", Before, Outage, First, "").Matches(pattern)
	case OnePartitionFatal:
		return matchesProduce(pattern, Before, Fatal) || NewCell("produce", Before, OnePartition, First, "").Matches(pattern)
	}
	return false
}

func matchesUsualOutage(pattern string) bool {
	return NewCell("produce", After, LongOutage, second, "").Matches(pattern) || NewCell("produce", After, LongOutage, First, "").Matches(pattern)
}

// matchesFailedSend reports whether a pattern matches a fatal cell whose send ends like that of a long outage. For example, a program keeps
// a failed record for its next run. Its user has accepted that in the fatal cells, because no other single fault makes a send fail.
func matchesFailedSend(c Cell, pattern string) bool {
	if c.Fault != LongOutage {
		return false
	}
	// Also with After, the batches behind the first are not stored.
	return matchesProduce(pattern, Before, Fatal) || matchesProduce(pattern, c.Phase, Fatal)
}

// matchesProduce reports whether a pattern matches a fault at any single Produce request.
func matchesProduce(pattern, phase, fault string) bool {
	return slices.ContainsFunc([]string{First, Middle, Last}, func(at string) bool { return NewCell("produce", phase, fault, at, "").Matches(pattern) })
}
