package kafka

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"strings"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Offsets of fields in the header of a record batch (magic 2).
const (
	lengthAt   = 8
	leaderAt   = 12 // partition leader epoch; the length field counts the bytes from here on
	magicAt    = 16
	crcAt      = 17
	coveredAt  = 21 // the checksum covers the rest
	headerSize = 61
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// A batch is a valid record batch unless a script changes it. Its names describe all
// changes.
type batch struct {
	names    []string
	producer string // name in the script, or ""
	epoch    func(identity) int16
	first    int32
	records  int
	value    string
	key      string // "" for null
	times    []int64
	codec    fixture.Codec

	record  []func(i int, r *kmsg.Record)               // changes of each record
	payload func([]byte) []byte                         // of all records
	header  []func(s *scriptState, b *kmsg.RecordBatch) // changes before the checksum
	bytes   []func([]byte) []byte                       // changes after the checksum
}

// by returns a batch of an idempotent producer with n records.
func by(producer string, first int32, n int) batch {
	return batch{
		names: []string{fmt.Sprintf("%s %d+%d", producer, first, n)}, producer: producer, first: first, records: n, value: "a record",
		epoch: func(who identity) int16 { return who.epoch },
	}
}

// nonidempotent returns a batch without a producer ID.
func nonidempotent(n int) batch {
	b := by("", -1, n)
	b.names[0] = fmt.Sprintf("plain %d", n)
	return b
}

// withName adds a text to the batch's description.
func (b batch) withName(format string, args ...any) batch {
	b.names = append(b.names[:len(b.names):len(b.names)], fmt.Sprintf(format, args...))
	return b
}

func (b batch) String() string { return strings.Join(b.names, ", ") }

// withEpoch sets another epoch than the producer's.
func (b batch) withEpoch(epoch int16) batch {
	b = b.withName("epoch %d", epoch)
	b.epoch = func(identity) int16 { return epoch }
	return b
}

// withValue sets the value of all records.
func (b batch) withValue(value string) batch {
	b = b.withName("of %q", value)
	b.value = value
	return b
}

// withSize sets a value of n bytes.
func (b batch) withSize(n int) batch {
	b = b.withName("%d bytes each", n)
	b.value = strings.Repeat("v", n)
	return b
}

// withKey sets the key of all records.
func (b batch) withKey(key string) batch {
	b = b.withName("key %q", key)
	b.key = key
	return b
}

// withTimes sets the timestamps of the records, in milliseconds from the script's base time.
func (b batch) withTimes(times ...int64) batch {
	b = b.withName("at %v", times)
	b.times = times
	return b
}

// withCodec compresses the records.
func (b batch) withCodec(c fixture.Codec) batch {
	b = b.withName("%s", c.Name)
	b.codec = c
	return b
}

// withPayload replaces the compressed records.
func (b batch) withPayload(what string, payload []byte) batch {
	b = b.withName("%s for records", what)
	b.payload = func([]byte) []byte { return payload }
	return b
}

// withTrailing adds bytes after the records, before they are compressed.
func (b batch) withTrailing(by ...byte) batch {
	b = b.withName("records followed by % x", by)
	b.payload = func(records []byte) []byte { return append(records, by...) }
	return b
}

// withRecords changes each record.
func (b batch) withRecords(what string, change func(i int, r *kmsg.Record)) batch {
	b = b.withName("%s", what)
	b.record = append(b.record[:len(b.record):len(b.record)], change)
	return b
}

// withHeader changes the header before the checksum is computed.
func (b batch) withHeader(what string, change func(h *kmsg.RecordBatch)) batch {
	b = b.withName("%s", what)
	b.header = append(b.header[:len(b.header):len(b.header)], func(_ *scriptState, h *kmsg.RecordBatch) { change(h) })
	return b
}

// corrupted changes the encoded batch. The checksum stays the same.
func (b batch) corrupted(what string, change func(raw []byte) []byte) batch {
	b = b.withName("%s", what)
	b.bytes = append(b.bytes[:len(b.bytes):len(b.bytes)], change)
	return b
}

// encode returns the batch as it is sent.
func (b batch) encode(s *scriptState) []byte {
	h := kmsg.RecordBatch{
		PartitionLeaderEpoch: -1, Magic: 2, Attributes: b.codec.Bits, LastOffsetDelta: int32(b.records - 1),
		ProducerID: -1, ProducerEpoch: -1, FirstSequence: b.first, NumRecords: int32(b.records),
	}
	if b.producer != "" {
		who := s.producers[b.producer]
		h.ProducerID, h.ProducerEpoch = who.id, b.epoch(who)
	}
	b.fill(s, &h)
	h.Length = int32(headerSize - leaderAt + len(h.Records))
	for _, change := range b.header {
		change(s, &h)
	}
	raw := fixture.SetChecksum(h.AppendTo(nil))
	for _, change := range b.bytes {
		raw = change(raw)
	}
	return raw
}

// fill sets the records, and the timestamps of the header that follow from them.
func (b batch) fill(s *scriptState, h *kmsg.RecordBatch) {
	var records []byte
	for i := range b.records {
		r := kmsg.Record{OffsetDelta: int32(i), Value: []byte(b.value)}
		if b.key != "" {
			r.Key = []byte(b.key)
		}
		at := s.at(int64(i))
		if i < len(b.times) {
			at = s.at(b.times[i])
		}
		if i == 0 {
			h.FirstTimestamp, h.MaxTimestamp = at, at
		}
		h.MaxTimestamp, r.TimestampDelta64 = max(h.MaxTimestamp, at), at-h.FirstTimestamp
		records = b.appendRecord(records, i, r)
	}
	if b.payload != nil {
		records = b.payload(records)
	}
	if b.codec.Compress != nil {
		records = b.codec.Compress(records)
	}
	h.Records = records
}

func (b batch) appendRecord(to []byte, i int, r kmsg.Record) []byte {
	r.Length = int32(len(r.AppendTo(nil)) - 1) // a length of 0 takes one byte
	for _, change := range b.record {
		change(i, &r)
	}
	return r.AppendTo(to)
}

// The recording has the names of the codecs.
var (
	gzipCodec   = fixture.Gzip
	snappyCodec = fixture.Snappy
	xerialCodec = fixture.Codec{Name: "snappy in frames", Bits: fixture.XerialSnappy.Bits, Compress: fixture.XerialSnappy.Compress}
	lz4Codec    = fixture.LZ4
	zstdCodec   = fixture.Zstd
)

// wrongCodec sets a codec in the attributes without compressing.
func wrongCodec(bits int16) fixture.Codec {
	return fixture.Codec{Name: fmt.Sprintf("codec %d in name", bits), Bits: bits}
}

func numRecords(n int32) func(*kmsg.RecordBatch) {
	return func(h *kmsg.RecordBatch) { h.NumRecords = n }
}

func lastDelta(n int32) func(*kmsg.RecordBatch) {
	return func(h *kmsg.RecordBatch) { h.LastOffsetDelta = n }
}

func attributes(bits int16) func(*kmsg.RecordBatch) {
	return func(h *kmsg.RecordBatch) { h.Attributes |= bits }
}

func firstOffset(n int64) func(*kmsg.RecordBatch) {
	return func(h *kmsg.RecordBatch) { h.FirstOffset = n }
}

func leaderEpoch(n int32) func(*kmsg.RecordBatch) {
	return func(h *kmsg.RecordBatch) { h.PartitionLeaderEpoch = n }
}

// flipBit changes the lowest bit of a byte.
func flipBit(at int) func([]byte) []byte {
	return func(raw []byte) []byte { raw[at] ^= 1; return raw }
}

// setByte replaces a byte.
func setByte(at int, to byte) func([]byte) []byte {
	return func(raw []byte) []byte { raw[at] = to; return raw }
}

// setLength replaces the length of a batch.
func setLength(n int32) func([]byte) []byte {
	return func(raw []byte) []byte {
		binary.BigEndian.PutUint32(raw[lengthAt:], uint32(n))
		return raw
	}
}

// changeLength makes the length n bytes larger than the batch is.
func changeLength(n int) func([]byte) []byte {
	return func(raw []byte) []byte { return setLength(int32(len(raw) - leaderAt + n))(raw) }
}

// cutBy removes n bytes from the end. cutTo keeps only n bytes.
func cutBy(n int) func([]byte) []byte { return func(raw []byte) []byte { return raw[:len(raw)-n] } }

func cutTo(n int) func([]byte) []byte { return func(raw []byte) []byte { return raw[:n] } }

// appendBytes adds bytes after the batch.
func appendBytes(by ...byte) func([]byte) []byte {
	return func(raw []byte) []byte { return append(raw, by...) }
}
