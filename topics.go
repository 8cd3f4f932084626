package fencepost

import (
	"fmt"
	"time"

	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/gateway"
)

// Compact compacts a topic whose cleanup.policy includes compact, and returns when that is done. The last record of each key
// remains, at its offset. A tombstone is removed by a later call, delete.retention.ms after the first. Compaction stops at an
// open transaction, and at a record that is younger than min.compaction.lag.ms.
func (b *Broker) Compact(topic string) error {
	return b.withMemory("compaction on command", func(m *broker.Broker) error { return m.Compact(topic) })
}

// ExpireRecords deletes the records of a topic that would be older than its retention.ms after some more time. If the topic does not
// set retention.ms, Kafka's default of seven days applies.
func (b *Broker) ExpireRecords(topic string, after time.Duration) error {
	return b.withMemory("retention on command", func(m *broker.Broker) error { return m.ExpireRecords(topic, after) })
}

// ExpireProducers lets the partitions of a topic forget their producers, as Kafka does with those that have been idle for a
// day. The next batch of each is stored, even if it is a retry. A producer with an open transaction in a partition stays.
func (b *Broker) ExpireProducers(topic string) error {
	return b.withMemory("forgetting producers", func(m *broker.Broker) error { return m.ExpireProducers(topic) })
}

// withMemory calls do unless the cluster is a real one.
func (b *Broker) withMemory(what string, do func(*broker.Broker) error) error {
	if m, ok := b.broker.(*broker.Broker); ok {
		return do(m)
	}
	return fmt.Errorf("%s is %w", what, gateway.ErrNotPossible)
}

func (b *Broker) stopCompacting() {
	if m, ok := b.broker.(*broker.Broker); ok {
		m.Close()
	}
}

func (b *Broker) disableCompaction(reason error) {
	if m, ok := b.broker.(*broker.Broker); ok {
		m.DisableCompaction(reason)
	}
}
