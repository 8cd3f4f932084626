package ended

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
)

// This file has the cells of a program that ends which combine the faults of other cells. Each makes a send fail for good.

// second is the position of a long outage. The first Produce would show less, because no earlier batch has used a sequence.
const second = "second"

// IsCombined reports whether a cell has one of the combined faults.
func IsCombined(c cell.Cell) bool {
	return c.Fault == cell.LongOutage || c.Fault == cell.OnePartitionFatal
}

func longOutageCells(w Workload, length time.Duration) (cells []cell.Cell) {
	for _, phase := range cell.Phases {
		produces, _ := w.requests(phase)
		if produces == 0 {
			continue
		}
		at := cell.Position{Name: second, Nth: 2}
		if produces == 1 {
			at = cell.FirstRequest
		}
		cells = append(cells, cell.New("produce", phase, cell.LongOutage, at.Name, fmt.Sprintf("outage %s %s produce attempt=1%s", length, phase, at.Condition())))
	}
	return cells
}

// TopicOutages is the pattern of the long outages for single topics.
const TopicOutages = "produce/after/" + cell.LongOutage + "/" + cell.FirstIn + "*"

// IsTopicOutage reports whether a cell is the long outage for one of several topics.
func IsTopicOutage(c cell.Cell) bool {
	return c.Fault == cell.LongOutage && strings.HasPrefix(c.Position, cell.FirstIn)
}

func possibleCombinedCells() []cell.Cell {
	return slices.Concat(
		longOutageCells(Workload{Produces: 2, HandledProduces: 2}, RealOutage),
		longOutageCells(Workload{Produces: 1, HandledProduces: 1}, RealOutage),
		[]cell.Cell{cell.New("produce", cell.Before, cell.OnePartitionFatal, cell.First, "")})
}

// MatchesPart reports whether a pattern matches a cell whose fault is a part of a combined cell. A user who skips or allows the part
// means the combination, too.
func MatchesPart(c cell.Cell, pattern string) bool {
	if IsTopicOutage(c) && matchesUsualOutage(pattern) {
		return true
	}
	switch c.Fault {
	case cell.LongOutage:
		losesResponse := c.Phase == cell.After && matchesProduce(pattern, cell.After, cell.Disconnect)
		return losesResponse || cell.New("produce", cell.Before, cell.Outage, cell.First, "").Matches(pattern)
	case cell.OnePartitionFatal:
		return matchesProduce(pattern, cell.Before, cell.Fatal) || cell.New("produce", cell.Before, cell.OnePartition, cell.First, "").Matches(pattern)
	}
	return false
}

func matchesUsualOutage(pattern string) bool {
	return cell.New("produce", cell.After, cell.LongOutage, second, "").Matches(pattern) || cell.New("produce", cell.After, cell.LongOutage, cell.First, "").Matches(pattern)
}

// matchesFailedSend reports whether a pattern matches a fatal cell whose send ends like that of a long outage. For example, a program keeps
// a failed record for its next run. Its user has accepted that in the fatal cells, because no other single fault makes a send fail.
func matchesFailedSend(c cell.Cell, pattern string) bool {
	if c.Fault != cell.LongOutage {
		return false
	}
	// Also with After, the batches behind the first are not stored.
	return matchesProduce(pattern, cell.Before, cell.Fatal) || matchesProduce(pattern, c.Phase, cell.Fatal)
}

// matchesProduce reports whether a pattern matches a fault at any single Produce request.
func matchesProduce(pattern, phase, fault string) bool {
	return slices.ContainsFunc([]string{cell.First, cell.Middle, cell.Last}, func(at string) bool { return cell.New("produce", phase, fault, at, "").Matches(pattern) })
}
