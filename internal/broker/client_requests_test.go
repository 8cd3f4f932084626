package broker

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Versions for tests that do not depend on the version: the last that have topic names.
const (
	produceVersion = 12
	fetchVersion   = 12
)

// maxVersion returns the highest version of an API that is served.
func maxVersion(t testing.TB, key kmsg.Key) int16 {
	t.Helper()
	api, ok := wire.Lookup(int16(key))
	if !ok {
		t.Fatalf("API %d is not served", key)
	}
	return api.Max
}

// everyVersion runs a subtest for each served version of an API.
func everyVersion(t *testing.T, key kmsg.Key, test func(t *testing.T, version int16)) {
	api, _ := wire.Lookup(int16(key))
	for version := api.Min; version <= api.Max; version++ {
		t.Run(fmt.Sprintf("version %d", version), func(t *testing.T) { test(t, version) })
	}
}

// topicID returns the id of a topic, zero if it does not exist.
func (c *client) topicID(name string) [16]byte { return c.broker.topicID(name) }

// A partitionBatch is an entry of a Produce request.
type partitionBatch struct {
	topic     string
	partition int32
	batch     []byte
}

// produceRequest has one topic entry for consecutive batches with the same topic.
func (c *client) produceRequest(version, acks int16, batches ...partitionBatch) *kmsg.ProduceRequest {
	req := kmsg.NewPtrProduceRequest()
	req.Version, req.Acks, req.TimeoutMillis = version, acks, 30_000
	for _, b := range batches {
		if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != b.topic {
			req.Topics = append(req.Topics, kmsg.ProduceRequestTopic{Topic: b.topic, TopicID: c.topicID(b.topic)})
		}
		t := &req.Topics[len(req.Topics)-1]
		t.Partitions = append(t.Partitions, kmsg.ProduceRequestTopicPartition{Partition: b.partition, Records: b.batch})
	}
	return req
}

// produce sends a batch with acks=all and returns its result.
func (c *client) produce(topic string, partition int32, batch []byte) kmsg.ProduceResponseTopicPartition {
	c.t.Helper()
	return c.produceWithVersion(produceVersion, topic, partition, batch)
}

func (c *client) produceWithVersion(version int16, topic string, partition int32, batch []byte) kmsg.ProduceResponseTopicPartition {
	c.t.Helper()
	return producedPartition(c.t, c.do(c.produceRequest(version, -1, partitionBatch{topic, partition, batch})))
}

// producedPartition returns the only result of a response.
func producedPartition(t testing.TB, resp kmsg.Response) kmsg.ProduceResponseTopicPartition {
	t.Helper()
	topics := resp.(*kmsg.ProduceResponse).Topics
	if len(topics) != 1 || len(topics[0].Partitions) != 1 {
		t.Fatalf("want one partition in the response: %+v", topics)
	}
	return topics[0].Partitions[0]
}

// mustProduce produces a batch and returns its base offset.
func (c *client) mustProduce(topic string, partition int32, batch []byte) int64 {
	c.t.Helper()
	r := c.produce(topic, partition, batch)
	if r.ErrorCode != 0 {
		c.t.Fatalf("producing to %s-%d: %s, %s", topic, partition, codeName(r.ErrorCode), stringOrNull(r.ErrorMessage))
	}
	return r.BaseOffset
}

// A fetchPosition is an entry of a Fetch request.
type fetchPosition struct {
	topic     string
	partition int32
	offset    int64
	maxBytes  int32
}

// fetchFrom has no size limit.
func fetchFrom(topic string, partition int32, offset int64) fetchPosition {
	return fetchPosition{topic, partition, offset, math.MaxInt32}
}

// fetchRequest does not wait for records.
func (c *client) fetchRequest(version int16, positions ...fetchPosition) *kmsg.FetchRequest {
	req := kmsg.NewPtrFetchRequest()
	req.Version = version
	for _, at := range positions {
		if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != at.topic {
			t := kmsg.NewFetchRequestTopic()
			t.Topic, t.TopicID = at.topic, c.topicID(at.topic)
			req.Topics = append(req.Topics, t)
		}
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.FetchOffset, p.PartitionMaxBytes = at.partition, at.offset, at.maxBytes
		t := &req.Topics[len(req.Topics)-1]
		t.Partitions = append(t.Partitions, p)
	}
	return req
}

// waitingFetchRequest waits for minBytes, at most maxWaitMillis.
func (c *client) waitingFetchRequest(minBytes, maxWaitMillis int32, positions ...fetchPosition) *kmsg.FetchRequest {
	req := c.fetchRequest(fetchVersion, positions...)
	req.MinBytes, req.MaxWaitMillis = minBytes, maxWaitMillis
	return req
}

// fetchedPartitions lists the partitions of a response, topic by topic.
func fetchedPartitions(resp kmsg.Response) (all []kmsg.FetchResponseTopicPartition) {
	for _, t := range resp.(*kmsg.FetchResponse).Topics {
		all = append(all, t.Partitions...)
	}
	return all
}

func (c *client) fetch(topic string, partition int32, offset int64) kmsg.FetchResponseTopicPartition {
	c.t.Helper()
	return fetchedPartitions(c.do(c.fetchRequest(fetchVersion, fetchFrom(topic, partition, offset))))[0]
}

// readAll returns the records from an offset to the end of the log.
func (c *client) readAll(topic string, partition int32, offset int64) (records []byte) {
	c.t.Helper()
	for {
		r := c.fetch(topic, partition, offset)
		if r.ErrorCode != 0 {
			c.t.Fatalf("fetching %s-%d from offset %d: %s", topic, partition, offset, codeName(r.ErrorCode))
		}
		records = append(records, r.RecordBatches...)
		batches, _ := splitBatches(r.RecordBatches)
		if len(batches) == 0 {
			return records
		}
		h, err := recordbatch.ParseHeader(batches[len(batches)-1])
		if err != nil {
			c.t.Fatalf("fetching %s-%d from offset %d: %v", topic, partition, offset, err)
		}
		offset = h.FirstOffset + int64(h.NumRecords)
	}
}

func (c *client) listOffset(topic string, partition int32, timestamp int64) kmsg.ListOffsetsResponseTopicPartition {
	c.t.Helper()
	resp := c.do(fixture.ListOffsetsRequest(maxVersion(c.t, kmsg.ListOffsets), topic, partition, timestamp))
	return resp.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0]
}

func (c *client) startOffset(topic string, partition int32) int64 {
	c.t.Helper()
	return c.listOffset(topic, partition, earliestOffset).Offset
}

func (c *client) endOffset(topic string, partition int32) int64 {
	c.t.Helper()
	return c.listOffset(topic, partition, latestOffset).Offset
}

func deleteRecordsRequest(version int16, topic string, partition int32, offset int64) *kmsg.DeleteRecordsRequest {
	req := kmsg.NewPtrDeleteRecordsRequest()
	req.Version = version
	req.Topics = []kmsg.DeleteRecordsRequestTopic{{
		Topic:      topic,
		Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Partition: partition, Offset: offset}},
	}}
	return req
}

func (c *client) deleteRecords(topic string, partition int32, offset int64) kmsg.DeleteRecordsResponseTopicPartition {
	c.t.Helper()
	resp := c.do(deleteRecordsRequest(maxVersion(c.t, kmsg.DeleteRecords), topic, partition, offset))
	return resp.(*kmsg.DeleteRecordsResponse).Topics[0].Partitions[0]
}

func describeProducersRequest(topic string, partitions ...int32) *kmsg.DescribeProducersRequest {
	req := kmsg.NewPtrDescribeProducersRequest()
	req.Topics = []kmsg.DescribeProducersRequestTopic{{Topic: topic, Partitions: partitions}}
	return req
}

func (c *client) describeProducers(topic string, partition int32) kmsg.DescribeProducersResponseTopicPartition {
	c.t.Helper()
	return c.do(describeProducersRequest(topic, partition)).(*kmsg.DescribeProducersResponse).Topics[0].Partitions[0]
}

type activeProducer struct {
	ID       int64
	Epoch    int32
	Sequence int32
	Time     int64
}

func activeProducers(p kmsg.DescribeProducersResponseTopicPartition) (all []activeProducer) {
	for _, a := range p.ActiveProducers {
		all = append(all, activeProducer{a.ProducerID, a.ProducerEpoch, a.LastSequence, a.LastTimestamp})
	}
	return all
}

// A snapshot is all that clients can see of a partition.
type snapshot struct {
	Start, End int64
	Log        []byte
	Producers  []kmsg.DescribeProducersResponseTopicPartitionActiveProducer
}

func (c *client) snapshot(topic string, partition int32) snapshot {
	c.t.Helper()
	start := c.startOffset(topic, partition)
	return snapshot{
		Start: start, End: c.endOffset(topic, partition),
		Log:       c.readAll(topic, partition, start),
		Producers: c.describeProducers(topic, partition).ActiveProducers,
	}
}

// metadataRequest lists topics by name and does not create any.
func metadataRequest(version int16, names ...string) *kmsg.MetadataRequest {
	req := kmsg.NewPtrMetadataRequest()
	req.Version, req.Topics = version, []kmsg.MetadataRequestTopic{}
	for _, name := range names {
		req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	return req
}

// metadataTopics lists the topics of a response as "name code partitions".
func metadataTopics(resp kmsg.Response) (all []string) {
	for _, t := range resp.(*kmsg.MetadataResponse).Topics {
		all = append(all, fmt.Sprintf("%s %s %d", stringOrNull(t.Topic), codeName(t.ErrorCode), len(t.Partitions)))
	}
	return all
}

// newTopic has the replication factor 1 and configs, each "name=value".
func newTopic(name string, partitions int32, configs ...string) kmsg.CreateTopicsRequestTopic {
	t := kmsg.NewCreateTopicsRequestTopic()
	t.Topic, t.NumPartitions, t.ReplicationFactor = name, partitions, 1
	for _, config := range configs {
		c := kmsg.NewCreateTopicsRequestTopicConfig()
		name, value, _ := strings.Cut(config, "=")
		c.Name, c.Value = name, &value
		t.Configs = append(t.Configs, c)
	}
	return t
}

func createTopicsRequest(version int16, topics ...kmsg.CreateTopicsRequestTopic) *kmsg.CreateTopicsRequest {
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Version, req.TimeoutMillis, req.Topics = version, 30_000, topics
	return req
}

// createTopics lists the results as "name code".
func (c *client) createTopics(topics ...kmsg.CreateTopicsRequestTopic) (results []string) {
	c.t.Helper()
	for _, t := range c.do(createTopicsRequest(maxVersion(c.t, kmsg.CreateTopics), topics...)).(*kmsg.CreateTopicsResponse).Topics {
		results = append(results, t.Topic+" "+codeName(t.ErrorCode))
	}
	return results
}

func createPartitionsRequest(version int16, topic string, count int32) *kmsg.CreatePartitionsRequest {
	t := kmsg.NewCreatePartitionsRequestTopic()
	t.Topic, t.Count = topic, count
	req := kmsg.NewPtrCreatePartitionsRequest()
	req.Version, req.TimeoutMillis, req.Topics = version, 30_000, []kmsg.CreatePartitionsRequestTopic{t}
	return req
}

// createPartitions returns the result as "code message".
func (c *client) createPartitions(topic string, count int32) string {
	c.t.Helper()
	t := c.do(createPartitionsRequest(3, topic, count)).(*kmsg.CreatePartitionsResponse).Topics[0]
	return codeName(t.ErrorCode) + " " + stringOrNull(t.ErrorMessage)
}

func deleteTopicsRequest(version int16, names ...string) *kmsg.DeleteTopicsRequest {
	req := kmsg.NewPtrDeleteTopicsRequest()
	req.Version, req.TimeoutMillis = version, 30_000
	if version < 6 {
		req.TopicNames = names
		return req
	}
	for _, name := range names {
		req.Topics = append(req.Topics, kmsg.DeleteTopicsRequestTopic{Topic: &name})
	}
	return req
}

func (c *client) deleteTopic(name string) {
	c.t.Helper()
	wantCode(c.t, c.do(deleteTopicsRequest(6, name)).(*kmsg.DeleteTopicsResponse).Topics[0].ErrorCode, "NONE")
}
