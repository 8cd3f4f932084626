package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/protect"
	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Write writes records that a test needs, and returns them with their offsets. No fault rule applies to them,
// and the verdict does not count them, see With. Partition -1 means any, see Partitioner. If the topic
// would reject one of them, it writes none.
func (c *Client) Write(ctx context.Context, topic string, records []readback.Record) ([]readback.Record, error) {
	if len(records) == 0 {
		return records, nil
	}
	if err := c.Backend.CheckChange(ctx, protect.Resource{Kind: protect.Topic, Name: topic}); err != nil {
		return nil, err
	}
	var t *target
	if err := c.With(ctx, func(ctx context.Context, client *kgo.Client) (err error) {
		t, err = describeTarget(ctx, client, topic)
		return err
	}); err != nil {
		return nil, err
	}
	written, partitionOf, now := make([]*kgo.Record, len(records)), Partitioner(c.partitioner.Load()).partitionOf, time.Now()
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
		if err := c.produce(context.WithoutCancel(ctx), t, part); errors.Is(err, kerr.TopicAuthorizationFailed) || errors.Is(err, kerr.InvalidTopicException) {
			return nil, err // for all records alike
		} else if err != nil {
			return nil, fmt.Errorf("the cluster failed meanwhile, so some may be stored: %w", err)
		}
	}
	for i, r := range written {
		records[i].Partition, records[i].Offset, records[i].Timestamp = r.Partition, r.Offset, r.Timestamp
	}
	if t.settings.Records.AppendTime {
		c.readTimes(ctx, topic, records)
	}
	return records, nil
}

// readTimes gives records the times that the broker has set. Those that cannot be read keep their own.
func (c *Client) readTimes(ctx context.Context, topic string, records []readback.Record) {
	type position struct {
		partition int32
		offset    int64
	}
	log, at := c.ReadBack(topic, false), make(map[position]*readback.Record, len(records))
	log.Starts = make(map[int32]int64)
	for i := range records {
		r := &records[i]
		if at[position{r.Partition, r.Offset}] = r; !slices.Contains(log.Partitions, r.Partition) {
			log.Partitions, log.Starts[r.Partition] = append(log.Partitions, r.Partition), r.Offset
		}
	}
	log.Records(ctx, func(stored *readback.Record) error { // the records are stored all the same
		if r := at[position{stored.Partition, stored.Offset}]; r != nil {
			r.Timestamp = stored.Timestamp
		}
		return nil
	})
}

// recordsPerClient are few enough to be written within clientTimeout.
const recordsPerClient = 20_000

// produce sends records that have a partition.
func (c *Client) produce(ctx context.Context, t *target, records []*kgo.Record) error {
	const minBatchBytes = 512 // that franz-go accepts
	options := []kgo.Opt{
		kgo.ProducerBatchCompression(kgo.NoCompression()), // kafkajs cannot read Snappy, the default
		kgo.ProducerBatchMaxBytes(int32(max(t.maxBatchBytes(), minBatchBytes))), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.DisableIdempotentWrite(), kgo.MetadataMinAge(10 * time.Millisecond),
	}
	if t.maxBatchBytes() < minBatchBytes {
		options = append(options, kgo.MaxBufferedRecords(1))
	}
	return c.With(ctx, func(ctx context.Context, client *kgo.Client) error {
		return client.ProduceSync(ctx, records...).FirstErr()
	}, options...)
}
