package kafka

import (
	"bytes"
	"math"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// changeLast changes the second of two records.
func changeLast(change func(r *kmsg.Record)) func(i int, r *kmsg.Record) {
	return func(i int, r *kmsg.Record) {
		if i == 1 {
			change(r)
		}
	}
}

// malformedRecordScripts send batches with malformed records.
var malformedRecordScripts = []script{
	malformedScript("a record's length is not so",
		nextBatch().withRecords("length more by 1", changeLast(func(r *kmsg.Record) { r.Length++ })),
		nextBatch().withRecords("length less by 1", changeLast(func(r *kmsg.Record) { r.Length-- })),
		nextBatch().withRecords("length 0", changeLast(func(r *kmsg.Record) { r.Length = 0 })),
		nextBatch().withRecords("length -1", changeLast(func(r *kmsg.Record) { r.Length = -1 })),
		nextBatch().withRecords("greatest length", changeLast(func(r *kmsg.Record) { r.Length = math.MaxInt32 })),
		nextBatch().withRecords("least length", changeLast(func(r *kmsg.Record) { r.Length = math.MinInt32 }))),
	{name: "an offset delta inside a record", steps: []step{
		topic("t", 4), producer("a"),
		send("t-0", by("a", 0, 2).withRecords("delta 5", changeLast(func(r *kmsg.Record) { r.OffsetDelta = 5 }))),
		send("t-1", by("a", 0, 2).withRecords("delta 0 twice", changeLast(func(r *kmsg.Record) { r.OffsetDelta = 0 }))),
		send("t-2", by("a", 0, 2).withRecords("delta -1", changeLast(func(r *kmsg.Record) { r.OffsetDelta = -1 }))),
		send("t-3", by("a", 0, 2).withCodec(gzipCodec).withRecords("delta 5", changeLast(func(r *kmsg.Record) { r.OffsetDelta = 5 }))),
		end("t-0"), end("t-1"), end("t-2"), end("t-3"),
		read(from("t-0", 0)),
	}},
	{name: "attributes of records are ignored", steps: []step{
		topic("t", 1), producer("a"),
		send("t-0", by("a", 0, 2).withRecords("attributes 1", changeLast(func(r *kmsg.Record) { r.Attributes = 1 }))),
		send("t-0", by("a", 2, 2).withRecords("attributes -1", changeLast(func(r *kmsg.Record) { r.Attributes = -1 }))),
		read(from("t-0", 0)),
	}},
	{name: "records with null, empty and many", steps: []step{
		topic("t", 1), producer("a"),
		send("t-0", by("a", 0, 1).withRecords("null value", func(_ int, r *kmsg.Record) { r.Value = nil; r.Length = 6 })),
		send("t-0", by("a", 1, 1).withValue("")),
		send("t-0", by("a", 2, 1).withKey("k").withValue("")),
		send("t-0", by("a", 3, 1).withRecords("a header", func(_ int, r *kmsg.Record) {
			r.Headers = []kmsg.Header{{Key: "h", Value: []byte("v")}}
			r.Length += 4
		})),
		send("t-0", by("a", 4, 1).withRecords("a header of a null value", func(_ int, r *kmsg.Record) {
			r.Headers = []kmsg.Header{{Key: "h"}}
			r.Length += 3
		})),
		read(from("t-0", 0)),
	}},
	malformedScript("bytes after the records",
		nextBatch().withTrailing(0),
		nextBatch().withTrailing(1, 2, 3),
		nextBatch().withCodec(gzipCodec).withTrailing(0),
		nextBatch().withCodec(zstdCodec).withTrailing(9, 9, 9, 9)),
	malformedScript("bytes that are no records",
		nextBatch().withPayload("20 times ff", bytes.Repeat([]byte{0xff}, 20)),
		nextBatch().withPayload("20 times 0", make([]byte, 20)),
		nextBatch().withPayload("80 80 80", []byte{0x80, 0x80, 0x80}),
		nextBatch().withPayload("1 byte", []byte{2}),
		nextBatch().withCodec(gzipCodec).withPayload("20 times ff", bytes.Repeat([]byte{0xff}, 20)),
		nextBatch().withCodec(lz4Codec).withPayload("nothing", nil)),
	malformedScript("negative lengths inside a record",
		nextBatch().withPayload("key of -2", recordOf(3, 0, 0, 2)),
		nextBatch().withPayload("value of -2", recordOf(0, 0, 1, 3)),
		nextBatch().withPayload("-1 headers", recordOf(0, 0, 1, 1, 1)),
		nextBatch().withPayload("key beyond the end", recordOf(0, 0, 100))),
	malformedScript("compression that cannot be read",
		nextBatch().withCodec(wrongCodec(1)), nextBatch().withCodec(wrongCodec(2)), nextBatch().withCodec(wrongCodec(3)), nextBatch().withCodec(wrongCodec(4)),
		nextBatch().withCodec(wrongCodec(1)).withPayload("nothing", nil)),
	malformedScript("an unknown codec",
		nextBatch().withCodec(wrongCodec(5)), nextBatch().withCodec(wrongCodec(6)), nextBatch().withCodec(wrongCodec(7))),
	malformedScript("compression that ends early",
		nextBatch().withCodec(cutShort(gzipCodec)), nextBatch().withCodec(cutShort(snappyCodec)), nextBatch().withCodec(cutShort(lz4Codec)),
		nextBatch().withCodec(cutShort(zstdCodec)), nextBatch().withCodec(cutShort(xerialCodec))),
	malformedScript("a count that the compressed records do not have",
		nextBatch().withCodec(gzipCodec).withHeader("3 records, delta 2", func(h *kmsg.RecordBatch) { h.NumRecords, h.LastOffsetDelta = 3, 2 }),
		nextBatch().withCodec(zstdCodec).withHeader("1 record, delta 0", func(h *kmsg.RecordBatch) { h.NumRecords, h.LastOffsetDelta = 1, 0 }),
		nextBatch().withCodec(lz4Codec).withHeader("header has 3 records", numRecords(3))),
	{name: "compressed batches are stored as they were sent", steps: []step{
		topic("t", 1), producer("a"),
		send("t-0", by("a", 0, 2).withCodec(gzipCodec)),
		send("t-0", by("a", 2, 2).withCodec(snappyCodec).withValue("snappy")),
		send("t-0", by("a", 4, 2).withCodec(xerialCodec).withSize(1000)),
		send("t-0", by("a", 6, 2).withCodec(lz4Codec)),
		send("t-0", by("a", 8, 2).withCodec(zstdCodec)),
		send("t-0", nonidempotent(3).withCodec(gzipCodec)),
		read(from("t-0", 0)),
	}},
	{name: "zstd needs version 7", steps: []step{
		topic("t", 1), producer("a"),
		sendVersion(3, to("t-0", by("a", 0, 1).withCodec(zstdCodec))),
		sendVersion(6, to("t-0", by("a", 0, 1).withCodec(zstdCodec))),
		sendVersion(7, to("t-0", by("a", 0, 1).withCodec(zstdCodec))),
		sendVersion(6, to("t-0", by("a", 1, 1).withCodec(lz4Codec))),
		fetchVersion(4, nil, from("t-0", 0)), fetchVersion(9, nil, from("t-0", 0)), fetchVersion(10, nil, from("t-0", 0)),
	}},
	{name: "batches that are too large", steps: []step{
		topic("t", 1), topic("small", 1, "max.message.bytes=200"), producer("a"),
		send("t-0", by("a", 0, 1).withSize(1_100_000)),
		send("t-0", by("a", 0, 1).withSize(1_000_000)),
		send("t-0", by("a", 0, 1).withSize(1_000_000)),
		send("small-0", by("a", 0, 1).withSize(200)),
		send("small-0", by("a", 0, 1).withSize(128)), send("small-0", by("a", 1, 1).withSize(129)), send("small-0", by("a", 1, 1).withSize(130)),
		send("small-0", by("a", 1, 1).withSize(131)), send("small-0", by("a", 2, 1).withSize(132)),
		send("small-0", by("a", 9, 1).withSize(300)), // the size is judged before the sequence
		send("small-0", by("a", 1, 1).withSize(3000).withCodec(gzipCodec)),
		end("small-0"),
	}},
	{name: "a producer's times are corrected", steps: []step{
		topic("t", 1), producer("a"),
		send("t-0", by("a", 0, 2).withTimes(5, 3)),
		send("t-0", by("a", 2, 2).withHeader("greatest time too late", func(h *kmsg.RecordBatch) { h.MaxTimestamp += 1000 })),
		send("t-0", by("a", 4, 2).withHeader("greatest time -1", func(h *kmsg.RecordBatch) { h.MaxTimestamp = -1 })),
		send("t-0", by("a", 6, 2).withHeader("a broker's time", attributes(8))),
		send("t-0", by("a", 8, 1).withHeader("no time", func(h *kmsg.RecordBatch) { h.FirstTimestamp, h.MaxTimestamp = -1, -1 })),
		read(from("t-0", 0)),
	}},
	{name: "times that are too far ahead", steps: []step{
		topic("t", 1), producer("a"),
		send("t-0", by("a", 0, 1).withTimes(4*hour)),
		send("t-0", by("a", 1, 1).withTimes(7*hour)),
		send("t-0", by("a", 1, 3).withTimes(0, 7*hour, 8*hour)),
		sendVersion(7, to("t-0", by("a", 1, 1).withTimes(7*hour))),
		send("t-0", by("a", 0, 1).withTimes(7*hour)),
		send("t-0", by("a", 1, 1)),
		end("t-0"),
	}},
}

const hour = 3_600_000

// recordOf returns a record with these bytes after its attributes and deltas.
func recordOf(fields ...byte) []byte {
	body := append([]byte{0, 0, 0}, fields...)
	one := append([]byte{byte(2 * len(body))}, body...)
	return append(one, one...)
}

// cutShort returns a codec that removes the last bytes.
func cutShort(c fixture.Codec) fixture.Codec {
	return fixture.Codec{Name: c.Name + " cut short", Bits: c.Bits, Compress: func(b []byte) []byte { b = c.Compress(b); return b[:len(b)-5] }}
}
