package log

import (
	"encoding/binary"
	"fmt"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
)

// A batchHeader reads the header of the batch at the beginning of its bytes. Other batches may
// follow.
type batchHeader []byte

// size returns the size of the whole batch.
func (h batchHeader) size() int {
	return recordbatch.PrefixSize + int(binary.BigEndian.Uint32(h[recordbatch.LengthOffset:]))
}

func (h batchHeader) lastOffsetDelta() int32 {
	return int32(binary.BigEndian.Uint32(h[recordbatch.LastOffsetDeltaOffset:]))
}

func (h batchHeader) baseOffset() int64 { return recordbatch.BaseOffset(h) }

func (h batchHeader) lastOffset() int64 { return h.baseOffset() + int64(h.lastOffsetDelta()) }

func (h batchHeader) leaderEpoch() int32 {
	return int32(binary.BigEndian.Uint32(h[recordbatch.PartitionLeaderEpochOffset:]))
}

func (h batchHeader) maxTimestamp() int64 {
	return int64(binary.BigEndian.Uint64(h[recordbatch.MaxTimestampOffset:]))
}

// records returns the number of records, which is 0 for a transaction marker.
func (h batchHeader) records() int64 {
	if recordbatch.IsControl(int16(binary.BigEndian.Uint16(h[recordbatch.AttributesOffset:]))) {
		return 0
	}
	return int64(binary.BigEndian.Uint32(h[recordbatch.RecordsCountOffset:]))
}

// setPosition writes the fields that belong to the broker. The checksum does not cover them.
func (h batchHeader) setPosition(baseOffset int64, leaderEpoch int32) {
	binary.BigEndian.PutUint64(h, uint64(baseOffset))
	binary.BigEndian.PutUint32(h[recordbatch.PartitionLeaderEpochOffset:], uint32(leaderEpoch))
}

// mustMatchHeader panics if the size or the record count of a batch differs from its header.
func mustMatchHeader(batch []byte, records int32) {
	if len(batch) < recordbatch.HeaderSize {
		panic(fmt.Sprintf("log: a batch of %d bytes is smaller than a header", len(batch)))
	}
	h := batchHeader(batch)
	if h.size() != len(batch) {
		panic(fmt.Sprintf("log: a batch of %d bytes has size %d in its header", len(batch), h.size()))
	}
	if records < 1 || h.lastOffsetDelta() != records-1 {
		panic(fmt.Sprintf("log: a batch of %d records has last offset delta %d in its header", records, h.lastOffsetDelta()))
	}
}
