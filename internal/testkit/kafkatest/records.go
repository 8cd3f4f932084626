package kafkatest

import (
	"bytes"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Values returns a record without a key for each value, all with the same timestamp.
func Values(values ...string) []kmsg.Record {
	records := make([]kmsg.Record, len(values))
	for i, v := range values {
		records[i].Value = []byte(v)
	}
	return records
}

// SmallRecords returns n records with a key, a value of 0 to 6 bytes and two headers,
// one millisecond apart.
func SmallRecords(n int) []kmsg.Record {
	records := make([]kmsg.Record, n)
	for i := range records {
		records[i] = kmsg.Record{
			TimestampDelta64: int64(i), Key: []byte("key"), Value: bytes.Repeat([]byte{'v'}, i%7),
			Headers: []kmsg.Header{{Key: "h", Value: []byte("x")}, {Key: "null"}},
		}
	}
	return records
}

// SizedRecords returns n records without a key, one millisecond apart, with values of
// size bytes that compress to about two thirds.
func SizedRecords(n, size int) []kmsg.Record {
	records := make([]kmsg.Record, n)
	state := uint32(1)
	for i := range records {
		value := make([]byte, size)
		for j := range value {
			state = state*1664525 + 1013904223
			value[j] = byte(state>>24) & 0x1f
		}
		records[i] = kmsg.Record{TimestampDelta64: int64(i), Value: value}
	}
	return records
}

// EncodeRecords encodes records as they are in an uncompressed batch. It fills in their
// lengths and offset deltas.
func EncodeRecords(records ...kmsg.Record) []byte {
	var encoded []byte
	for i, r := range records {
		r.OffsetDelta, r.Length = int32(i), 0
		r.Length = int32(len(r.AppendTo(nil)) - 1) // a length of 0 takes one byte
		encoded = r.AppendTo(encoded)
	}
	return encoded
}
