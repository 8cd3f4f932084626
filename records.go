package fencepost

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/web"
	"github.com/twmb/franz-go/pkg/kerr"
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
// and the verdict does not count them, see withClient. Partition -1 means any, see partitionerFor. If the topic
// would reject one of them, it writes none.
func (b *Broker) write(ctx context.Context, topic string, records []Record) ([]Record, error) {
	if len(records) == 0 {
		return records, nil
	}
	var t *target
	if err := b.withClient(ctx, func(ctx context.Context, client *kgo.Client) (err error) {
		t, err = describeTarget(ctx, client, topic)
		return err
	}); err != nil {
		return nil, err
	}
	written, partitionOf, now := make([]*kgo.Record, len(records)), partitionerFor(topic), time.Now()
	for i, r := range records {
		w := &kgo.Record{Topic: topic, Partition: r.Partition, Timestamp: cmp.Or(r.Timestamp, now), Key: r.Key, Value: r.Value}
		for _, h := range r.Headers {
			w.Headers = append(w.Headers, kgo.RecordHeader{Key: h.Key, Value: h.Value})
		}
		w.Partition = int32(partitionOf(w, len(t.partitions)))
		if err := t.check(w); err != nil {
			return nil, fmt.Errorf("record %d: %w", i+1, err)
		}
		written[i] = w
	}
	for part := range slices.Chunk(written, recordsPerClient) {
		if err := b.produce(context.WithoutCancel(ctx), t, part); errors.Is(err, kerr.TopicAuthorizationFailed) || errors.Is(err, kerr.InvalidTopicException) {
			return nil, err // for all records alike
		} else if err != nil {
			return nil, fmt.Errorf("the cluster failed meanwhile, so some may be stored: %w", err)
		}
	}
	for i, r := range written {
		records[i].Partition, records[i].Offset, records[i].Timestamp = r.Partition, r.Offset, r.Timestamp
	}
	return records, nil
}

// recordsPerClient are few enough to be written within clientTimeout.
const recordsPerClient = 20_000

// produce sends records that have a partition.
func (b *Broker) produce(ctx context.Context, t *target, records []*kgo.Record) error {
	const minBatchBytes = 512 // that franz-go accepts
	options := []kgo.Opt{
		kgo.ProducerBatchCompression(kgo.NoCompression()), // kafkajs cannot read Snappy, the default
		kgo.ProducerBatchMaxBytes(int32(max(t.maxBatchBytes(), minBatchBytes))), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.DisableIdempotentWrite(), kgo.MetadataMinAge(10 * time.Millisecond),
	}
	if t.maxBatchBytes() < minBatchBytes {
		options = append(options, kgo.MaxBufferedRecords(1))
	}
	return b.withClient(ctx, func(ctx context.Context, client *kgo.Client) error {
		return client.ProduceSync(ctx, records...).FirstErr()
	}, options...)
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
