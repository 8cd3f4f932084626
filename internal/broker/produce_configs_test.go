package broker

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// startWithConfigs starts a broker with topic "orders", which has these configs.
func startWithConfigs(t *testing.T, configs map[string]string) (*testBroker, *client) {
	t.Helper()
	b := startBroker(t, Options{})
	b.mustCreateTopic("orders", 2, configs)
	return b, b.connect()
}

// recordErrors lists the rejected records of a result as "index message".
func recordErrors(result kmsg.ProduceResponseTopicPartition) (all []string) {
	for _, r := range result.ErrorRecords {
		all = append(all, fmt.Sprintf("%d %s", r.RelativeOffset, stringOrNull(r.ErrorMessage)))
	}
	return all
}

func TestProduceLogAppendTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, c := startWithConfigs(t, map[string]string{"message.timestamp.type": "LogAppendTime"})
		r := c.produce("orders", 0, producerBatch(7, 0, 5, 1))
		want(t, "offset and time of a rejected batch", []int64{r.BaseOffset, r.LogAppendTime}, []int64{-1, -1})

		now := time.Now().UnixMilli()
		batch := producerBatch(7, 0, 0, 2, withTimestamps(1000, 1<<60))
		for range 2 { // a retry gets the time of the first one
			r := c.produce("orders", 0, batch)
			wantCode(t, r.ErrorCode, "NONE")
			want(t, "offset, time and start", []int64{r.BaseOffset, r.LogAppendTime, r.LogStartOffset}, []int64{0, now, 0})
			time.Sleep(time.Second)
		}
		c.mustProduce("orders", 0, nonidempotentBatch(3))
		stamped := producerBatch(7, 0, 0, 2, withTimestamps(1000, 1<<60), func(b *kmsg.RecordBatch) { b.Attributes, b.MaxTimestamp = 8, now })
		want(t, "the first batch", c.readAll("orders", 0, 0)[:len(batch)], storedBatch(stamped, 0))
		want(t, "the maximum timestamp", listedOffsetOf(c.listOffset("orders", 0, maxTimestampOffset)), listedOffset{"NONE", 2, now + 2000, 0})
		want(t, "the first record at now", listedOffsetOf(c.listOffset("orders", 0, now)), listedOffset{"NONE", 0, now, 0})
		want(t, "the first record after now", listedOffsetOf(c.listOffset("orders", 0, now+1)), listedOffset{"NONE", 2, now + 2000, 0})
		want(t, "producers", activeProducers(c.describeProducers("orders", 0)), []activeProducer{{7, 0, 1, now}})
	})
}

// The maximum timestamp is computed from the records, whatever the header says.
func TestProduceMaxTimestamp(t *testing.T) {
	_, c := startWithTopics(t, "orders")
	batch := producerBatch(7, 0, 0, 2, withTimestamps(1000, 2000), func(b *kmsg.RecordBatch) { b.MaxTimestamp = 9000 })
	c.mustProduce("orders", 0, batch)
	want(t, "log append time of a retry", c.produce("orders", 0, batch).LogAppendTime, 2000)
	want(t, "producers", activeProducers(c.describeProducers("orders", 0)), []activeProducer{{7, 0, 1, 2000}})
	want(t, "maximum timestamp", c.listOffset("orders", 0, maxTimestampOffset).Timestamp, 2000)
}

func TestProduceTimestampOutOfRange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, c := startWithConfigs(t, map[string]string{"message.timestamp.before.max.ms": "60000", "message.timestamp.after.max.ms": "1000"})
		now := time.Now().UnixMilli()
		c.mustProduce("orders", 0, producerBatch(7, 0, 0, 3, withTimestamps(now-60_000, now+1000, -1)))
		r := c.produce("orders", 0, producerBatch(7, 0, 3, 3, withTimestamps(now-60_001, now, now+1001)))
		wantCode(t, r.ErrorCode, "INVALID_TIMESTAMP")
		want(t, "message", stringOrNull(r.ErrorMessage), "One or more records have been rejected due to invalid timestamp")
		between := fmt.Sprintf("is out of range. The timestamp should be within [%d, %d]", now-60_000, now+1000)
		want(t, "records", recordErrors(r), []string{
			fmt.Sprintf("0 Timestamp %d of message with offset 0 %s", now-60_001, between),
			fmt.Sprintf("2 Timestamp %d of message with offset 2 %s", now+1001, between),
		})
		want(t, "offset of the next batch", c.mustProduce("orders", 0, producerBatch(7, 0, 3, 1, withTimestamps(now))), 3)
	})
}

func TestProduceCompactedTopic(t *testing.T) {
	for _, policy := range []string{"compact", "compact,delete"} {
		_, c := startWithConfigs(t, map[string]string{"cleanup.policy": policy})
		r := c.produce("orders", 1, producerBatch(7, 0, 5, 1)) // the missing key is reported before the sequence
		wantCode(t, r.ErrorCode, "INVALID_RECORD")
		want(t, "records", recordErrors(r), []string{"0 Compacted topic cannot accept message without key in topic partition orders-1"})
		want(t, "log end offset", c.endOffset("orders", 1), 0)
	}
}

// max.message.bytes applies to the compressed batch.
func TestProduceMaxMessageBytes(t *testing.T) {
	_, c := startWithConfigs(t, map[string]string{"max.message.bytes": "1000"})
	wantCode(t, c.produce("orders", 0, nonidempotentBatch(1, withValueSize(2000))).ErrorCode, "MESSAGE_TOO_LARGE")
	wantCode(t, c.produce("orders", 0, nonidempotentBatch(1, withValueSize(2000), fixture.WithCodec(fixture.LZ4))).ErrorCode, "NONE")
}

func TestProduceCompressionType(t *testing.T) {
	for name, bits := range map[string]int16{"uncompressed": 0, "gzip": 1, "snappy": 2, "lz4": 3, "zstd": 4} {
		t.Run(name, func(t *testing.T) {
			b, c := startWithConfigs(t, map[string]string{"compression.type": name, "compression.gzip.level": "9"})
			options := []fixture.BatchOption{withTimestamps(5000, 7000, 6000), withValueSize(1000)}
			c.mustProduce("orders", 0, nonidempotentBatch(3, options...))
			c.mustProduce("orders", 0, producerBatch(7, 0, 0, 3, append(options, fixture.WithCodec(fixture.Gzip))...))
			want(t, "offset of a retry", c.mustProduce("orders", 0, producerBatch(7, 0, 0, 3, append(options, fixture.WithCodec(fixture.Zstd))...)), 3)
			log := c.readAll("orders", 0, 0)
			batches, _ := splitBatches(log)
			want(t, "batches", len(batches), 2)
			for _, raw := range batches {
				h, err := recordbatch.ParseHeader(raw)
				if err != nil {
					t.Fatal(err)
				}
				want(t, "codec, records and maximum timestamp", []int64{int64(h.Attributes), int64(h.NumRecords), h.MaxTimestamp}, []int64{int64(bits), 3, 7000})
			}
			want(t, "memory", b.memory.used.Load(), int64(len(log)))
		})
	}
}
