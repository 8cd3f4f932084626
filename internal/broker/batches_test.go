package broker

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// nonidempotentBatch returns a batch of n records without a producer id.
func nonidempotentBatch(n int, options ...fixture.BatchOption) []byte {
	return fixture.NewBatch(fixture.Values(slices.Repeat([]string{"a record"}, n)...), options...)
}

// producerBatch returns a batch of n records of an idempotent producer.
func producerBatch(id int64, epoch int16, sequence int32, n int, options ...fixture.BatchOption) []byte {
	return nonidempotentBatch(n, append([]fixture.BatchOption{fixture.WithProducer(id, epoch, sequence)}, options...)...)
}

// transactional makes a batch part of a transaction.
func transactional(b *kmsg.RecordBatch) { b.Attributes |= 0x10 }

// withTimestamps gives each record a timestamp, in milliseconds since 1970.
func withTimestamps(times ...int64) fixture.BatchOption {
	return func(b *kmsg.RecordBatch) {
		b.FirstTimestamp, b.MaxTimestamp = times[0], slices.Max(times)
		editRecords(b, func(i int, r *kmsg.Record) { r.TimestampDelta64 = times[i] - times[0] })
	}
}

// withValue gives each record the same value.
func withValue(value string) fixture.BatchOption {
	return func(b *kmsg.RecordBatch) {
		editRecords(b, func(_ int, r *kmsg.Record) { r.Value = []byte(value) })
	}
}

// withValueSize gives each record a value of n bytes.
func withValueSize(n int) fixture.BatchOption { return withValue(strings.Repeat("v", n)) }

// editRecords edits the records of a batch that is not compressed yet.
func editRecords(b *kmsg.RecordBatch, edit func(i int, r *kmsg.Record)) {
	records := make([]kmsg.Record, b.NumRecords)
	for i := range records {
		length, n := kbin.Varint(b.Records)
		size := n + int(length)
		if err := records[i].ReadFrom(b.Records[:size]); err != nil {
			panic(err)
		}
		b.Records = b.Records[size:]
		edit(i, &records[i])
	}
	b.Records = fixture.EncodeRecords(records...)
}

// storedBatch returns the batch that consumers get for one that was produced: the broker sets the
// base offset and the leader epoch.
func storedBatch(produced []byte, baseOffset int64) []byte {
	b := bytes.Clone(produced)
	binary.BigEndian.PutUint64(b, uint64(baseOffset))
	binary.BigEndian.PutUint32(b[recordbatch.PartitionLeaderEpochOffset:], 0)
	return b
}

// splitBatches splits fetched records into batches. rest is the beginning of one more.
func splitBatches(records []byte) (batches [][]byte, rest []byte) {
	for len(records) >= recordbatch.PartitionLeaderEpochOffset {
		size := int(binary.BigEndian.Uint32(records[recordbatch.LengthOffset:])) + recordbatch.PartitionLeaderEpochOffset
		if size > len(records) {
			break
		}
		batches, records = append(batches, records[:size]), records[size:]
	}
	return batches, records
}

// baseOffsets lists the base offsets of fetched batches.
func baseOffsets(records []byte) (all []int64) {
	batches, _ := splitBatches(records)
	for _, b := range batches {
		all = append(all, int64(binary.BigEndian.Uint64(b)))
	}
	return all
}
