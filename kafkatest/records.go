package kafkatest

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"github.com/fencepostmq/fencepost/internal/admin"
	"github.com/fencepostmq/fencepost/internal/broker"
	"github.com/fencepostmq/fencepost/internal/readback"
)

// CreateTopic creates a topic.
func (b *Broker) CreateTopic(name string, partitions int) error {
	return b.server.Backend.CreateTopic(name, int32(partitions), nil)
}

// A Record is a stored record.
//
//	Key, Value           // slices of bytes; nil for null
//	Headers []Header
//	Partition int32
//	Offset int64
//	Timestamp time.Time
type Record = readback.Record

// A Header is a header of a record.
//
//	Key string
//	Value       // a slice of bytes; nil for null
type Header = readback.Header

// Records returns the records of a topic, sorted by partition and offset. Fault rules do not
// apply. It returns an error if there is no such topic.
// The records of aborted and open transactions are included.
func (b *Broker) Records(topic string) (all []Record, err error) {
	err = b.server.Journal.ReadBack(topic, false).Records(context.Background(), func(r *Record) error {
		r.Key, r.Value = bytes.Clone(r.Key), bytes.Clone(r.Value)
		for i := range r.Headers {
			r.Headers[i].Value = bytes.Clone(r.Headers[i].Value)
		}
		all = append(all, *r)
		return nil
	})
	return all, err
}

// AnyPartition as the partition of a Record lets its key decide.
const AnyPartition = readback.AnyPartition

// Write writes one record for each value. A []byte or a string stays as it is, nil is null, a Record is written with its key,
// headers and partition, and everything else becomes JSON. No fault rule applies to the records, and the verdict does not
// count them. If the topic has a fencepost.Schema, text is encoded with it.
func (b *Broker) Write(ctx context.Context, topic string, values ...any) error {
	records, err := readback.RecordsOf(values)
	if err == nil {
		_, err = b.server.Write(ctx, topic, records)
	}
	return err
}

// WaitRecords waits until a topic has at least n records. Those of aborted and open transactions do not count. If ctx
// ends first, the error says how many there are.
func (b *Broker) WaitRecords(ctx context.Context, topic string, n int) error {
	if n < 0 {
		return fmt.Errorf("invalid number of records %d: want 0 or more", n)
	}
	return admin.Wait(ctx, admin.HasRecords(b.server.Journal.ReadBack(topic, true), n))
}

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
	m, err := b.server.Backend.Memory(what)
	if err != nil {
		return err
	}
	return do(m)
}

// DecodedRecords is Records with JSON in place of the keys and values whose schema is in the registry or was given with fencepost.Schema.
func (b *Broker) DecodedRecords(topic string) ([]Record, error) {
	all, err := b.Records(topic)
	if b.server.Schemas == nil {
		return all, err
	}
	for i := range all {
		all[i] = b.server.Schemas.DecodeRecord(topic, all[i])
	}
	return all, err
}
