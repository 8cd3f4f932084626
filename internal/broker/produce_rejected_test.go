package broker

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// corruptBatch returns a batch with a wrong checksum.
func corruptBatch(b []byte) []byte {
	return fixture.Patch(b, recordbatch.CRCOffset, b[recordbatch.CRCOffset]^1)
}

// A rejectedBatch does not fit the partition of startWithTenRecords.
type rejectedBatch struct {
	name    string
	batch   []byte
	code    string
	message string // a part of it
	start   int64  // log start offset in the result; -1 if the batch is rejected before the log is read
}

const tenRecordsStart = 2

// startWithTenRecords starts a broker with topic "orders". Its partition 0 has the offsets 0 to 9 of
// producer 7, epoch 1, and starts at 2. The last five batches, from sequence 5 on, have one record each.
func startWithTenRecords(t *testing.T) (c *client, lastBatches [][]byte) {
	_, c = startWithTopics(t, "orders")
	c.mustProduce("orders", 0, producerBatch(7, 0, 0, 1))
	c.mustProduce("orders", 0, producerBatch(7, 1, 0, 5))
	for i := range int32(5) {
		lastBatches = append(lastBatches, producerBatch(7, 1, 5+i, 1))
		c.mustProduce("orders", 0, lastBatches[i])
	}
	c.deleteRecords("orders", 0, tenRecordsStart)
	return c, lastBatches
}

// nextBatch returns the batch that comes next in startWithTenRecords.
func nextBatch(n int, options ...fixture.BatchOption) []byte {
	return producerBatch(7, 1, 10, n, options...)
}

func rejectedBatches() []rejectedBatch {
	type header = kmsg.RecordBatch
	const start, notRead = tenRecordsStart, -1
	return []rejectedBatch{
		{"gap", producerBatch(7, 1, 11, 1), outOfOrder, "out of order: expected 10, got 11", start},
		{"too old for a retry", producerBatch(7, 1, 4, 1), outOfOrder, "out of order: expected 10, got 4", start},
		{"retry of two batches together", producerBatch(7, 1, 5, 2), outOfOrder, "out of order: expected 10, got 5", start},
		{"retry with a new record", producerBatch(7, 1, 9, 2), outOfOrder, "out of order: expected 10, got 9", start},
		{"new epoch not at 0", producerBatch(7, 2, 10, 1), outOfOrder, "out of order: expected 0, got 10", start},
		{"old epoch", producerBatch(7, 0, 10, 1), invalidEpoch, "fenced by epoch 1", start},
		{"old epoch at 0", producerBatch(7, 0, 0, 1), invalidEpoch, "fenced by epoch 1", start},
		{"new producer not at 0", producerBatch(8, 0, 10, 1), outOfOrder, "out of order: expected 0, got 10", start},
		{"negative sequence", producerBatch(7, 1, -1, 1), "INVALID_RECORD", "sequence -1", start},
		{"negative epoch", producerBatch(7, -2, 10, 1), invalidEpoch, "epoch -2", start},
		{"transactional without an id", nextBatch(1, transactional), "TRANSACTIONAL_ID_AUTHORIZATION_FAILED", "part of a transaction", notRead},
		{"control batch", nextBatch(1, fixture.WithAttributes(0x20)), "INVALID_RECORD", "control", start},
		{"base offset", nextBatch(1, func(b *header) { b.FirstOffset = 77 }), "INVALID_RECORD", "base offset is 77", start},
		{"record count too high", nextBatch(2, func(b *header) { b.NumRecords, b.LastOffsetDelta = 3, 2 }), "INVALID_RECORD", "record 2 of 3", start},
		{"record count too low", nextBatch(2, func(b *header) { b.NumRecords, b.LastOffsetDelta = 1, 0 }), "INVALID_RECORD", "follow the last", start},
		{"record count and last offset delta differ", nextBatch(2, func(b *header) { b.LastOffsetDelta-- }), "INVALID_RECORD", "last offset delta is 0", start},
		{"no records", nextBatch(2, func(b *header) { b.NumRecords = 0 }), "INVALID_RECORD", "record count is 0", start},
		{"malformed records", nextBatch(2, func(b *header) { b.Records = slices.Repeat([]byte{0xff}, 20) }), "INVALID_RECORD", "record 0 of 2", start},
		{"compression type 5", nextBatch(2, fixture.WithAttributes(5)), "UNKNOWN_SERVER_ERROR", "type 5", start},
		{"not gzip", nextBatch(2, fixture.WithAttributes(1)), "UNKNOWN_SERVER_ERROR", "decompress", start},
		{"not zstd", nextBatch(2, fixture.WithAttributes(4)), "UNKNOWN_SERVER_ERROR", "decompress", start},
		{"wrong checksum", corruptBatch(nextBatch(2)), "CORRUPT_MESSAGE", "CRC-32C", notRead},
		{"wrong checksum on a retry", corruptBatch(producerBatch(7, 1, 9, 1)), "CORRUPT_MESSAGE", "CRC-32C", notRead},
		{"magic 1", fixture.Patch(nextBatch(2), recordbatch.MagicOffset, 1), "INVALID_RECORD", "magic 1", notRead},
		{"magic 9", fixture.Patch(nextBatch(2), recordbatch.MagicOffset, 9), "CORRUPT_MESSAGE", "magic 9", notRead},
		{"length too small", fixture.Patch(nextBatch(2), recordbatch.LengthOffset, 0, 0, 0, 4), "CORRUPT_MESSAGE", "batch length is 4", notRead},
		{"length too large", fixture.Patch(nextBatch(2), recordbatch.LengthOffset, 0, 1, 0, 0), "INVALID_RECORD", "batch length is 65536", notRead},
		{"ten bytes", nextBatch(2)[:10], "INVALID_RECORD", "10 bytes", notRead},
		{"two batches", append(producerBatch(7, 1, 10, 1), producerBatch(7, 1, 11, 1)...), "INVALID_RECORD", "more than one batch", notRead},
		{"trailing bytes", append(nextBatch(2), make([]byte, 12)...), "CORRUPT_MESSAGE", "12 bytes follow", notRead},
		{"empty", []byte{}, "INVALID_RECORD", "no bytes", notRead},
		{"null", nil, "INVALID_RECORD", "null", notRead},
		{"too large", nextBatch(1, withValueSize(1048588)), "MESSAGE_TOO_LARGE", "max.message.bytes is 1048588", notRead},
	}
}

func TestProduceRejectedBatch(t *testing.T) {
	for _, bad := range rejectedBatches() {
		t.Run(bad.name, func(t *testing.T) {
			c, lastBatches := startWithTenRecords(t)
			before := c.snapshot("orders", 0)
			r := c.produce("orders", 0, bad.batch)
			wantCode(t, r.ErrorCode, bad.code)
			want(t, "base offset, time and start", []int64{r.BaseOffset, r.LogAppendTime, r.LogStartOffset}, []int64{-1, -1, bad.start})
			if !strings.Contains(stringOrNull(r.ErrorMessage), bad.message) {
				t.Errorf("the message is %q, want it to contain %q", stringOrNull(r.ErrorMessage), bad.message)
			}
			want(t, "the partition", c.snapshot("orders", 0), before)
			for i, batch := range lastBatches {
				want(t, fmt.Sprint("base offset of retry ", i), c.mustProduce("orders", 0, batch), int64(6+i))
			}
			want(t, "base offset of the next batch", c.mustProduce("orders", 0, nextBatch(1)), 11)
		})
	}
}

func TestProduceRejectedRequest(t *testing.T) {
	for _, tt := range []struct {
		name string
		edit func(r *kmsg.ProduceRequest)
		code string
	}{
		{"invalid acks", func(r *kmsg.ProduceRequest) { r.Acks = 2 }, "INVALID_REQUIRED_ACKS"},
		{"unknown topic id", func(r *kmsg.ProduceRequest) { r.Version, r.Topics[0].TopicID = 13, [16]byte{1} }, "UNKNOWN_TOPIC_ID"},
		{"unknown partition", func(r *kmsg.ProduceRequest) { r.Topics[0].Partitions[0].Partition = 2 }, "UNKNOWN_TOPIC_OR_PARTITION"},
		{"unknown transactional id", func(r *kmsg.ProduceRequest) {
			r.TransactionID, r.Topics[0].Partitions[0].Records = kmsg.StringPtr("tx"), nextBatch(1, transactional)
		}, "INVALID_PRODUCER_ID_MAPPING"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c, _ := startWithTenRecords(t)
			before := c.snapshot("orders", 0)
			req := c.produceRequest(produceVersion, -1, partitionBatch{"orders", 0, nextBatch(1)})
			tt.edit(req)
			wantCode(t, producedPartition(t, c.do(req)).ErrorCode, tt.code)
			want(t, "the partition", c.snapshot("orders", 0), before)
			want(t, "base offset of the next batch", c.mustProduce("orders", 0, nextBatch(1)), 11)
		})
	}
}
