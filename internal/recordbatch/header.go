package recordbatch

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Offsets of the fields in the header of a batch of magic 2, in bytes. They have the names
// of Kafka's DefaultRecordBatch. The base offset comes first.
const (
	LengthOffset               = 8 // int32, counts the bytes that follow it
	PartitionLeaderEpochOffset = 12
	MagicOffset                = 16
	CRCOffset                  = 17 // CRC-32C of everything from the attributes on
	AttributesOffset           = 21 // int16
	LastOffsetDeltaOffset      = 23
	BaseTimestampOffset        = 27
	MaxTimestampOffset         = 35
	ProducerIDOffset           = 43
	ProducerEpochOffset        = 51
	BaseSequenceOffset         = 53
	RecordsCountOffset         = 57
)

const (
	// PrefixSize is the size of the base offset and the length, which the length does not
	// count (Records.LOG_OVERHEAD).
	PrefixSize = 12
	// HeaderSize is the size of the whole header. The first record follows it.
	HeaderSize = 61

	minLength = 14 // length of the smallest batch of any magic (LegacyRecord.RECORD_OVERHEAD_V0)
)

// Bits of a batch's attributes.
const (
	codecBits        = 0x07
	appendTimeBit    = 0x08 // message.timestamp.type=LogAppendTime: all records have the batch's max timestamp
	transactionalBit = 0x10
	controlBit       = 0x20
	deleteHorizonBit = 0x40 // the base timestamp is the time from which compaction removes tombstones (KIP-534)
)

// BaseOffset returns the offset of the first record of the batch at the beginning of raw.
func BaseOffset(raw []byte) int64 { return int64(binary.BigEndian.Uint64(raw)) }

// IsTransactional reports whether a batch with these attributes belongs to a transaction.
func IsTransactional(attributes int16) bool { return attributes&transactionalBit != 0 }

// HasAppendTime reports whether the broker has set the timestamps of a batch with these attributes.
func HasAppendTime(attributes int16) bool { return attributes&appendTimeBit != 0 }

// IsControl reports whether a batch with these attributes has a transaction marker instead of
// records.
func IsControl(attributes int16) bool { return attributes&controlBit != 0 }

// AnyTransactional reports whether a Produce request has a transactional batch.
func AnyTransactional(r *kmsg.ProduceRequest) bool {
	for i := range r.Topics {
		for j := range r.Topics[i].Partitions {
			raw := r.Topics[i].Partitions[j].Records
			if len(raw) > AttributesOffset+1 && raw[MagicOffset] == 2 && raw[AttributesOffset+1]&transactionalBit != 0 {
				return true
			}
		}
	}
	return false
}

// ParseHeader reads the header of the first batch in a record set. It checks only that the
// batch is complete and has magic 2.
func ParseHeader(raw []byte) (kmsg.RecordBatch, *Error) {
	var b kmsg.RecordBatch
	size, err := batchSize(raw)
	switch {
	case err != nil:
		return b, err
	case size == 0:
		return b, incompleteBatch(raw)
	case raw[MagicOffset] != 2:
		return b, unsupportedMagic(kerr.InvalidRecord, int8(raw[MagicOffset]))
	case size < HeaderSize:
		return b, lengthTooSmall(size - PrefixSize)
	}
	if err := b.ReadFrom(raw); err != nil {
		return b, notParsedErrorf(kerr.InvalidRecord, "the header of the batch cannot be read: %v", err)
	}
	return b, nil
}

// Encode encodes a batch. It computes the length and the checksum.
func Encode(header kmsg.RecordBatch) Batch {
	b := Batch{RecordBatch: header}
	b.Length = int32(HeaderSize - PrefixSize + len(b.Records))
	b.Raw = b.AppendTo(nil)
	b.writeChecksum()
	return b
}

// batchSize returns the size of the first batch in raw, or 0 if the batch is incomplete. It
// checks in the order of Kafka's ByteBufferLogInputStream, so an invalid length or magic is
// an error even if the batch is incomplete.
func batchSize(raw []byte) (int, *Error) {
	if len(raw) < PrefixSize {
		return 0, nil
	}
	length := int(int32(binary.BigEndian.Uint32(raw[LengthOffset:])))
	if length < minLength {
		return 0, lengthTooSmall(length)
	}
	if len(raw) <= MagicOffset {
		return 0, nil
	}
	if magic := int8(raw[MagicOffset]); magic < 0 || magic > 2 {
		return 0, unsupportedMagic(kerr.CorruptMessage, magic)
	}
	if length > len(raw)-PrefixSize {
		return 0, nil
	}
	return PrefixSize + length, nil
}

func lengthTooSmall(length int) *Error {
	return notParsedErrorf(kerr.CorruptMessage, "the batch length is %d, less than a batch header", length)
}

func unsupportedMagic(err *kerr.Error, magic int8) *Error {
	return notParsedErrorf(err, "magic %d is not supported, only 2 (Kafka 0.11 and later)", magic)
}

// incompleteBatch returns the error for a record set without a complete batch.
func incompleteBatch(raw []byte) *Error {
	switch {
	case raw == nil:
		return notParsedErrorf(kerr.InvalidRecord, "the record set is null")
	case len(raw) == 0:
		return notParsedErrorf(kerr.InvalidRecord, "the record set has no bytes")
	case len(raw) <= MagicOffset:
		return notParsedErrorf(kerr.InvalidRecord, "the record set ends after %d bytes, inside the header of a batch", len(raw))
	}
	return notParsedErrorf(kerr.InvalidRecord, "the batch length is %d, but only %d bytes follow it", binary.BigEndian.Uint32(raw[LengthOffset:]), len(raw)-PrefixSize)
}
