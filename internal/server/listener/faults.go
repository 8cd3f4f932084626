package listener

import (
	"github.com/fencepostmq/fencepost/internal/cluster"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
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
	return err
}

// HasOneBroker implements fault.Cluster.
func (h *Host) HasOneBroker() bool { return len(h.backend.Nodes()) == 1 }

// Reelect implements fault.Cluster.
func (h *Host) Reelect(tp wire.TopicPartition) {
	if memory, err := h.backend.Memory("an election"); err == nil {
		memory.Reelect(tp.Topic, tp.Partition)
	}
}

// NameLeaders implements fault.Cluster.
func (h *Host) NameLeaders(req *wire.Request, resp *kmsg.ProduceResponse) {
	if memory, err := h.backend.Memory("a leader hint"); err == nil {
		memory.NameLeaders(req, resp)
	}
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
