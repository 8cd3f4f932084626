package listener

import (
	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/wire"
	"go.uber.org/zap"
)

// MoveLeader lets another broker lead a partition. to may be cluster.NextReplica.
func (h *Host) MoveLeader(topic string, partition, to int32) error {
	return h.countMove(h.backend.MoveLeader(topic, partition, to))
}

// countMove counts a leader that moved unless there is an error.
func (h *Host) countMove(err error) error {
	if err == nil {
		h.journal.LeadersMoved(1, nil)
	}
	return err
}

// CheckMove implements fault.Cluster.
func (h *Host) CheckMove() error {
	_, err := h.backend.Memory("move")
	if err == nil && len(h.backend.Nodes()) == 1 {
		return fault.ErrOneBroker
	}
	return err
}

// CrashNode implements fault.Cluster.
func (h *Host) CrashNode(node int32, crash cluster.Crash, cause wire.Firing) {
	if err := h.Crash(node, crash, cause); err != nil {
		h.log.Debug("a fault rule crashed no broker", zap.Error(err)) // another request did at the same time
	}
}

// MoveLeaderOf implements fault.Cluster.
func (h *Host) MoveLeaderOf(tp wire.TopicPartition) bool {
	return h.MoveLeader(tp.Topic, tp.Partition, cluster.NextReplica) == nil
}

// MoveCoordinatorOf implements fault.Cluster.
func (h *Host) MoveCoordinatorOf(group, txn string) bool {
	return h.countMove(h.backend.MoveCoordinator(group, txn)) == nil
}
