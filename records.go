package fencepost

import (
	"bytes"
	"context"
	"time"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/twmb/franz-go/pkg/kgo"
)

// A Record is a stored record.
type Record = readback.Record

// A Header is a header of a record.
type Header = readback.Header

// Records returns the records of a topic, sorted by partition and offset. Fault rules do not
// apply. It returns an error if there is no such topic.
func (b *Broker) Records(topic string) (all []Record, err error) {
	err = b.journal.ReadBack(topic, false).Records(context.Background(), func(r *Record) error {
		r.Key, r.Value = bytes.Clone(r.Key), bytes.Clone(r.Value)
		for i := range r.Headers {
			r.Headers[i].Value = bytes.Clone(r.Headers[i].Value)
		}
		all = append(all, *r)
		return nil
	})
	return all, err
}

// topics returns all topics except internal ones.
func (b *Broker) topics() []web.Topic {
	all := []web.Topic{}
	b.broker.EachTopic(func(name string, partitions int, records int64) {
		all = append(all, web.Topic{Name: name, Partitions: partitions, Records: records})
	})
	return all
}

// write writes records that a test needs, and returns them with their offsets. No fault rule applies to them,
// and the verdict does not count them, see withClient. Partition -1 means any, see partitionerFor.
func (b *Broker) write(ctx context.Context, topic string, records []Record) ([]Record, error) {
	written := make([]*kgo.Record, len(records))
	for i, r := range records {
		written[i] = &kgo.Record{Topic: topic, Partition: r.Partition, Timestamp: r.Timestamp, Key: r.Key, Value: r.Value}
		for _, h := range r.Headers {
			written[i].Headers = append(written[i].Headers, kgo.RecordHeader{Key: h.Key, Value: h.Value})
		}
	}
	err := b.withClient(ctx, func(ctx context.Context, client *kgo.Client) error {
		return client.ProduceSync(ctx, written...).FirstErr()
	},
		kgo.ProducerBatchCompression(kgo.NoCompression()), // kafkajs cannot read Snappy, the default
		kgo.DisableIdempotentWrite(), kgo.AllowAutoTopicCreation(), kgo.UnknownTopicRetries(1),
		kgo.MetadataMinAge(10*time.Millisecond), kgo.RecordPartitioner(kgo.BasicConsistentPartitioner(partitionerFor)))
	if err != nil {
		return nil, err
	}
	for i, r := range written {
		records[i].Partition, records[i].Offset, records[i].Timestamp = r.Partition, r.Offset, r.Timestamp
	}
	return records, nil
}

// partitionerFor returns a partitioner that uses the partition of a record. If that is -1, the key decides, as in
// Kafka's clients. A record without a key then goes to partition 0, so that a test knows where it is.
func partitionerFor(topic string) func(*kgo.Record, int) int {
	byKey := kgo.StickyKeyPartitioner(nil).ForTopic(topic)
	return func(r *kgo.Record, partitions int) int {
		switch {
		case r.Partition >= 0:
			return int(r.Partition)
		case r.Key == nil:
			return 0
		}
		return byKey.Partition(r, partitions)
	}
}
