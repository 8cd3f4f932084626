// Package kafkatest builds record batches and the command for tests, and measures memory.
//
// A batch of an idempotent producer with two records, compressed with zstd:
//
//	raw := kafkatest.NewBatch(
//		kafkatest.Values("first", "second"),
//		kafkatest.WithProducer(1000, 0, 5), // producer ID, epoch, first sequence
//		kafkatest.WithCodec(kafkatest.Zstd),
//	)
//
// An option is any function that edits the batch, so a test can write its own, also to
// make a batch invalid. Length and checksum are computed last and therefore correct;
// [Patch] damages them.
//
// The package uses none of the code under test. It encodes with kmsg and compresses with
// the encoders that Go clients use.
package kafkatest

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// FirstTimestamp is the timestamp of a batch's first record unless an option changes it,
// in milliseconds since 1970. It is in the past even for testing/synctest, whose clock
// starts in the year 2000.
const FirstTimestamp = 1_000_000

// A BatchOption edits a batch before it is encoded.
type BatchOption = func(*kmsg.RecordBatch)

// NewBatch encodes a batch without a producer ID. It fills in the lengths and offset deltas
// of the records.
func NewBatch(records []kmsg.Record, options ...BatchOption) []byte {
	withMaxTimestamp := func(b *kmsg.RecordBatch) {
		for i, r := range records {
			if t := b.FirstTimestamp + r.TimestampDelta64; i == 0 || t > b.MaxTimestamp {
				b.MaxTimestamp = t
			}
		}
	}
	options = append([]BatchOption{withMaxTimestamp}, options...)
	return NewRawBatch(int32(len(records)), EncodeRecords(records...), options...)
}

// NewRawBatch encodes a batch whose records are encoded already. They may be malformed,
// and count may be wrong.
func NewRawBatch(count int32, records []byte, options ...BatchOption) []byte {
	b := kmsg.RecordBatch{
		PartitionLeaderEpoch: -1, Magic: 2, LastOffsetDelta: count - 1, NumRecords: count,
		FirstTimestamp: FirstTimestamp, MaxTimestamp: FirstTimestamp,
		ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1, Records: records,
	}
	for _, edit := range options {
		edit(&b)
	}
	b.Length = int32(49 + len(b.Records)) // the length counts from the leader epoch on
	return SetChecksum(b.AppendTo(nil))
}

// WithProducer makes the batch one of an idempotent producer.
func WithProducer(id int64, epoch int16, firstSequence int32) BatchOption {
	return func(b *kmsg.RecordBatch) {
		b.ProducerID, b.ProducerEpoch, b.FirstSequence = id, epoch, firstSequence
	}
}

// WithTimestamp sets the timestamp of the first record, in milliseconds since 1970. The
// other records keep their distance from it.
func WithTimestamp(ms int64) BatchOption {
	return func(b *kmsg.RecordBatch) {
		b.MaxTimestamp += ms - b.FirstTimestamp
		b.FirstTimestamp = ms
	}
}

// WithAttributes sets attribute bits, such as 0x10 for a transactional batch.
func WithAttributes(bits int16) BatchOption {
	return func(b *kmsg.RecordBatch) { b.Attributes |= bits }
}

// WithCodec compresses the records.
func WithCodec(c Codec) BatchOption {
	return func(b *kmsg.RecordBatch) {
		b.Attributes |= c.Bits
		b.Records = c.Compress(b.Records)
	}
}

// SetChecksum writes the correct CRC-32C into a batch and returns the batch.
func SetChecksum(raw []byte) []byte {
	sum := crc32.Checksum(raw[21:], crc32.MakeTable(crc32.Castagnoli))
	binary.BigEndian.PutUint32(raw[17:], sum)
	return raw
}

// Patch returns a copy of raw with other bytes from an offset on.
func Patch(raw []byte, offset int, with ...byte) []byte {
	patched := bytes.Clone(raw)
	copy(patched[offset:], with)
	return patched
}
