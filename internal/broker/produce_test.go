package broker

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	outOfOrder   = "OUT_OF_ORDER_SEQUENCE_NUMBER"
	invalidEpoch = "INVALID_PRODUCER_EPOCH"
)

// A produceStep is a batch and the result that it should get.
type produceStep struct {
	name       string
	batch      []byte
	code       string
	baseOffset int64
	message    string // "null" for none
	appendTime int64
}

// produceSteps produces the batches to partition 0, one after the other.
func produceSteps(t *testing.T, c *client, topic string, steps []produceStep) {
	t.Helper()
	for _, s := range steps {
		r := c.produce(topic, 0, s.batch)
		want(t, s.name, fmt.Sprint(codeName(r.ErrorCode), r.BaseOffset, stringOrNull(r.ErrorMessage), r.LogAppendTime),
			fmt.Sprint(s.code, s.baseOffset, s.message, s.appendTime))
	}
}

func TestProduceSequence(t *testing.T) {
	t.Run("retry, gap and new epoch", func(t *testing.T) {
		_, c := startWithTopics(t, "orders")
		second := producerBatch(7, 0, 3, 2, withTimestamps(2000, 3000))
		produceSteps(t, c, "orders", []produceStep{
			{"three records", producerBatch(7, 0, 0, 3), "NONE", 0, "null", -1},
			{"two more", second, "NONE", 3, "null", -1},
			{"a retry gets the first offset", second, "NONE", 3, "null", 3000},
			{"a gap", producerBatch(7, 0, 7, 1), outOfOrder, -1, "out of order: expected 5, got 7", -1},
			{"a new epoch that does not begin at 0", producerBatch(7, 1, 7, 1), outOfOrder, -1, "out of order: expected 0, got 7", -1},
			{"a new epoch", producerBatch(7, 1, 0, 1), "NONE", 5, "null", -1},
			{"the old epoch", producerBatch(7, 0, 5, 1), invalidEpoch, -1, "fenced by epoch 1", -1},
			{"a retry in the old epoch", second, invalidEpoch, -1, "fenced by epoch 1", -1},
		})
		want(t, "log end offset", c.endOffset("orders", 0), 6)
		want(t, "batches", baseOffsets(c.readAll("orders", 0, 0)), []int64{0, 3, 5})
	})

	t.Run("the last five batches can be retried", func(t *testing.T) {
		_, c := startWithTopics(t, "orders")
		batch := func(i int) []byte {
			return producerBatch(7, 0, int32(2*i), 2, withTimestamps(int64(1000+i), int64(1000+i)))
		}
		for i := range 6 {
			want(t, "base offset", c.mustProduce("orders", 0, batch(i)), int64(2*i))
		}
		produceSteps(t, c, "orders", []produceStep{
			{"the sixth last", batch(0), outOfOrder, -1, "out of order: expected 12, got 0", -1},
			{"the fifth last", batch(1), "NONE", 2, "null", 1001},
			{"the last", batch(5), "NONE", 10, "null", 1005},
			{"one and a half batches", producerBatch(7, 0, 2, 3), outOfOrder, -1, "out of order: expected 12, got 2", -1},
			{"the next", batch(6), "NONE", 12, "null", -1},
		})
	})

	t.Run("an unknown producer begins at 0", func(t *testing.T) {
		_, c := startWithTopics(t, "orders")
		produceSteps(t, c, "orders", []produceStep{
			{"at 17", producerBatch(7, 0, 17, 2), outOfOrder, -1, "out of order: expected 0, got 17", -1},
			{"at 0", producerBatch(7, 0, 0, 2), "NONE", 0, "null", -1},
		})
	})

	t.Run("an unknown producer begins anywhere with producer.Accept", func(t *testing.T) {
		b := startBroker(t, Options{UnknownProducer: producer.Accept})
		b.mustCreateTopic("orders", 1, nil)
		produceSteps(t, b.connect(), "orders", []produceStep{
			{"at 17", producerBatch(7, 0, 17, 2), "NONE", 0, "null", -1},
			{"a gap", producerBatch(7, 0, 20, 2), outOfOrder, -1, "out of order: expected 19, got 20", -1},
			{"the next", producerBatch(7, 0, 19, 1), "NONE", 2, "null", -1},
		})
	})

	t.Run("each producer and partition has its own", func(t *testing.T) {
		_, c := startWithTopics(t, "a", "b")
		for i, p := range []fetchPosition{fetchFrom("a", 0, 0), fetchFrom("a", 1, 0), fetchFrom("b", 0, 0)} {
			for id := range int64(3) {
				wantCode(t, c.produce(p.topic, p.partition, producerBatch(id, 0, 1, 1)).ErrorCode, outOfOrder)
				want(t, "base offset", c.mustProduce(p.topic, p.partition, producerBatch(id, int16(i), 0, 1)), id)
			}
		}
	})
}

func TestProduceRetry(t *testing.T) {
	t.Run("over another connection", func(t *testing.T) {
		b, c := startWithTopics(t, "orders")
		c.mustProduce("orders", 0, producerBatch(7, 0, 0, 3))
		c.mustProduce("orders", 0, producerBatch(7, 0, 3, 3))
		c.conn.Close()
		c = b.connect()
		want(t, "base offset", c.mustProduce("orders", 0, producerBatch(7, 0, 0, 3)), 0)
		want(t, "log end offset", c.endOffset("orders", 0), 6)
	})

	// As in Kafka only the sequence numbers count.
	t.Run("with other records", func(t *testing.T) {
		_, c := startWithTopics(t, "orders")
		first := producerBatch(7, 0, 0, 3, withValue("first"))
		c.mustProduce("orders", 0, first)
		want(t, "base offset", c.mustProduce("orders", 0, producerBatch(7, 0, 0, 3, withValue("other"))), 0)
		want(t, "log", c.readAll("orders", 0, 0), storedBatch(first, 0))
	})
}

// Without a producer id the epoch and the sequence do not matter. Clients set them to different
// values.
func TestProduceWithoutProducerID(t *testing.T) {
	for client, batch := range map[string][]byte{
		"Java, librdkafka": producerBatch(-1, -1, -1, 2),
		"kgo, sarama":      producerBatch(-1, -1, 0, 2),
		"kafkajs":          producerBatch(-1, 0, 0, 2),
	} {
		t.Run(client, func(t *testing.T) {
			_, c := startWithTopics(t, "orders")
			for i := range int64(3) {
				want(t, "base offset", c.mustProduce("orders", 0, batch), 2*i)
			}
			want(t, "producers", len(c.describeProducers("orders", 0).ActiveProducers), 0)
		})
	}
}

func TestProduceManyPartitions(t *testing.T) {
	b, c := startWithTopics(t, "a", "b")
	b.mustCreateTopic("wide", 3, nil)
	c.mustProduce("a", 0, producerBatch(7, 0, 0, 2, withTimestamps(1000, 1000)))
	resp := c.do(c.produceRequest(produceVersion, -1,
		partitionBatch{"a", 0, producerBatch(7, 0, 0, 2)},
		partitionBatch{"a", 1, producerBatch(7, 0, 4, 1)},
		partitionBatch{"a", 9, producerBatch(7, 0, 0, 1)},
		partitionBatch{"missing", 0, producerBatch(7, 0, 0, 1)},
		partitionBatch{"wide", 2, producerBatch(7, 0, 0, 5)},
		partitionBatch{"wide", 0, corruptBatch(nonidempotentBatch(1))},
		partitionBatch{"wide", 1, nil},
		partitionBatch{"b", 0, nonidempotentBatch(1)},
	)).(*kmsg.ProduceResponse)
	var results []string
	for _, topic := range resp.Topics {
		for _, p := range topic.Partitions {
			results = append(results, fmt.Sprintf("%s-%d %s %d %d", topic.Topic, p.Partition, codeName(p.ErrorCode), p.BaseOffset, p.LogAppendTime))
		}
	}
	want(t, "results", results, []string{
		"a-0 NONE 0 1000",
		"a-1 OUT_OF_ORDER_SEQUENCE_NUMBER -1 -1",
		"a-9 UNKNOWN_TOPIC_OR_PARTITION -1 -1",
		"missing-0 UNKNOWN_TOPIC_OR_PARTITION -1 -1",
		"wide-2 NONE 0 -1",
		"wide-0 CORRUPT_MESSAGE -1 -1",
		"wide-1 INVALID_RECORD -1 -1",
		"b-0 NONE 0 -1",
	})
	want(t, "log end offsets", []int64{c.endOffset("a", 0), c.endOffset("a", 1), c.endOffset("wide", 0), c.endOffset("wide", 1), c.endOffset("wide", 2), c.endOffset("b", 0)},
		[]int64{2, 0, 0, 0, 5, 1})
}

// An idempotent producer has up to five requests in flight. If one is rejected, those after it
// have to be rejected, too.
func TestProducePipelined(t *testing.T) {
	_, c := startWithTopics(t, "orders")
	var frames []byte
	var requests []kmsg.Request
	for i, batch := range [][]byte{
		producerBatch(7, 0, 0, 1), producerBatch(7, 0, 1, 2), producerBatch(7, 0, 0, 1),
		producerBatch(7, 0, 4, 1), producerBatch(7, 0, 5, 1), producerBatch(7, 0, 3, 1),
	} {
		requests = append(requests, c.produceRequest(produceVersion, -1, partitionBatch{"orders", 0, batch}))
		frames = append(frames, c.format.AppendRequest(nil, requests[i], int32(i))...)
	}
	if _, err := c.conn.Write(frames); err != nil {
		t.Fatal(err)
	}
	var results []string
	for i, req := range requests {
		c.correlation = int32(i)
		p := producedPartition(t, c.receive(req))
		results = append(results, fmt.Sprint(codeName(p.ErrorCode), " ", p.BaseOffset))
	}
	want(t, "results", results, []string{"NONE 0", "NONE 1", "NONE 0", outOfOrder + " -1", outOfOrder + " -1", "NONE 3"})
}

func TestProduceUnknownTopic(t *testing.T) {
	b := startBroker(t, Options{AutoCreate: true})
	result := b.connect().produce("new", 0, nonidempotentBatch(1))
	wantCode(t, result.ErrorCode, "UNKNOWN_TOPIC_OR_PARTITION")
	want(t, "topics", b.Topics(), nil) // only Metadata creates topics
}

func TestProduceByTopicID(t *testing.T) {
	b, c := startWithTopics(t, "orders")
	for _, tt := range []struct {
		name       string
		id         [16]byte
		partition  int32
		code       string
		baseOffset int64
		message    string
	}{
		{"known", b.topicID("orders"), 1, "NONE", 0, "null"},
		{"unknown id", [16]byte{1, 2}, 0, "UNKNOWN_TOPIC_ID", -1, "there is no such topic"},
		{"no id", [16]byte{}, 0, "UNKNOWN_TOPIC_ID", -1, "there is no such topic"},
		{"unknown partition", b.topicID("orders"), 2, "UNKNOWN_TOPIC_OR_PARTITION", -1, "topic orders has partitions 0 to 1"},
		{"negative partition", b.topicID("orders"), -1, "UNKNOWN_TOPIC_OR_PARTITION", -1, "topic orders has partitions 0 to 1"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			req := c.produceRequest(13, -1, partitionBatch{"orders", tt.partition, producerBatch(7, 0, 0, 1)})
			req.Topics[0].TopicID = tt.id
			resp := c.do(req).(*kmsg.ProduceResponse)
			result := producedPartition(t, resp)
			wantCode(t, result.ErrorCode, tt.code)
			want(t, "base offset", result.BaseOffset, tt.baseOffset)
			want(t, "topic id", resp.Topics[0].TopicID, tt.id)
			if !strings.HasPrefix(stringOrNull(result.ErrorMessage), tt.message) {
				t.Errorf("the message is %q, want prefix %q", stringOrNull(result.ErrorMessage), tt.message)
			}
		})
	}
}

// Responses have the log start offset from version 5 on, and messages from version 8 on.
func TestProduceVersions(t *testing.T) {
	everyVersion(t, kmsg.Produce, func(t *testing.T, version int16) {
		_, c := startWithTopics(t, "orders")
		want(t, "topics of an empty request", len(c.do(c.produceRequest(version, -1)).(*kmsg.ProduceResponse).Topics), 0)
		c.mustProduce("orders", 0, producerBatch(7, 0, 0, 3, withTimestamps(1000, 1000, 1000)))
		c.deleteRecords("orders", 0, 2)
		startOffset, message := int64(-1), "null"
		if version >= 5 {
			startOffset = 2
		}
		if version >= 8 {
			message = "out of order: expected 3, got 9"
		}
		r := c.produceWithVersion(version, "orders", 0, producerBatch(7, 0, 0, 3))
		want(t, "a retry's base offset, time and start", []int64{r.BaseOffset, r.LogAppendTime, r.LogStartOffset}, []int64{0, 1000, startOffset})
		r = c.produceWithVersion(version, "orders", 0, producerBatch(7, 0, 9, 1))
		wantCode(t, r.ErrorCode, outOfOrder)
		want(t, "a gap's base offset, time and start", []int64{r.BaseOffset, r.LogAppendTime, r.LogStartOffset}, []int64{-1, -1, startOffset})
		want(t, "message", stringOrNull(r.ErrorMessage), message)
	})
	for _, version := range []int16{0, 1, 2, 14} {
		t.Run(fmt.Sprintf("version %d closes the connection", version), func(t *testing.T) {
			_, c := startWithTopics(t, "orders")
			frame := []byte{0, 0, 0, 10, 0, 0, 0, byte(version), 0, 0, 0, 1, 0xff, 0xff}
			if _, err := c.conn.Write(frame); err != nil {
				t.Fatal(err)
			}
			c.wantClosed()
		})
	}
}

func TestProduceAcks(t *testing.T) {
	t.Run("1 and all", func(t *testing.T) {
		_, c := startWithTopics(t, "orders")
		for i, acks := range []int16{1, -1} {
			r := producedPartition(t, c.do(c.produceRequest(produceVersion, acks, partitionBatch{"orders", 0, producerBatch(7, 0, int32(i), 1)})))
			want(t, "code and base offset", []int64{int64(r.ErrorCode), r.BaseOffset}, []int64{0, int64(i)})
			r = producedPartition(t, c.do(c.produceRequest(produceVersion, acks, partitionBatch{"orders", 0, producerBatch(7, 0, 50, 1)})))
			wantCode(t, r.ErrorCode, outOfOrder)
		}
	})

	t.Run("0 has no response", func(t *testing.T) {
		everyVersion(t, kmsg.Produce, func(t *testing.T, version int16) {
			_, c := startWithTopics(t, "orders")
			for range 2 { // the second is a retry
				c.send(c.produceRequest(version, 0, partitionBatch{"orders", 0, producerBatch(7, 0, 0, 2)}))
			}
			want(t, "log end offset", c.endOffset("orders", 0), 2) // checks that this is the next response
		})
	})

	for _, tt := range []struct {
		name     string
		rejected partitionBatch
	}{
		{"out of order", partitionBatch{"orders", 1, producerBatch(7, 0, 9, 1)}},
		{"an old epoch", partitionBatch{"orders", 1, producerBatch(5, 0, 0, 1)}},
		{"a corrupt batch", partitionBatch{"orders", 1, corruptBatch(nonidempotentBatch(1))}},
		{"a missing partition", partitionBatch{"orders", 9, nonidempotentBatch(1)}},
		{"a missing topic", partitionBatch{"missing", 0, nonidempotentBatch(1)}},
	} {
		t.Run("0 closes the connection after "+tt.name, func(t *testing.T) {
			b, c := startWithTopics(t, "orders")
			c.mustProduce("orders", 1, producerBatch(5, 3, 0, 1))
			before := c.snapshot("orders", 1)
			c.send(c.produceRequest(produceVersion, 0, partitionBatch{"orders", 0, nonidempotentBatch(2)}, tt.rejected, partitionBatch{"orders", 0, nonidempotentBatch(3)}))
			c.wantClosed()
			c = b.connect()
			want(t, "the partition", c.snapshot("orders", 1), before)
			want(t, "log end offset of the other", c.endOffset("orders", 0), 5)
		})
	}

	for _, acks := range []int16{2, -2, 32767} {
		t.Run(fmt.Sprint(acks, " is invalid"), func(t *testing.T) {
			_, c := startWithTopics(t, "a")
			resp := c.do(c.produceRequest(produceVersion, acks, partitionBatch{"a", 0, producerBatch(7, 0, 0, 1)}, partitionBatch{"a", 1, nonidempotentBatch(1)}))
			for _, p := range resp.(*kmsg.ProduceResponse).Topics[0].Partitions {
				wantCode(t, p.ErrorCode, "INVALID_REQUIRED_ACKS")
				want(t, "log end offset", c.endOffset("a", p.Partition), 0)
			}
		})
	}
}

func TestProduceCompressed(t *testing.T) {
	for _, codec := range fixture.Codecs {
		t.Run(codec.Name, func(t *testing.T) {
			everyVersion(t, kmsg.Produce, func(t *testing.T, version int16) {
				_, c := startWithTopics(t, "orders")
				c.mustProduce("orders", 0, nonidempotentBatch(2))
				batch := producerBatch(7, 0, 0, 3, withTimestamps(1000, 3000, 2000), withValue("compressible compressible"), fixture.WithCodec(codec))
				result := c.produceWithVersion(version, "orders", 0, batch)
				if codec.Name == fixture.Zstd.Name && version < 7 {
					wantCode(t, result.ErrorCode, "UNSUPPORTED_COMPRESSION_TYPE")
					want(t, "log end offset", c.endOffset("orders", 0), 2)
					return
				}
				wantCode(t, result.ErrorCode, "NONE")
				want(t, "base offset", result.BaseOffset, 2)
				want(t, "log", c.fetch("orders", 0, 2).RecordBatches, storedBatch(batch, 2))
				want(t, "producers", activeProducers(c.describeProducers("orders", 0)), []activeProducer{{7, 0, 2, 3000}})
			})
		})
	}
}
