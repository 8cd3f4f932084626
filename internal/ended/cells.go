// Package ended has the cells and the judge of a program that ends, such as a producer that writes some records.
//
// The sweep of a Go function needs nothing else, and internal/sweep builds on it. It knows no processes and no databases.
package ended

import (
	"fmt"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
)

// A FaultKind is a fault of the sweep, with its action for Produce and for requests to a coordinator.
type FaultKind struct{ Name, Produce, coordinator string }

// The errors are ones that brokers really return in such a situation.
var (
	disconnect = FaultKind{cell.Disconnect, "disconnect", "disconnect"}
	retriable  = FaultKind{cell.Retriable, "error NOT_LEADER_OR_FOLLOWER", "error COORDINATOR_LOAD_IN_PROGRESS"}
	FatalError = FaultKind{cell.Fatal, "error INVALID_RECORD", "error CLUSTER_AUTHORIZATION_FAILED"}
)

// atEach returns the action for the cell that hits each batch.
func (f FaultKind) atEach() string {
	if f.Name == cell.Crash { // after a few long crashes, no broker would be left
		return CrashAction
	}
	return f.Produce
}

func delayFault(delay time.Duration) FaultKind {
	action := fmt.Sprintf("delay %s", delay)
	return FaultKind{cell.Delay, action, action}
}

// An outage leaves the partitions without a leader for longer than the retries of many applications take.
const (
	OutageAction = "error NOT_LEADER_OR_FOLLOWER"
	OutageLength = " for=3s"
)

const CrashAction = "crash " + shortCrash

// ClusterFaults returns the faults that need several brokers. In a real cluster no leader can be moved.
func ClusterFaults(w Workload, l Lengths) (kinds []FaultKind) {
	if w.Brokers > 1 {
		action := "crash " + l.down(w)
		kinds = append(kinds, FaultKind{cell.Crash, action, action})
	}
	if w.Brokers > 1 && !w.Upstream {
		kinds = append(kinds, FaultKind{cell.Move, "move", "move"})
	}
	return kinds
}

// StrictCells returns the cells in which a program that ends has to succeed, unless the error is fatal. Each fault fires before
// or after the broker handles the first, the middle or the last Produce or InitProducerId request, or the first attempt of
// every batch. With several brokers, the faults crash and move are added. They also fire on OffsetCommit and EndTxn.
func StrictCells(w Workload, l Lengths) (cells []cell.Cell) {
	kinds := append([]FaultKind{disconnect, {cell.Drop, "drop", "drop"}, retriable, FatalError, delayFault(l.Delay)}, ClusterFaults(w, l)...)
	for _, phase := range cell.Phases {
		produces, _ := w.requests(phase)
		for _, f := range kinds {
			rule := fmt.Sprintf("%s %s produce attempt=1", f.Produce, phase)
			for _, at := range cell.Positions(produces) {
				cells = append(cells, cell.New("produce", phase, f.Name, at.Name, rule+at.Condition()))
			}
			if produces > 1 { // attempt=1 would also match each retry that has a new timestamp
				cells = append(cells, cell.New("produce", phase, f.Name, cell.Each, fmt.Sprintf("%s %s produce batch=new times=all", f.atEach(), phase)))
			}
		}
	}
	for _, phase := range cell.Phases {
		_, inits := w.requests(phase)
		for _, f := range kinds {
			if f.Name != cell.Move { // a producer id has no leader
				cells = append(cells, coordinatorCells("init_producer_id", phase, f, inits)...)
			}
		}
	}
	return append(cells, w.commitCells(ClusterFaults(w, l))...)
}

// LenientCells returns the cells that break only for a lost or duplicated record: an outage, a batch that is lost with its leader,
// a topic that Metadata lacks, and faults on OffsetCommit and EndTxn that need no second broker.
func LenientCells(w Workload, topics []Topic, l Lengths) (cells []cell.Cell) {
	if w.Produces > 0 {
		cells = append(cells, cell.New("produce", cell.Before, cell.Outage, cell.First, OutageAction+" before produce"+OutageLength))
	}
	return slices.Concat(cells, loseCells(w, topics, l), metadataCells(topics), w.commitCells([]FaultKind{disconnect, retriable}))
}

// LateCommitCells returns the lenient cells in which a transaction is committed, and the response comes late. They find a program that takes
// a timeout for a failure.
func LateCommitCells(w Workload, delay time.Duration) []cell.Cell {
	return coordinatorCells("end_txn", cell.After, delayFault(delay), w.TxnEnds)
}

// IsLenient reports whether the cell is one of LenientCells, LateCommitCells or OnePartitionCells, or is combined.
func IsLenient(c cell.Cell) bool {
	switch c.Fault {
	case cell.Outage, cell.Lose, cell.Metadata, cell.OnePartition, cell.LongOutage, cell.OnePartitionFatal:
		return true
	case cell.Disconnect, cell.Retriable, cell.Delay:
		return c.API == "offset_commit" || c.API == "end_txn"
	}
	return false
}

func (w Workload) commitCells(kinds []FaultKind) (cells []cell.Cell) {
	for _, phase := range cell.Phases {
		for _, f := range kinds {
			cells = slices.Concat(cells, coordinatorCells("offset_commit", phase, f, w.Commits), coordinatorCells("end_txn", phase, f, w.TxnEnds))
		}
	}
	return cells
}

func coordinatorCells(api, phase string, f FaultKind, requests int) (cells []cell.Cell) {
	for _, at := range cell.Positions(requests) {
		cells = append(cells, cell.New(api, phase, f.Name, at.Name, fmt.Sprintf("%s %s %s%s", f.coordinator, phase, api, at.Condition())))
	}
	return cells
}

// PossibleCells returns the cells of a program that ends and sends everything several times.
func PossibleCells(brokers int, upstream bool) []cell.Cell {
	w := Workload{Produces: 3, Inits: 3, HandledProduces: 3, HandledInits: 3, Commits: 3, TxnEnds: 3, Brokers: brokers, Upstream: upstream}
	return slices.Concat(singleFaultCells(w, []Topic{{Batches: 3, Acks1: true}}, Lengths{Delay: time.Second}), possibleCombinedCells())
}

func singleFaultCells(w Workload, topics []Topic, l Lengths) []cell.Cell {
	return slices.Concat(StrictCells(w, l), LenientCells(w, topics, l), LateCommitCells(w, l.Delay))
}

// AllCells returns all cells of a program that ends and writes to some topics.
func AllCells(w Workload, shared SharedPartition, topics []Topic, l Lengths) []cell.Cell {
	return slices.Concat(
		singleFaultCells(w, topics, l), inEachTopic(topics, cell.Before, cell.Fatal, FatalError.Produce), OnePartitionCells(shared),
		longOutageCells(w, l.longOutage()), inEachTopic(topics, cell.After, cell.LongOutage, "outage "+l.longOutage().String()),
		shared.cells(cell.OnePartitionFatal, FatalError))
}

// A SharedPartition is a partition whose batch has shared a Produce with other batches. The zero value is none.
type SharedPartition struct {
	Topic  string
	Number int32
}

// OnePartitionCells returns the cell in which one partition of a Produce fails, if the program writes to several in one request.
func OnePartitionCells(shared SharedPartition) []cell.Cell {
	return shared.cells(cell.OnePartition, retriable)
}

func (p SharedPartition) cells(fault string, kind FaultKind) []cell.Cell {
	if p.Topic == "" {
		return nil
	}
	return []cell.Cell{cell.New("produce", cell.Before, fault, cell.First, fmt.Sprintf("%s before produce topic=%s partition=%d attempt=1", kind.Produce, p.Topic, p.Number))}
}

// NeedsSeveralBatches reports whether the rule of a cell may fire only on a Produce to several partitions.
func NeedsSeveralBatches(c cell.Cell) bool {
	return c.Fault == cell.OnePartition || c.Fault == cell.OnePartitionFatal
}
