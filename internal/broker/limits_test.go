package broker

import (
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"
)

const storageError = "KAFKA_STORAGE_ERROR"

// startWithMemory starts a broker with topics "a" and "b", which has memory for n batches of one record.
func startWithMemory(t *testing.T, n int) (*testBroker, *client, *observer.ObservedLogs) {
	core, logs := observer.New(zapcore.WarnLevel)
	b := startBroker(t, Options{Memory: int64(n * len(nonidempotentBatch(1))), Log: zap.New(core)})
	b.mustCreateTopic("a", 1, nil)
	b.mustCreateTopic("b", 1, nil)
	return b, b.connect(), logs
}

func TestMemoryLimit(t *testing.T) {
	t.Run("a rejected batch changes nothing", func(t *testing.T) {
		_, c, logs := startWithMemory(t, 2)
		c.mustProduce("a", 0, producerBatch(7, 0, 0, 1))
		c.mustProduce("b", 0, producerBatch(7, 0, 0, 1))
		before := c.snapshot("a", 0)
		for range 3 {
			r := c.produce("a", 0, producerBatch(7, 0, 1, 1))
			wantCode(t, r.ErrorCode, storageError)
			want(t, "base offset and start", []int64{r.BaseOffset, r.LogStartOffset}, []int64{-1, 0})
		}
		want(t, "the partition", c.snapshot("a", 0), before)
		want(t, "warnings", logs.Len(), 1)
		want(t, "offset of a retry", c.mustProduce("a", 0, producerBatch(7, 0, 0, 1)), 0)
		wantCode(t, c.produce("a", 0, producerBatch(7, 0, 5, 1)).ErrorCode, outOfOrder) // reported before
		c.send(c.produceRequest(produceVersion, 0, partitionBatch{"a", 0, nonidempotentBatch(1)}))
		c.wantClosed()
	})

	for name, free := range map[string]func(c *client){
		"DeleteRecords frees memory": func(c *client) { c.deleteRecords("a", 0, -1) },
		"DeleteTopics frees memory":  func(c *client) { c.deleteTopic("a") },
	} {
		t.Run(name, func(t *testing.T) {
			b, c, logs := startWithMemory(t, 1)
			c.mustProduce("a", 0, nonidempotentBatch(1))
			wantCode(t, c.produce("b", 0, nonidempotentBatch(1)).ErrorCode, storageError)
			free(c)
			want(t, "used", b.memory.used.Load(), 0)
			wantCode(t, c.produce("b", 0, nonidempotentBatch(1)).ErrorCode, "NONE")
			wantCode(t, c.produce("b", 0, nonidempotentBatch(1)).ErrorCode, storageError)
			want(t, "warnings", logs.Len(), 2)
		})
	}

	t.Run("concurrent producers", func(t *testing.T) {
		b, c, _ := startWithMemory(t, 20)
		var accepted atomic.Int64
		concurrently(b, 8, func(_ int, c *client) {
			for range 10 {
				if r, ok := c.roundTripProduce("a", 0, nonidempotentBatch(1)); ok && r.ErrorCode == 0 {
					accepted.Add(1)
				}
			}
		})
		if accepted.Load() > 20 {
			t.Errorf("%d batches were accepted, want at most 20", accepted.Load())
		}
		want(t, "log end offset", c.endOffset("a", 0), accepted.Load())
		want(t, "used", b.memory.used.Load(), int64(len(c.readAll("a", 0, 0))))
	})

	// Both requests found the topic before it was deleted.
	t.Run("requests for a deleted topic", func(t *testing.T) {
		b, c, _ := startWithMemory(t, 3)
		c.mustProduce("a", 0, nonidempotentBatch(1))
		p := b.partition("a", 0)
		c.deleteTopic("a")
		if _, err := p.trim(-1); err != nil {
			t.Fatal(err)
		}
		r := kmsg.NewProduceResponseTopicPartition()
		options := recordbatch.Options{MaxBytes: 1000, Version: produceVersion}
		b.produceBatch(&wire.Request{Conn: &wire.Conn{}}, kmsg.NewPtrProduceRequest(), p, nonidempotentBatch(1), options, &r)
		wantCode(t, r.ErrorCode, "UNKNOWN_TOPIC_OR_PARTITION")
		want(t, "used", b.memory.used.Load(), 0)
	})
}

func TestProducerLimit(t *testing.T) {
	b, c, logs := startWithMemory(t, 100)
	b.memory.producers.Store(MaxProducers - 1)
	c.mustProduce("a", 0, producerBatch(7, 0, 0, 1))
	before := c.snapshot("a", 0)
	wantCode(t, c.produce("a", 0, producerBatch(8, 0, 0, 1)).ErrorCode, "POLICY_VIOLATION")
	wantCode(t, c.produce("b", 0, producerBatch(7, 0, 0, 1)).ErrorCode, "POLICY_VIOLATION") // counts for each partition
	want(t, "the partition", c.snapshot("a", 0), before)
	want(t, "warnings", logs.Len(), 1)
	want(t, "offset of a retry", c.mustProduce("a", 0, producerBatch(7, 0, 0, 1)), 0)
	want(t, "offset of a known producer", c.mustProduce("a", 0, producerBatch(7, 0, 1, 1)), 1)
	want(t, "offset without a producer id", c.mustProduce("b", 0, nonidempotentBatch(1)), 0)
	c.deleteTopic("a")
	c.mustProduce("b", 0, producerBatch(8, 0, 0, 1))
	want(t, "producers", b.memory.producers.Load(), MaxProducers)
}

func TestPartitionLimit(t *testing.T) {
	b := startBroker(t, Options{})
	c := b.connect()
	want(t, "too many for one topic", c.createTopics(newTopic("a", MaxTopicPartitions+1)), []string{"a POLICY_VIOLATION"}) // the limit of a request
	if err := b.CreateTopic("a", MaxTopicPartitions+1, nil); err == nil {
		t.Error("a topic has too many partitions")
	}
	b.mustCreateTopic("a", 2, nil)
	want(t, "too many for one topic later", c.createPartitions("a", MaxTopicPartitions+1),
		"INVALID_PARTITIONS invalid partition count 10001: this broker allows up to 10000 for a topic")

	b.isEdited = true
	b.partitions = MaxTotalPartitions - 1 // as if there were other topics
	want(t, "too many for all topics", c.createPartitions("a", 4), "POLICY_VIOLATION 2 more partitions exceed the limit of 100000 for all topics of this broker")
	want(t, "too many for all topics", c.createTopics(newTopic("b", 2)), []string{"b POLICY_VIOLATION"})
	want(t, "the last one", c.createPartitions("a", 3), "NONE null")
}

// A long name is not repeated for each partition, so that a small request cannot get a huge response.
func TestResponseSizeLimit(t *testing.T) {
	c := startBroker(t, Options{}).connect()
	name, partitions := strings.Repeat("x", 30_000), make([]int32, 10_000)
	elect := kmsg.NewPtrElectLeadersRequest()
	elect.Topics = []kmsg.ElectLeadersRequestTopic{{Topic: name, Partitions: partitions}}
	for _, req := range []kmsg.Request{elect, describeProducersRequest(name, partitions...)} {
		if n := len(c.do(req).AppendTo(nil)); n > 1<<20 {
			t.Errorf("the response to %s has %d bytes", kmsg.NameForKey(req.Key()), n)
		}
	}
}
