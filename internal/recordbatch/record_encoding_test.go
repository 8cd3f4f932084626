package recordbatch

import (
	"bytes"
	"math"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// fields encodes the fields of a record: no attributes, timestamp delta 0, the offset delta,
// then rest.
func fields(offsetDelta int32, rest ...[]byte) []byte {
	f := kbin.AppendVarint([]byte{0, 0}, offsetDelta)
	return append(f, bytes.Join(rest, nil)...)
}

// withLength puts the length of a record before its fields.
func withLength(fields []byte) []byte {
	return append(kbin.AppendVarint(nil, int32(len(fields))), fields...)
}

// varint encodes a length or count and appends the bytes that follow it.
func varint(n int32, next ...byte) []byte { return append(kbin.AppendVarint(nil, n), next...) }

var (
	nullBytes = varint(-1)
	noHeaders = varint(0)
)

// An invalidRecordsTest has encoded records and the record count of their batch.
type invalidRecordsTest struct {
	name    string
	count   int32
	records []byte
	problem string
}

func invalidRecords() []invalidRecordsTest {
	good := withLength(fields(0, varint(1, 'k'), varint(1, 'v'), noHeaders))
	second := withLength(fields(1, varint(1, 'k'), varint(1, 'v'), noHeaders))
	one := func(name string, records []byte, problem string) invalidRecordsTest {
		return invalidRecordsTest{name, 1, records, problem}
	}
	const ends = "record 0 of 1: a field goes beyond the record"
	return []invalidRecordsTest{
		one("no bytes", nil, "record 0 of 1: its length 0 goes beyond the batch"),
		one("a length that has no end", []byte{0x80}, "record 0 of 1: its length 0 goes beyond the batch"),
		one("a length longer than a varint", []byte{0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1}, "record 0 of 1: its length 0 goes beyond the batch"),
		one("a negative length", varint(-1, good[1:]...), "record 0 of 1: its length -1 goes beyond the batch"),
		one("a length of 2 GB", varint(math.MaxInt32, good[1:]...), "record 0 of 1: its length 2147483647 goes beyond the batch"),
		one("a length one too high", varint(9, good[1:]...), "record 0 of 1: its length 9 goes beyond the batch"),
		one("a length one too low", varint(7, good[1:]...), ends),
		one("a length of 0", varint(0), ends),
		one("a byte missing", good[:len(good)-1], "record 0 of 1: its length 8 goes beyond the batch"),
		one("nothing after the attributes", withLength([]byte{0}), ends),
		one("a timestamp that has no end", withLength([]byte{0, 0x80}), ends),
		one("an offset delta that has no end", withLength([]byte{0, 0, 0x80}), ends),

		one("a key longer than the record", withLength(fields(0, varint(100, 'k'), nullBytes, noHeaders)), ends),
		one("a key of 2 GB", withLength(fields(0, varint(math.MaxInt32, 'k'), nullBytes, noHeaders)), ends),
		one("a value longer than the record", withLength(fields(0, nullBytes, varint(100, 'v'), noHeaders)), ends),
		one("no value", withLength(fields(0, nullBytes)), ends),
		one("no header count", withLength(fields(0, nullBytes, nullBytes)), ends),
		one("a negative header count", withLength(fields(0, nullBytes, nullBytes, varint(-1))), ends),
		one("a header count beyond the record", withLength(fields(0, nullBytes, nullBytes, varint(3, 2, 'a', 2, 'b'))), ends),
		one("a header count of 2 billion", withLength(fields(0, nullBytes, nullBytes, varint(math.MaxInt32, 2, 'a', 2, 'b'))), ends),
		one("a null header key", withLength(fields(0, nullBytes, nullBytes, varint(1, 1, 2, 'b'))), "record 0 of 1: a header has no key"),
		one("a header key longer than the record", withLength(fields(0, nullBytes, nullBytes, varint(1, 100, 'a', 2, 'b'))), ends),
		one("a header without value", withLength(fields(0, nullBytes, nullBytes, varint(1, 2, 'a'))), ends),
		one("a header value longer than the record", withLength(fields(0, nullBytes, nullBytes, varint(1, 2, 'a', 100, 'b'))), ends),
		one("a byte after the last header", withLength(fields(0, nullBytes, nullBytes, varint(1, 2, 'a', 2, 'b', 0))), "record 0 of 1: 1 bytes follow its last field"),
		one("bytes after no header", withLength(fields(0, nullBytes, nullBytes, noHeaders, []byte("more"))), "record 0 of 1: 4 bytes follow its last field"),

		one("an offset delta of 4", withLength(fields(4, nullBytes, nullBytes, noHeaders)), "record 0 of 1: its offset delta is 4"),
		one("an offset delta of -1", withLength(fields(-1, nullBytes, nullBytes, noHeaders)), "record 0 of 1: its offset delta is -1"),
		{"the same offset delta twice", 2, append(bytes.Clone(good), good...), "record 1 of 2: its offset delta is 0"},
		{"offset deltas that go down", 2, append(bytes.Clone(second), good...), "record 0 of 2: its offset delta is 1"},
		{"fewer records than the count", 3, append(bytes.Clone(good), second...), "record 2 of 3: its length 0 goes beyond the batch"},
		{"a count of 2 billion", math.MaxInt32, good, "record 1 of 2147483647: its length 0 goes beyond the batch"},
		{"more records than the count", 1, append(bytes.Clone(good), second...), "9 bytes follow the last of 1 records"},
		{"a byte after the records", 2, append(append(bytes.Clone(good), second...), 0), "1 bytes follow the last of 2 records"},
		{"a bad second record", 2, append(bytes.Clone(good), withLength([]byte{0})...), "record 1 of 2: a field goes beyond the record"},
		{"junk", 2, []byte("\xde\xad\xbe\xef\xde\xad\xbe\xef"), "record 0 of 2: its length 0 goes beyond the batch"},
	}
}

func TestInvalidRecords(t *testing.T) {
	for _, c := range fixture.Codecs {
		t.Run(c.Name, func(t *testing.T) {
			var tests []rejectedTest
			for _, r := range invalidRecords() {
				raw := fixture.NewRawBatch(r.count, r.records, fixture.WithCodec(c))
				tests = append(tests, rejectedTest{name: r.name, raw: raw, want: rejected(kerr.InvalidRecord, r.problem)})
				if err := Each(raw, 1<<20, func(Record) error { return nil }); err == nil || err.Error() != r.problem {
					t.Errorf("%s: the error of Each is %v, want %s", r.name, err, r.problem)
				}
			}
			runRejected(t, tests)
		})
	}
}

func TestValidateUnusualRecords(t *testing.T) {
	long := bytes.Repeat([]byte{'x'}, 100_000)
	tests := []struct {
		name   string
		fields []byte
	}{
		{"null key, null value", fields(0, nullBytes, nullBytes, noHeaders)},
		{"empty key, empty value", fields(0, varint(0), varint(0), noHeaders)},
		{"a long key and value", fields(0, varint(int32(len(long)), long...), varint(int32(len(long)), long...), noHeaders)},
		{"an empty header key", fields(0, nullBytes, nullBytes, varint(1, 0, 0))},
		{"a null header value", fields(0, nullBytes, nullBytes, varint(1, 0, 1))},
		{"the same header key twice", fields(0, nullBytes, nullBytes, varint(2, 2, 'a', 1, 2, 'a', 1))},
		{"attributes of the record", append([]byte{0xff}, fields(0, nullBytes, nullBytes, noHeaders)[1:]...)},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			mustValidate(t, fixture.NewRawBatch(1, withLength(tt.fields)), noLimits)
		})
	}
}

func TestValidateMaxTimestamp(t *testing.T) {
	tests := []struct {
		name   string
		deltas []int64
		want   int32 // the offset delta of the first record that has it
	}{
		{"one record", []int64{0}, 0},
		{"rising", []int64{0, 1, 2, 3}, 3},
		{"falling", []int64{0, -1, -2}, 0},
		{"in the middle", []int64{0, 9, 3}, 1},
		{"the first of equals", []int64{0, 9, 3, 9, 9}, 1},
		{"all equal", []int64{0, 0, 0}, 0},
		{"all before the first timestamp", []int64{-5, -3, -9}, 1},
		{"far apart", []int64{0, 1 << 40, 1 << 41}, 2},
	}
	for _, tt := range tests {
		for _, codec := range fixture.Codecs {
			t.Run(tt.name+" "+codec.Name, func(t *testing.T) {
				const first = 1_700_000_000_000
				records := make([]kmsg.Record, len(tt.deltas))
				for i, d := range tt.deltas {
					records[i].TimestampDelta64 = d
				}
				raw := fixture.NewBatch(records, fixture.WithCodec(codec), func(b *kmsg.RecordBatch) {
					b.FirstTimestamp, b.MaxTimestamp = first, 12345 // the maximum is wrong
				})
				got := mustValidate(t, raw, noLimits)
				if got.MaxTimestampDelta != tt.want || got.MaxTimestamp != first+tt.deltas[tt.want] {
					t.Errorf("the greatest timestamp is %d at %d, want %d at %d", got.MaxTimestamp, got.MaxTimestampDelta, first+tt.deltas[tt.want], tt.want)
				}
			})
		}
	}
}

// Validation allocates the same for any number of uncompressed records.
func TestValidateAllocations(t *testing.T) {
	allocations := func(records int) float64 {
		raw := fixture.NewBatch(fixture.SmallRecords(records), fixture.WithProducer(1, 0, 0)) // with headers
		return testing.AllocsPerRun(100, func() {
			if _, err := validate(raw, noLimits); err != nil {
				t.Fatal(err)
			}
		})
	}
	if one, many := allocations(1), allocations(1000); one > 1 || many > 1 {
		t.Errorf("%v allocations for a batch of one record and %v for a thousand, want 1 at most", one, many)
	}
}

func TestValidateCodecWithoutCompression(t *testing.T) {
	for _, codec := range fixture.Codecs[1:] {
		_, err := validate(fixture.NewBatch(fixture.SmallRecords(2), fixture.WithAttributes(codec.Bits)), noLimits)
		if err == nil || !err.Parsed || err.Code != kerr.UnknownServerError.Code {
			t.Errorf("%s over uncompressed records: %+v, want an unknown server error", codec.Name, err)
		}
	}
}

func TestValidateCompressionWithoutCodec(t *testing.T) {
	raw := fixture.NewBatch(fixture.SizedRecords(3, 100), fixture.WithCodec(fixture.Gzip), func(b *kmsg.RecordBatch) { b.Attributes = 0 })
	if _, err := validate(raw, noLimits); err == nil || err.Code != kerr.InvalidRecord.Code {
		t.Errorf("gzip without its bit: %+v, want an unknown server error", err)
	}
}
