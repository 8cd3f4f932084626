package broker

import (
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Package integration/kafka compares CreateTopics, CreatePartitions, DeleteTopics and DeleteRecords
// with Apache Kafka: names, counts, assignments, errors, and all versions.

func TestCreateTopic(t *testing.T) {
	b := New(Options{Partitions: -5})
	if err := b.CreateTopic("a", -1, nil); err != nil {
		t.Fatal(err)
	}
	want(t, "default partitions", len(b.topicByName("a").allPartitions()), 1)
	for _, tt := range []struct {
		topic      string
		partitions int32
		configs    map[string]string
		want       string
	}{
		{"a b", 1, nil, "Topic name is invalid"},
		{clusterMetadata, 1, nil, "is prohibited"},
		{"b", 0, nil, "invalid non-positive value"},
		{"b", 1, map[string]string{"x": "1"}, "Unknown topic config name: x"},
		{"a", 1, nil, "already exists"},
	} {
		err := b.CreateTopic(tt.topic, tt.partitions, tt.configs)
		if err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("the error is %v, want it to contain %q", err, tt.want)
		}
	}
	want(t, "topics", b.Topics(), []string{"a"})
}

func TestIDsFromSeed(t *testing.T) {
	ids := func(seed uint64) []any {
		b := New(Options{Seed: seed})
		if err := b.CreateTopic("a", 1, nil); err != nil {
			t.Fatal(err)
		}
		id := b.topicByName("a").id
		want(t, "topic name", b.TopicName(id), "a")
		return []any{b.clusterID, id}
	}
	want(t, "ids", ids(3), ids(3))
	if cmp.Equal(ids(3), ids(4)) {
		t.Error("two seeds have the same ids")
	}
}

// These errors are missing in the comparison with Apache Kafka.
func TestCreateTopicsErrors(t *testing.T) {
	c := startBroker(t, Options{}).connect()
	duplicate := newTopic("a", -1)
	duplicate.ReplicationFactor = -1
	duplicate.ReplicaAssignment = []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{1}}, {Replicas: []int32{1}}}
	want(t, "partition assigned twice", c.createTopics(duplicate), []string{"a INVALID_REPLICA_ASSIGNMENT"})
	want(t, "cluster metadata", c.createTopics(newTopic(clusterMetadata, 1)), []string{clusterMetadata + " INVALID_REQUEST"})
	want(t, "too many partitions together", c.createTopics(newTopic("a", maxRequestPartitions), newTopic("b", 1)), []string{"a POLICY_VIOLATION", "b POLICY_VIOLATION"})
	want(t, "a duplicate does not count", c.createTopics(newTopic("a", maxRequestPartitions), newTopic("a", 1), newTopic("b", 1)), []string{"a INVALID_REQUEST", "b NONE"})
	want(t, "too many new partitions", c.createPartitions("b", maxRequestPartitions+2), "POLICY_VIOLATION Excessively large number of additional partitions per request.")
}

func TestCreateTopicsConcurrently(t *testing.T) {
	b := startBroker(t, Options{})
	var created atomic.Int64
	concurrently(b, 8, func(_ int, c *client) {
		resp, err := c.roundTrip(createTopicsRequest(7, newTopic("orders", 3)))
		if err != nil {
			t.Error(err)
			return
		}
		switch code := codeName(resp.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode); code {
		case "NONE":
			created.Add(1)
		case "TOPIC_ALREADY_EXISTS":
		default:
			t.Error(code)
		}
	})
	want(t, "created", created.Load(), 1)
	want(t, "partitions", b.partitions, 3)
}

// The Java client fails if the configs are null.
func TestCreateTopicsConfigsNotNull(t *testing.T) {
	c := startBroker(t, Options{}).connect()
	for _, name := range []string{"a", ""} {
		r := c.do(createTopicsRequest(7, newTopic(name, 1))).(*kmsg.CreateTopicsResponse).Topics[0]
		if r.Configs == nil {
			t.Errorf("topic %q has null configs: %s", name, codeName(r.ErrorCode))
		}
	}
}

// A concurrent DeleteTopics deletes the new partitions, too.
func TestCreatePartitionsConcurrently(t *testing.T) {
	b := startBroker(t, Options{})
	for range 20 {
		b.mustCreateTopic("a", 1, nil)
		var running sync.WaitGroup
		for _, req := range []kmsg.Request{createPartitionsRequest(3, "a", 5), deleteTopicsRequest(6, "a"), createPartitionsRequest(3, "a", 9)} {
			c := b.connect()
			running.Go(func() {
				if _, err := c.roundTrip(req); err != nil {
					t.Error(err)
				}
			})
		}
		running.Wait()
		want(t, "topics and partitions", []int{len(b.Topics()), b.partitions}, []int{0, 0})
	}
}

func TestDeleteTopics(t *testing.T) {
	b, c := startWithTopics(t, "a.b")
	oldID := b.topicID("a.b")
	c.mustProduce("a.b", 0, producerBatch(7, 0, 0, 3))
	c.deleteTopic("a.b")
	wantCode(t, c.produce("a.b", 0, nonidempotentBatch(1)).ErrorCode, "UNKNOWN_TOPIC_OR_PARTITION")

	want(t, "a name that collided", c.createTopics(newTopic("a_b", 1)), []string{"a_b NONE"})
	c.deleteTopic("a_b")

	b.mustCreateTopic("a.b", 1, nil)
	if b.topicID("a.b") == oldID {
		t.Error("a topic that was created again has the old id")
	}
	wantCode(t, c.produce("a.b", 0, producerBatch(7, 0, 4, 1)).ErrorCode, outOfOrder)
	want(t, "base offset", c.mustProduce("a.b", 0, producerBatch(7, 0, 3, 3)), 0) // the client goes on
}

func TestInternalTopics(t *testing.T) {
	b := startBroker(t, Options{AutoCreate: true, Partitions: 3})
	c := b.connect()
	names := []string{"__consumer_offsets", "__share_group_state", "__transaction_state"}
	req := metadataRequest(12, append(names, clusterMetadata)...)
	req.AllowAutoTopicCreation = true
	c.do(req)
	want(t, "topics", b.Topics(), names)
	for _, topic := range c.do(metadataRequest(12, names...)).(*kmsg.MetadataResponse).Topics {
		want(t, "partitions", len(topic.Partitions), 50)
		want(t, "internal", topic.IsInternal, true)
		want(t, "configs", b.configs.Values(config.Topic(*topic.Topic)), internalTopics[*topic.Topic])
	}
	wantCode(t, c.produce("__consumer_offsets", 0, nonidempotentBatch(1)).ErrorCode, "INVALID_TOPIC_EXCEPTION")
	wantCode(t, c.deleteRecords("__consumer_offsets", 0, 0).ErrorCode, "INVALID_TOPIC_EXCEPTION")
}
