package recordbatch

import (
	"cmp"
	"io"
	"math"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// NoHorizon is the delete horizon of a batch that has none.
const NoHorizon = -1

// DeleteHorizon returns the time from which compaction may remove the tombstones or the marker of a batch (KIP-534), in
// milliseconds since 1970, or NoHorizon.
func DeleteHorizon(h *kmsg.RecordBatch) int64 {
	if h.Attributes&deleteHorizonBit == 0 {
		return NoHorizon
	}
	return h.FirstTimestamp
}

// Emptied returns a stored batch without its records. It keeps its offsets, its producer and its max timestamp.
func Emptied(h kmsg.RecordBatch) []byte {
	h.Attributes &= appendTimeBit | transactionalBit | controlBit
	h.FirstTimestamp, h.NumRecords, h.Records = -1, 0, nil
	return Encode(h).Raw
}

// Filtered returns a stored batch with some of its records, as Kafka's MemoryRecords.filterTo builds it. keep has an entry for each
// record, and at least one is true. The batch keeps its first and last offset, its producer and its compression type. horizon is
// its new delete horizon, or NoHorizon.
func Filtered(h kmsg.RecordBatch, keep []bool, horizon int64) ([]byte, error) {
	compressions <- struct{}{}
	defer func() { <-compressions }()
	c := Compression{Codec: int8(h.Attributes & codecBits)}
	c.Level = defaultLevels[int16(c.Codec)]
	out, pool := &limitedBuffer{max: math.MaxInt32}, encoderPool(c)
	w := pool.Get().(encoder)
	defer pool.Put(w)
	w.Reset(out)
	defer w.Reset(io.Discard) // the pool must not keep out alive

	old := &Batch{RecordBatch: h}
	h.Attributes &= codecBits | appendTimeBit | transactionalBit | controlBit
	h.NumRecords, h.MaxTimestamp = 0, -1
	if horizon != NoHorizon {
		h.Attributes, h.FirstTimestamp = h.Attributes|deleteHorizonBit, horizon
	}
	err := old.withRecords(MaxDecompressed, true, func(records []byte) error { return old.writeKept(records, keep, &h, w) })
	if err = cmp.Or(err, w.Close()); err != nil {
		return nil, err
	}
	h.Records = out.bytes
	return Encode(h).Raw, nil
}

// defaultLevels are Kafka's compression levels, by codec.
var defaultLevels = map[int16]int{codecGzip: -1, codecLz4: 9, codecZstd: 3}

// writeKept writes the kept records of b for a batch with the header to, and sets its count and its timestamps.
func (b *Batch) writeKept(records []byte, keep []bool, to *kmsg.RecordBatch, w io.Writer) error {
	var fields, encoded []byte
	for _, kept := range keep {
		length, n := kbin.Varint(records)
		r := kbin.Reader{Src: records[n : n+int(length)]}
		if records = records[n+int(length):]; !kept {
			continue
		}
		r.Int8()
		timestamp := b.FirstTimestamp + r.Varlong()
		if HasAppendTime(b.Attributes) {
			timestamp = b.MaxTimestamp
		}
		if to.NumRecords == 0 && to.Attributes&deleteHorizonBit == 0 {
			to.FirstTimestamp = timestamp
		}
		to.NumRecords, to.MaxTimestamp = to.NumRecords+1, max(to.MaxTimestamp, timestamp)
		fields = kbin.AppendVarlong(append(fields[:0], 0), timestamp-to.FirstTimestamp) // the offset delta and all after it stay
		encoded = kbin.AppendVarint(encoded[:0], int32(len(fields)+len(r.Src)))
		encoded = append(append(encoded, fields...), r.Src...)
		if _, err := w.Write(encoded); err != nil {
			return err
		}
	}
	return nil
}
