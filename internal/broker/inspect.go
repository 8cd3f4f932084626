package broker

import (
	"maps"

	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/broker/group"
)

// This file lets a test look at topics and groups without requests.

// A TopicSnapshot is a copy of the state of a topic.
type TopicSnapshot struct {
	ID         [16]byte
	Replicas   int               // of partition 0
	Configs    map[string]string // those that are set for this topic
	Compacts   bool              // its cleanup.policy includes compact
	Partitions []PartitionSnapshot
}

// A PartitionSnapshot is a partition in a TopicSnapshot.
type PartitionSnapshot struct {
	Partition        int32
	HighWatermark    int64
	LastStableOffset int64
	LogStartOffset   int64
	Epoch            int32
	MaxTimestamp     int64 // 0 without records
	NumBytes         int64
	Leader           int32
}

// TopicSnapshot returns nil if there is no such topic.
func (b *Broker) TopicSnapshot(name string) *TopicSnapshot {
	b.mu.RLock()
	t, configs := b.topics[name], maps.Clone(b.configs.Values(config.Topic(name)))
	b.mu.RUnlock()
	if t == nil {
		return nil
	}
	s := &TopicSnapshot{ID: t.id, Replicas: len(t.partition(0).lead.Load().Replicas), Configs: configs, Compacts: t.settings.Load().Compact}
	for _, p := range t.allPartitions() {
		s.Partitions = append(s.Partitions, p.inspect())
	}
	return s
}

func (p *partition) inspect() PartitionSnapshot {
	p.mu.Lock()
	defer p.mu.Unlock()
	lead := p.lead.Load()
	bounds := p.boundsLocked(lead.Leader)
	s := PartitionSnapshot{
		Partition: p.number, HighWatermark: bounds.high, LastStableOffset: bounds.stable, LogStartOffset: bounds.start,
		Epoch: lead.FirstEpoch(), NumBytes: p.log.Size(), Leader: lead.Leader,
	}
	if timestamp, _, ok := p.log.MaxTimestamp(); ok {
		s.MaxTimestamp = timestamp
	}
	return s
}

// GroupSnapshot returns nil if there is no such group.
func (b *Broker) GroupSnapshot(id string) *group.Snapshot { return b.groups.Snapshot(id) }

// Coordinator returns the broker that coordinates a group, or cluster.NoLeader.
func (b *Broker) Coordinator(groupID string) int32 { return b.coordinatorOf(keyOfGroup(groupID)) }
