package kfake

import (
	"context"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// CreateTopic creates a topic. With less than one partition it gets the default number. configs may be nil.
func (c *Cluster) CreateTopic(topic string, partitions int32, configs map[string]string) error {
	t := kmsg.CreateTopicsRequestTopic{Topic: topic, NumPartitions: partitionsOrDefault(partitions), ReplicationFactor: -1}
	for name, value := range configs {
		t.Configs = append(t.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: name, Value: &value})
	}
	resp := c.request(&kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 1, Topics: []kmsg.CreateTopicsRequestTopic{t}})
	result := resp.(*kmsg.CreateTopicsResponse).Topics[0]
	return errorOf(result.ErrorCode, result.ErrorMessage)
}

// DeleteTopic deletes a topic with its records and committed offsets.
func (c *Cluster) DeleteTopic(topic string) error {
	if !c.memory.HasTopic(topic) {
		return kerr.UnknownTopicOrPartition
	}
	return c.server.DeleteTopic(context.Background(), topic)
}

// DeleteRecords deletes the records of a partition before an offset, or with -1 all of them.
func (c *Cluster) DeleteRecords(topic string, partition int32, offset int64) error {
	c.server.Journal.BeforeCompaction(topic) // the verdict must not take these records for lost either
	resp := c.request(&kmsg.DeleteRecordsRequest{Topics: []kmsg.DeleteRecordsRequestTopic{{
		Topic: topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Partition: partition, Offset: offset}},
	}}})
	return kerr.ErrorForCode(resp.(*kmsg.DeleteRecordsResponse).Topics[0].Partitions[0].ErrorCode)
}

// Compact compacts each topic whose cleanup.policy includes compact, and then calls ApplyRetention. It panics if a compaction fails.
func (c *Cluster) Compact() {
	for _, topic := range c.server.Topics() {
		if t := c.memory.TopicSnapshot(topic); t == nil || !t.Compacts {
			continue
		}
		if err := c.Broker.Compact(topic); err != nil && c.memory.HasTopic(topic) {
			panic(err)
		}
	}
	c.ApplyRetention()
}

// ApplyRetention deletes the records that are beyond retention.ms or retention.bytes of their topics.
func (c *Cluster) ApplyRetention() {
	for _, topic := range c.server.Topics() {
		c.Broker.ExpireRecords(topic, 0) // then the topic keeps its records for ever
	}
}

// A TopicInfo describes a topic.
type TopicInfo struct {
	Topic       string
	TopicID     [16]byte
	NumReplicas int
	Configs     map[string]*string // those that are set for this topic
}

// TopicInfo describes a topic, or returns nil if there is none.
func (c *Cluster) TopicInfo(topic string) *TopicInfo {
	t := c.memory.TopicSnapshot(topic)
	if t == nil {
		return nil
	}
	info := &TopicInfo{Topic: topic, TopicID: t.ID, NumReplicas: t.Replicas, Configs: map[string]*string{}}
	for name, value := range t.Configs {
		info.Configs[name] = &value
	}
	return info
}

// TopicIDInfo is TopicInfo for the id of a topic.
func (c *Cluster) TopicIDInfo(id [16]byte) *TopicInfo { return c.TopicInfo(c.memory.TopicName(id)) }

// A PartitionInfo describes a partition.
type PartitionInfo struct {
	Partition        int32
	HighWatermark    int64
	LastStableOffset int64
	LogStartOffset   int64
	Epoch            int32 // of its leader
	MaxTimestamp     int64 // of its records, in milliseconds since 1970
	NumBytes         int64 // of its batches
	Leader           int32
}

// PartitionInfo describes a partition, or returns nil if there is none.
func (c *Cluster) PartitionInfo(topic string, partition int32) *PartitionInfo {
	if all := c.PartitionInfos(topic); partition >= 0 && int(partition) < len(all) {
		return all[partition]
	}
	return nil
}

// PartitionInfos describes the partitions of a topic in their order, or returns nil if there is no such topic.
func (c *Cluster) PartitionInfos(topic string) (all []*PartitionInfo) {
	if t := c.memory.TopicSnapshot(topic); t != nil {
		for _, p := range t.Partitions {
			all = append(all, new(PartitionInfo(p)))
		}
	}
	return all
}

// BatchRecords decompresses and decodes the records of a batch, such as one of a Produce request in a control function.
func BatchRecords(batch kmsg.RecordBatch) ([]kmsg.Record, error) { return recordbatch.Decode(batch) }
