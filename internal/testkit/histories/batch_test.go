package histories

import (
	"encoding/binary"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// encode returns a batch. Records keep their first timestamp when they are sent again in
// another batch.
func encode(by simtest.ProducerID, sequence int32, records []record) []byte {
	all := make([]kmsg.Record, len(records))
	for i, r := range records {
		all[i] = kmsg.Record{Value: []byte(r.value), TimestampDelta64: r.time - records[0].time}
	}
	return fixture.NewBatch(all, fixture.WithProducer(by.ID, by.Epoch, sequence), fixture.WithTimestamp(records[0].time))
}

// A record has a unique value.
type record struct {
	value string
	time  int64
}

// A storedBatch is a batch in a log.
type storedBatch struct {
	partition int32
	base      int64
	raw       []byte
}

// content returns the bytes that the broker must not change.
func (s storedBatch) content() string { return contentOf(s.raw) }

func contentOf(raw []byte) string { return string(raw[recordbatch.MagicOffset:]) }

func (s storedBatch) header() (h kmsg.RecordBatch) {
	h.ReadFrom(s.raw) // cut out of a Fetch by its own length
	return h
}

func (s storedBatch) producer() simtest.ProducerID {
	return simtest.ProducerID{ID: int64(binary.BigEndian.Uint64(s.raw[recordbatch.ProducerIDOffset:])), Epoch: int16(binary.BigEndian.Uint16(s.raw[recordbatch.ProducerEpochOffset:]))}
}

func (s storedBatch) sequence() int32 {
	return int32(binary.BigEndian.Uint32(s.raw[recordbatch.BaseSequenceOffset:]))
}
func (s storedBatch) end() int64 { return s.base + int64(s.header().NumRecords) }

// batchesIn splits the records of a Fetch response into batches. It ignores an incomplete
// one at the end.
func batchesIn(partition int32, records []byte) (all []storedBatch) {
	for len(records) >= recordbatch.HeaderSize {
		size := int(binary.BigEndian.Uint32(records[recordbatch.LengthOffset:])) + recordbatch.PrefixSize
		if size < recordbatch.HeaderSize || size > len(records) {
			break
		}
		all = append(all, storedBatch{partition, int64(binary.BigEndian.Uint64(records)), records[:size]})
		records = records[size:]
	}
	return all
}
