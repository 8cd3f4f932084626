package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	configs "github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A target is a topic to which Write writes. Kafka has no write that is atomic for all consumers, so Write checks each
// record against the topic before it sends the first one.
type target struct {
	name       string
	partitions map[int32]kmsg.MetadataResponseTopicPartition
	settings   *configs.TopicSettings
}

// describeTarget returns a topic, which is created if the cluster creates topics automatically.
func describeTarget(ctx context.Context, client *kgo.Client, topic string) (*target, error) {
	const attempts, pause = 10, 100 * time.Millisecond // a real cluster creates the topic after its response
	for attempt := 1; ; attempt++ {
		req := kmsg.NewPtrMetadataRequest()
		req.Topics, req.AllowAutoTopicCreation = []kmsg.MetadataRequestTopic{{Topic: &topic}}, true
		resp, err := req.RequestWith(ctx, client)
		if err != nil {
			return nil, err
		}
		if len(resp.Topics) != 1 {
			return nil, kerr.UnknownTopicOrPartition
		}
		err = kerr.ErrorForCode(resp.Topics[0].ErrorCode)
		isLed := slices.ContainsFunc(resp.Topics[0].Partitions, func(p kmsg.MetadataResponseTopicPartition) bool { return p.Leader >= 0 })
		if err == nil && !isLed {
			err = kerr.LeaderNotAvailable
		}
		if err == nil {
			t := &target{name: topic, partitions: map[int32]kmsg.MetadataResponseTopicPartition{}, settings: describeSettings(ctx, client, topic)}
			for _, p := range resp.Topics[0].Partitions {
				t.partitions[p.Partition] = p
			}
			return t, nil
		}
		if !kerr.IsRetriable(err) || attempt == attempts {
			return nil, err
		}
		select {
		case <-ctx.Done():
			return nil, err
		case <-time.After(pause):
		}
	}
}

// describeSettings returns the settings of a topic, or the defaults if the user may not describe them.
func describeSettings(ctx context.Context, client *kgo.Client, topic string) *configs.TopicSettings {
	values := map[string]string{}
	described, _ := kadm.NewClient(client).DescribeTopicConfigs(ctx, topic)
	for _, resource := range described {
		for _, c := range resource.Configs {
			if c.Value != nil {
				values[c.Key] = *c.Value
			}
		}
	}
	return configs.NewStore(0, nil).TopicSettings(values)
}

// maxBatchBytes returns the size of the largest batch, as franz-go counts it: with four bytes for its length.
func (t *target) maxBatchBytes() int { return min(t.settings.MaxMessageBytes, 64<<20) }

// check returns why the broker would reject a record, or nil.
func (t *target) check(r *kgo.Record) error {
	p, ok := t.partitions[r.Partition]
	switch need := min(t.settings.MinInSync, len(p.Replicas)); {
	case !ok:
		return fmt.Errorf("the topic has no partition %d", r.Partition)
	case p.Leader < 0:
		return fmt.Errorf("partition %d has no leader", r.Partition)
	case len(p.ISR) < need:
		return fmt.Errorf("%d of %d replicas of partition %d are in sync, and min.insync.replicas is %d", len(p.ISR), len(p.Replicas), r.Partition, need)
	}
	invalid := new(recordbatch.Batch).Validate(batchOf(r), nil, recordbatch.Options{
		MaxBytes: t.maxBatchBytes() - 4, Records: &t.settings.Records, Topic: t.name, Partition: r.Partition, Now: time.Now().UnixMilli(),
	})
	switch {
	case invalid == nil:
		return nil
	case invalid.Code == kerr.MessageTooLarge.Code:
		return fmt.Errorf("it is too large for the topic's max.message.bytes of %d", t.settings.MaxMessageBytes)
	case len(invalid.Records) > 0:
		return errors.New(invalid.Records[0].Problem)
	}
	return invalid
}

// batchOf encodes a batch with one record.
func batchOf(r *kgo.Record) []byte {
	record := kmsg.Record{Key: r.Key, Value: r.Value}
	for _, h := range r.Headers {
		record.Headers = append(record.Headers, kmsg.Header{Key: h.Key, Value: h.Value})
	}
	body := record.AppendTo(nil)[1:] // without its length, which is 0 here
	millis := r.Timestamp.UnixMilli()
	return recordbatch.Encode(kmsg.RecordBatch{
		Magic: 2, PartitionLeaderEpoch: -1, FirstTimestamp: millis, MaxTimestamp: millis, ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1,
		NumRecords: 1, Records: append(kbin.AppendVarint(nil, int32(len(body))), body...),
	}).Raw
}
