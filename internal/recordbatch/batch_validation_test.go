package recordbatch

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

type rejectedTest struct {
	name string
	raw  []byte
	opts func(*Options) // nil for noLimits
	want Error
}

// notParsed is the error of a batch that Kafka would reject before it parses it.
func notParsed(err *kerr.Error, problem string) Error {
	return Error{Code: err.Code, Problem: problem}
}

func rejected(err *kerr.Error, problem string) Error {
	return Error{Code: err.Code, Parsed: true, Problem: problem}
}

func runRejected(t *testing.T, tests []rejectedTest) {
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			opts := noLimits
			if tt.opts != nil {
				tt.opts(&opts)
			}
			before := bytes.Clone(tt.raw)
			_, err := validate(tt.raw, opts)
			if err == nil {
				t.Fatalf("accepted, want code %d: %s", tt.want.Code, tt.want.Problem)
			}
			if diff := cmp.Diff(tt.want, *err); diff != "" {
				t.Errorf("the error (-want +got):\n%s", diff)
			}
			if err.Error() != err.Problem {
				t.Errorf("Error() is %q, want the problem", err.Error())
			}
			if !bytes.Equal(before, tt.raw) {
				t.Error("the batch was changed")
			}
		})
	}
}

func maxBytes(n int) func(*Options)  { return func(r *Options) { r.MaxBytes = n } }
func version(v int16) func(*Options) { return func(r *Options) { r.Version = v } }

func TestValidateIncompleteBatch(t *testing.T) {
	two := fixture.NewBatch(fixture.SmallRecords(2))
	runRejected(t, []rejectedTest{
		{"null", nil, nil, notParsed(kerr.InvalidRecord, "the record set is null")},
		{"empty", []byte{}, nil, notParsed(kerr.InvalidRecord, "the record set has no bytes")},
		{"one byte", []byte{0}, nil, notParsed(kerr.InvalidRecord, "the record set ends after 1 bytes, inside the header of a batch")},
		{"no magic", two[:16], nil, notParsed(kerr.InvalidRecord, "the record set ends after 16 bytes, inside the header of a batch")},
		{"zeros", make([]byte, 100), nil, notParsed(kerr.CorruptMessage, "the batch length is 0, less than a batch header")},
		{"twelve zeros", make([]byte, 12), nil, notParsed(kerr.CorruptMessage, "the batch length is 0, less than a batch header")},
		{"17 bytes", two[:17], nil, notParsed(kerr.InvalidRecord, "the batch length is 90, but only 5 bytes follow it")},
		{"half a header", two[:60], nil, notParsed(kerr.InvalidRecord, "the batch length is 90, but only 48 bytes follow it")},
		{"the last byte is missing", two[:len(two)-1], nil, notParsed(kerr.InvalidRecord, "the batch length is 90, but only 89 bytes follow it")},
	})
}

func TestValidateMagic(t *testing.T) {
	valid := fixture.NewBatch(fixture.SmallRecords(1))
	runRejected(t, []rejectedTest{
		{"0, of Kafka 0.8", fixture.Patch(valid, MagicOffset, 0), nil, notParsed(kerr.InvalidRecord, "magic 0 is not supported, only 2 (Kafka 0.11 and later)")},
		{"1, of Kafka 0.10", fixture.Patch(valid, MagicOffset, 1), nil, notParsed(kerr.InvalidRecord, "magic 1 is not supported, only 2 (Kafka 0.11 and later)")},
		{"3", fixture.Patch(valid, MagicOffset, 3), nil, notParsed(kerr.CorruptMessage, "magic 3 is not supported, only 2 (Kafka 0.11 and later)")},
		{"9", fixture.Patch(valid, MagicOffset, 9), nil, notParsed(kerr.CorruptMessage, "magic 9 is not supported, only 2 (Kafka 0.11 and later)")},
		{"-1", fixture.Patch(valid, MagicOffset, 0xff), nil, notParsed(kerr.CorruptMessage, "magic -1 is not supported, only 2 (Kafka 0.11 and later)")},
		{"9 in half a batch", fixture.Patch(valid[:30], MagicOffset, 9), nil, notParsed(kerr.CorruptMessage, "magic 9 is not supported, only 2 (Kafka 0.11 and later)")},
	})
}

func TestValidateLength(t *testing.T) {
	one := fixture.NewBatch(fixture.SmallRecords(1)) // 81 bytes, 69 of them counted
	runRejected(t, []rejectedTest{
		{"4", fixture.Patch(one, LengthOffset, 0, 0, 0, 4), nil, notParsed(kerr.CorruptMessage, "the batch length is 4, less than a batch header")},
		{"0", fixture.Patch(one, LengthOffset, 0, 0, 0, 0), nil, notParsed(kerr.CorruptMessage, "the batch length is 0, less than a batch header")},
		{"-1", fixture.Patch(one, LengthOffset, 0xff, 0xff, 0xff, 0xff), nil, notParsed(kerr.CorruptMessage, "the batch length is -1, less than a batch header")},
		{"the most negative", fixture.Patch(one, LengthOffset, 0x80, 0, 0, 0), nil, notParsed(kerr.CorruptMessage, "the batch length is -2147483648, less than a batch header")},
		{"one less than a header", fixture.Patch(one, LengthOffset, 0, 0, 0, 48), nil, notParsed(kerr.CorruptMessage, "the batch length is 48, less than a batch header")},
		{"one more than there is", fixture.Patch(one, LengthOffset, 0, 0, 0, byte(len(one)-11)), nil, notParsed(kerr.InvalidRecord, "the batch length is 70, but only 69 bytes follow it")},
		{"2 GB", fixture.Patch(one, LengthOffset, 0x7f, 0xff, 0xff, 0xff), nil, notParsed(kerr.InvalidRecord, "the batch length is 2147483647, but only 69 bytes follow it")},
		{"one less than there is", fixture.Patch(one, LengthOffset, 0, 0, 0, byte(len(one)-13)), nil,
			notParsed(kerr.CorruptMessage, fmt.Sprintf("the batch has CRC-32C %x in its header, but its bytes have %08x", one[17:21], crc32.Checksum(one[21:len(one)-1], castagnoli)))},
	})
}

func TestValidateSecondBatch(t *testing.T) {
	one := fixture.NewBatch(fixture.SmallRecords(1))
	followedBy := func(more []byte) []byte { return append(bytes.Clone(one), more...) }
	second := func(n int) Error {
		return notParsed(kerr.InvalidRecord, fmt.Sprintf("the record set holds more than one batch: %d bytes follow the first", n))
	}
	noBatch := func(n int, problem string) Error {
		return notParsed(kerr.CorruptMessage, fmt.Sprintf("%d bytes follow the batch and are not a batch: %s", n, problem))
	}
	runRejected(t, []rejectedTest{
		{"a batch", followedBy(one), nil, second(81)},
		{"a batch with a wrong checksum", followedBy(fixture.Patch(one, CRCOffset, 0, 0, 0, 0)), nil, second(81)},
		{"a batch of magic 1", followedBy(fixture.Patch(one, MagicOffset, 1)), nil, second(81)},
		{"the smallest possible batch", followedBy(fixture.Patch(one[:26], LengthOffset, 0, 0, 0, 14)), nil, second(26)},
		{"less than the smallest batch", followedBy(fixture.Patch(one[:26], LengthOffset, 0, 0, 0, 13)), nil, noBatch(26, "the batch length is 13, less than a batch header")},
		{"twelve zeros", followedBy(make([]byte, 12)), nil, noBatch(12, "the batch length is 0, less than a batch header")},
		{"half a batch of magic 9", followedBy(fixture.Patch(one[:40], MagicOffset, 9)), nil, noBatch(40, "magic 9 is not supported, only 2 (Kafka 0.11 and later)")},
	})
}

// An incomplete second batch is removed.
func TestValidateTrailingBytes(t *testing.T) {
	one := fixture.NewBatch(fixture.SmallRecords(1))
	for name, more := range map[string][]byte{
		"a byte":                        {0},
		"11 bytes":                      bytes.Repeat([]byte{0xab}, 11),
		"the beginning of a batch":      one[:12],
		"a batch without the last byte": one[:80],
		"a length and no magic":         append(make([]byte, 8), 0x7f, 0, 0, 0, 9, 9, 9, 9),
	} {
		t.Run(name, func(t *testing.T) {
			got, err := validate(append(bytes.Clone(one), more...), noLimits)
			if err != nil {
				t.Fatal(err)
			}
			if !bytes.Equal(got.Raw, one) {
				t.Errorf("the batch has %d bytes, want %d", len(got.Raw), len(one))
			}
		})
	}
}

func TestValidateMaxBytes(t *testing.T) {
	one := fixture.NewBatch(fixture.SmallRecords(1))
	runRejected(t, []rejectedTest{
		{"by one byte", one, maxBytes(len(one) - 1), notParsed(kerr.MessageTooLarge, "the batch has 81 bytes, and the topic's max.message.bytes is 80")},
		{"with a limit of 0", one, maxBytes(0), notParsed(kerr.MessageTooLarge, "the batch has 81 bytes, and the topic's max.message.bytes is 0")},
	})
	opts := noLimits
	opts.MaxBytes = len(one)
	mustValidate(t, one, opts)
}

// Every single-bit error from the checksum on is detected.
func TestValidateChecksum(t *testing.T) {
	valid := fixture.NewBatch(fixture.SmallRecords(2), fixture.WithProducer(5, 1, 7))
	for at := 17; at < len(valid); at++ {
		for bit := range 8 {
			_, err := validate(fixture.Patch(valid, at, valid[at]^1<<bit), noLimits)
			if err == nil || err.Code != kerr.CorruptMessage.Code || err.Parsed {
				t.Fatalf("bit %d of byte %d flipped: %v, want a corrupt message", bit, at, err)
			}
		}
	}
	runRejected(t, []rejectedTest{
		{"a checksum of zero", fixture.Patch(valid, CRCOffset, 0, 0, 0, 0), nil,
			notParsed(kerr.CorruptMessage, fmt.Sprintf("the batch has CRC-32C 00000000 in its header, but its bytes have %x", valid[17:21]))},
	})
}

// The leader epoch of the client has no meaning, because the broker overwrites it.
func TestValidateLeaderEpoch(t *testing.T) {
	for _, epoch := range []byte{0, 0xff, 0x7f} {
		mustValidate(t, fixture.Patch(fixture.NewBatch(fixture.SmallRecords(1)), PartitionLeaderEpochOffset, epoch, epoch, epoch, epoch), noLimits)
	}
}

func TestValidateHeader(t *testing.T) {
	counts := func(records, lastDelta int32) func(*kmsg.RecordBatch) {
		return func(b *kmsg.RecordBatch) { b.NumRecords, b.LastOffsetDelta = records, lastDelta }
	}
	base := func(offset int64) func(*kmsg.RecordBatch) {
		return func(b *kmsg.RecordBatch) { b.FirstOffset = offset }
	}
	two := fixture.SmallRecords(2)
	runRejected(t, []rejectedTest{
		{"base offset 77", fixture.NewBatch(two, base(77)), nil, rejected(kerr.InvalidRecord, "the base offset is 77, and a producer has to send 0")},
		{"base offset -1", fixture.NewBatch(two, base(-1)), nil, rejected(kerr.InvalidRecord, "the base offset is -1, and a producer has to send 0")},
		{"no records", fixture.NewBatch(nil), nil, rejected(kerr.InvalidRecord, "the record count is 0, and a batch needs at least 1 record")},
		{"records, and a count of 0", fixture.NewBatch(two, counts(0, -1)), nil, rejected(kerr.InvalidRecord, "the record count is 0, and a batch needs at least 1 record")},
		{"a negative count", fixture.NewBatch(two, counts(-2, -3)), nil, rejected(kerr.InvalidRecord, "the record count is -2, and a batch needs at least 1 record")},
		{"the most negative count", fixture.NewBatch(two, counts(math.MinInt32, math.MaxInt32)), nil, rejected(kerr.InvalidRecord, "the record count is -2147483648, and a batch needs at least 1 record")},
		{"a count too high", fixture.NewBatch(two, counts(5, 1)), nil, rejected(kerr.InvalidRecord, "the last offset delta is 1, but the record count is 5")},
		{"a last offset delta too high", fixture.NewBatch(two, counts(2, 7)), nil, rejected(kerr.InvalidRecord, "the last offset delta is 7, but the record count is 2")},
		{"a negative last offset delta", fixture.NewBatch(two, counts(2, -1)), nil, rejected(kerr.InvalidRecord, "the last offset delta is -1, but the record count is 2")},
		{"a control batch", fixture.NewBatch(two, fixture.WithAttributes(0x20)), nil, rejected(kerr.InvalidRecord, "a producer cannot write control batches")},
		{"a transactional control batch", fixture.NewBatch(two, fixture.WithAttributes(0x30), fixture.WithProducer(1, 0, 0)), nil, rejected(kerr.InvalidRecord, "a producer cannot write control batches")},
		{"codec 5", fixture.NewBatch(two, fixture.WithAttributes(5)), nil, rejected(kerr.UnknownServerError, "compression type 5 is unknown, the highest is 4")},
		{"codec 6", fixture.NewBatch(two, fixture.WithAttributes(6)), nil, rejected(kerr.UnknownServerError, "compression type 6 is unknown, the highest is 4")},
		{"codec 7", fixture.NewBatch(two, fixture.WithAttributes(7)), nil, rejected(kerr.UnknownServerError, "compression type 7 is unknown, the highest is 4")},
		{"zstd before Produce 7", fixture.NewBatch(two, fixture.WithAttributes(4)), version(6), notParsed(kerr.UnsupportedCompressionType, "zstd needs Produce version 7 or later, and this is version 6")},
	})
}

func TestValidateProducer(t *testing.T) {
	two := fixture.SmallRecords(2)
	runRejected(t, []rejectedTest{
		{"epoch -1", fixture.NewBatch(two, fixture.WithProducer(4, -1, 0)), nil, rejected(kerr.InvalidProducerEpoch, "producer 4 has epoch -1, and epochs begin at 0")},
		{"epoch -2", fixture.NewBatch(two, fixture.WithProducer(4, -2, 0)), nil, rejected(kerr.InvalidProducerEpoch, "producer 4 has epoch -2, and epochs begin at 0")},
		{"sequence -1", fixture.NewBatch(two, fixture.WithProducer(4, 0, -1)), nil, rejected(kerr.InvalidRecord, "producer 4 has sequence -1, and sequences begin at 0")},
		{"sequence -5", fixture.NewBatch(two, fixture.WithProducer(0, 0, -5)), nil, rejected(kerr.InvalidRecord, "producer 0 has sequence -5, and sequences begin at 0")},
		{"epoch and sequence -1", fixture.NewBatch(two, fixture.WithProducer(4, -1, -1)), nil, rejected(kerr.InvalidProducerEpoch, "producer 4 has epoch -1, and epochs begin at 0")},
	})
}

// If several checks fail, the error is that of Kafka's first check.
func TestValidateOrder(t *testing.T) {
	broken := func(edit ...func(*kmsg.RecordBatch)) []byte {
		return fixture.Patch(fixture.NewBatch(fixture.SmallRecords(1), edit...), CRCOffset, 1, 2, 3, 4)
	}
	checksum := fixture.NewBatch(fixture.SmallRecords(1))[17:21]
	runRejected(t, []rejectedTest{
		{"length before magic", fixture.Patch(fixture.NewBatch(fixture.SmallRecords(1)), LengthOffset, 0, 0, 0, 4, 0, 0, 0, 0, 9), nil, notParsed(kerr.CorruptMessage, "the batch length is 4, less than a batch header")},
		{"two batches before size", append(broken(), broken()...), maxBytes(50), notParsed(kerr.InvalidRecord, "the record set holds more than one batch: 81 bytes follow the first")},
		{"size before checksum", broken(), maxBytes(50), notParsed(kerr.MessageTooLarge, "the batch has 81 bytes, and the topic's max.message.bytes is 50")},
		{"checksum before base offset", broken(func(b *kmsg.RecordBatch) { b.FirstOffset = 1 }), nil,
			notParsed(kerr.CorruptMessage, fmt.Sprintf("the batch has CRC-32C 01020304 in its header, but its bytes have %x", checksum))},
		{"count before producer", fixture.NewBatch(nil, fixture.WithProducer(4, -1, -1)), nil, rejected(kerr.InvalidRecord, "the record count is 0, and a batch needs at least 1 record")},
		{"producer before records", fixture.NewRawBatch(1, []byte{0xff}, fixture.WithProducer(4, -1, 0)), nil, rejected(kerr.InvalidProducerEpoch, "producer 4 has epoch -1, and epochs begin at 0")},
		{"codec before producer", fixture.NewBatch(fixture.SmallRecords(1), fixture.WithAttributes(5), fixture.WithProducer(4, -1, 0)), nil, rejected(kerr.UnknownServerError, "compression type 5 is unknown, the highest is 4")},
	})
}

func TestValidateAccepted(t *testing.T) {
	two := fixture.SmallRecords(2)
	tests := []struct {
		name string
		raw  []byte
		opts func(*Options)
	}{
		{"no producer: -1, -1, -1", fixture.NewBatch(two, fixture.WithProducer(-1, -1, -1)), nil},
		{"no producer: -1, -1, 0 (kgo, sarama, aiokafka)", fixture.NewBatch(two, fixture.WithProducer(-1, -1, 0)), nil},
		{"no producer: -1, 0, 0 (kafkajs, platformatic)", fixture.NewBatch(two, fixture.WithProducer(-1, 0, 0)), nil},
		{"no producer: -7, -7, -7", fixture.NewBatch(two, fixture.WithProducer(-7, -7, -7)), nil},
		{"a producer", fixture.NewBatch(two, fixture.WithProducer(0, 0, 0)), nil},
		{"the highest numbers", fixture.NewBatch(two, fixture.WithProducer(math.MaxInt64, math.MaxInt16, math.MaxInt32)), nil},
		{"sequences that wrap around", fixture.NewBatch(fixture.SmallRecords(4), fixture.WithProducer(1, 0, math.MaxInt32-1)), nil},
		{"the transactional bit and no producer", fixture.NewBatch(two, fixture.WithAttributes(0x10)), nil},
		{"a batch of a transaction", fixture.NewBatch(two, fixture.WithAttributes(0x10), fixture.WithProducer(4, 0, 0)), nil},
		{"Produce 3", fixture.NewBatch(two), version(3)},
		{"a record without key, value or headers", fixture.NewBatch(make([]kmsg.Record, 1)), nil},
		{"no timestamps", fixture.NewBatch(two, func(b *kmsg.RecordBatch) { b.FirstTimestamp, b.MaxTimestamp = -1, -1 }), nil},
		{"many records", fixture.NewBatch(fixture.SmallRecords(10_000)), nil},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			opts := noLimits
			if tt.opts != nil {
				tt.opts(&opts)
			}
			mustValidate(t, tt.raw, opts)
		})
	}
}

func TestValidateResult(t *testing.T) {
	raw := fixture.NewBatch(fixture.SmallRecords(3), fixture.WithProducer(77, 5, 9), fixture.WithAttributes(0x40), func(b *kmsg.RecordBatch) {
		b.PartitionLeaderEpoch = 4
	})
	got := mustValidate(t, raw, noLimits)
	want := kmsg.RecordBatch{
		Length: int32(len(raw) - 12), PartitionLeaderEpoch: 4, Magic: 2, CRC: got.CRC, Attributes: 0x40,
		LastOffsetDelta: 2, NumRecords: 3, FirstTimestamp: 1_000_000, MaxTimestamp: 1_000_002,
		ProducerID: 77, ProducerEpoch: 5, FirstSequence: 9, Records: raw[61:],
	}
	if diff := cmp.Diff(want, got.RecordBatch); diff != "" {
		t.Errorf("the header (-want +got):\n%s", diff)
	}
}

// Kafka corrects a wrong max timestamp, too.
func TestValidateCorrectsMaxTimestamp(t *testing.T) {
	for name, wrong := range map[string]int64{"too low": 5, "too high": 1 << 50, "negative": -1} {
		t.Run(name, func(t *testing.T) {
			raw := fixture.NewBatch(fixture.SmallRecords(3), fixture.WithProducer(7, 0, 0), func(b *kmsg.RecordBatch) { b.MaxTimestamp = wrong })
			want := fixture.NewBatch(fixture.SmallRecords(3), fixture.WithProducer(7, 0, 0))
			if got := mustValidate(t, raw, noLimits); !bytes.Equal(got.Raw, want) {
				t.Errorf("the batch is %x, want %x", got.Raw, want)
			}
			mustValidate(t, raw, noLimits) // again, with the correct timestamp
		})
	}
}

// Validate clears the LogAppendTime bit, because only the topic can set it.
func TestValidateClearsLogAppendTime(t *testing.T) {
	raw := fixture.NewBatch(fixture.SmallRecords(3), fixture.WithAttributes(0x08), func(b *kmsg.RecordBatch) { b.MaxTimestamp = 5 })
	if got := mustValidate(t, raw, noLimits); !bytes.Equal(got.Raw, fixture.NewBatch(fixture.SmallRecords(3))) {
		t.Errorf("the batch is %x", got.Raw)
	}
}

func TestParseHeader(t *testing.T) {
	raw := fixture.NewBatch(fixture.SmallRecords(2), fixture.WithProducer(4, 5, 6), fixture.WithAttributes(7), func(b *kmsg.RecordBatch) { b.NumRecords = -9 })
	raw = fixture.Patch(raw, CRCOffset, 0, 0, 0, 0)
	for name, set := range map[string][]byte{
		"alone":              raw,
		"before another":     append(bytes.Clone(raw), fixture.NewBatch(fixture.SmallRecords(1))...),
		"before half of one": append(bytes.Clone(raw), raw[:30]...),
	} {
		t.Run(name, func(t *testing.T) {
			b, err := ParseHeader(set)
			if err != nil {
				t.Fatal(err)
			}
			if b.ProducerID != 4 || b.ProducerEpoch != 5 || b.FirstSequence != 6 || b.NumRecords != -9 || b.Attributes != 7 || b.CRC != 0 {
				t.Errorf("read as %+v", b)
			}
			if !bytes.Equal(b.Records, raw[61:]) {
				t.Errorf("the records have %d bytes, want %d", len(b.Records), len(raw)-61)
			}
		})
	}
}

// noLimits are options that accept every valid batch.
var noLimits = Options{MaxBytes: 1 << 30, Version: 13}

// validate parses and validates a record set.
func validate(raw []byte, opts Options) (b Batch, err *Error) {
	err = b.Validate(raw, nil, opts)
	return b, err
}

// mustValidate validates a batch that has to be valid.
func mustValidate(t *testing.T, raw []byte, opts Options) Batch {
	t.Helper()
	before := bytes.Clone(raw)
	b, err := validate(raw, opts)
	if err != nil {
		t.Fatalf("rejected with code %d: %s", err.Code, err.Problem)
	}
	if &b.Raw[0] != &raw[0] || len(b.Raw) != len(raw) {
		t.Error("Raw is not the validated batch")
	}
	checkUnchanged(t, b, before)
	return b
}

// checkUnchanged checks that Validate changed only the LogAppendTime attribute, the max
// timestamp and the checksum, and removed bytes after the batch.
func checkUnchanged(t *testing.T, b Batch, sent []byte) {
	t.Helper()
	want := bytes.Clone(sent[:len(b.Raw)])
	want[AttributesOffset+1] &^= appendTimeBit
	binary.BigEndian.PutUint64(want[MaxTimestampOffset:], uint64(b.MaxTimestamp))
	fixture.SetChecksum(want)
	if !bytes.Equal(b.Raw, want) {
		t.Errorf("the batch is %x, want %x", b.Raw, want)
	}
	if h, err := ParseHeader(b.Raw); err != nil || h.CRC != b.CRC || h.MaxTimestamp != b.MaxTimestamp {
		t.Errorf("the encoded header is %+v (%v), want %+v", h, err, b.RecordBatch)
	}
}
