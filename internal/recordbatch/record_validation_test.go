package recordbatch

import (
	"bytes"
	"fmt"
	"math"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// withRecordOptions returns options for partition orders-3 at the time 1,000,000.
func withRecordOptions(records *RecordOptions) Options {
	opts := noLimits
	opts.Records, opts.Topic, opts.Partition, opts.Now = records, "orders", 3, 1_000_000
	return opts
}

// strict returns options that require keys, and timestamps from 100 ms before to 10 ms after the
// broker's time.
func strict() *RecordOptions {
	return &RecordOptions{Before: 100, After: 10, RequireKeys: true}
}

// defaults returns the options of a topic with Kafka's default settings.
func defaults() *RecordOptions {
	return &RecordOptions{Before: math.MaxInt64, After: 3_600_000}
}

// recordsAt returns records with keys and timestamps relative to 1,000,000.
func recordsAt(deltas ...int64) []kmsg.Record {
	var records []kmsg.Record
	for _, d := range deltas {
		records = append(records, kmsg.Record{TimestampDelta64: d, Key: []byte("k")})
	}
	return records
}

func recordWithoutKey(delta int64) kmsg.Record {
	return kmsg.Record{TimestampDelta64: delta, Value: []byte("value")}
}

const (
	noKey  = "Compacted topic cannot accept message without key in topic partition orders-3"
	badAge = "Timestamp %d of message with offset %d is out of range. The timestamp should be within [999900, 1000010]"
)

func TestRecordOptionsRejected(t *testing.T) {
	for _, tt := range []struct {
		name    string
		records []kmsg.Record
		code    *kerr.Error
		problem string
		listed  []RecordError
	}{
		{"a record without a key", []kmsg.Record{recordWithoutKey(0)}, kerr.InvalidRecord,
			"One or more records have been rejected due to 1 record errors in total, and only showing the first three errors at most: [RecordError(batchIndex=0, message='" + noKey + "')]",
			[]RecordError{{0, noKey}}},
		{"one of three without a key", []kmsg.Record{recordsAt(0)[0], recordWithoutKey(0), recordsAt(0)[0]}, kerr.InvalidRecord,
			"One or more records have been rejected due to 1 record errors in total, and only showing the first three errors at most: [RecordError(batchIndex=1, message='" + noKey + "')]",
			[]RecordError{{1, noKey}}},
		{"four without keys", []kmsg.Record{recordWithoutKey(0), recordWithoutKey(0), recordWithoutKey(0), recordWithoutKey(0)}, kerr.InvalidRecord,
			"One or more records have been rejected due to 4 record errors in total, and only showing the first three errors at most: [" +
				"RecordError(batchIndex=0, message='" + noKey + "'), RecordError(batchIndex=1, message='" + noKey + "'), RecordError(batchIndex=2, message='" + noKey + "')]",
			[]RecordError{{0, noKey}, {1, noKey}, {2, noKey}, {3, noKey}}},
		{"too old", recordsAt(0, -101), kerr.InvalidTimestamp, "One or more records have been rejected due to invalid timestamp",
			[]RecordError{{1, fmt.Sprintf(badAge, 999_899, 1)}}},
		{"too far ahead", recordsAt(11, 10), kerr.InvalidTimestamp, "One or more records have been rejected due to invalid timestamp",
			[]RecordError{{0, fmt.Sprintf(badAge, 1_000_011, 0)}}},
		{"a negative timestamp", recordsAt(-1_000_002), kerr.InvalidTimestamp, "One or more records have been rejected due to invalid timestamp",
			[]RecordError{{0, fmt.Sprintf(badAge, -2, 0)}}},
		{"no key and a bad timestamp", []kmsg.Record{recordWithoutKey(11)}, kerr.InvalidRecord,
			"One or more records have been rejected due to 1 record errors in total, and only showing the first three errors at most: [RecordError(batchIndex=0, message='" + noKey + "')]",
			[]RecordError{{0, noKey}}},
		{"one without a key and one with a bad timestamp", []kmsg.Record{recordWithoutKey(0), recordsAt(0, 11)[1]}, kerr.InvalidTimestamp, "One or more records have been rejected due to invalid timestamp",
			[]RecordError{{0, noKey}, {1, fmt.Sprintf(badAge, 1_000_011, 1)}}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			opts := withRecordOptions(strict())
			want := Error{Code: tt.code.Code, Parsed: true, Problem: tt.problem, Records: tt.listed}
			for _, c := range fixture.Codecs {
				_, err := validate(fixture.NewBatch(tt.records, fixture.WithCodec(c)), opts)
				if err == nil {
					t.Fatalf("%s: accepted", c.Name)
				}
				if diff := cmp.Diff(want, *err); diff != "" {
					t.Errorf("%s: the error (-want +got):\n%s", c.Name, diff)
				}
			}
		})
	}
}

func TestRecordOptionsAccepted(t *testing.T) {
	for name, tt := range map[string]struct {
		records []kmsg.Record
		opts    *RecordOptions
	}{
		"the limits":                         {recordsAt(-100, 10), strict()},
		"no time":                            {recordsAt(-1_000_001), strict()},
		"an empty key is a key":              {[]kmsg.Record{{Key: []byte{}}}, strict()},
		"an hour after now, with defaults":   {recordsAt(3_600_000), defaults()},
		"any time before now, with defaults": {recordsAt(-1_000_000, -1_000_002, -1<<62), defaults()},
		"any time with LogAppendTime": {recordsAt(1<<60, -1<<60),
			&RecordOptions{AppendTime: true}},
	} {
		t.Run(name, func(t *testing.T) {
			opts := withRecordOptions(tt.opts)
			mustValidate(t, fixture.NewBatch(tt.records), opts)
		})
	}
}

// By default only timestamps in the future are limited, to an hour. Single records are checked
// only if the greatest timestamp is invalid.
func TestRecordOptionsDefault(t *testing.T) {
	opts := withRecordOptions(defaults())
	for name, delta := range map[string]int64{"an hour and a millisecond": 3_600_001, "overflow": math.MaxInt64 - 999_999} {
		_, err := validate(fixture.NewBatch(recordsAt(0, delta)), opts)
		if err == nil || err.Code != kerr.InvalidTimestamp.Code || len(err.Records) != 1 || err.Records[0].Index != 1 {
			t.Errorf("%s: %+v, want record 1 rejected for its timestamp", name, err)
		}
	}
}

func TestRecordOptionsLogAppendTime(t *testing.T) {
	const problem = "Invalid timestamp type in message %s. Producer should not set timestamp type to LogAppendTime."
	opts := withRecordOptions(&RecordOptions{AppendTime: true})
	for _, tt := range []struct {
		codec  fixture.Codec
		record string
	}{
		{fixture.Uncompressed, "DefaultRecord(offset=0, timestamp=1000077, key=0 bytes, value=5 bytes)"},
		{fixture.LZ4, "PartialDefaultRecord(offset=0, timestamp=1000077, key=-1 bytes, value=5 bytes)"},
	} {
		raw := fixture.NewBatch([]kmsg.Record{recordWithoutKey(77)}, fixture.WithCodec(tt.codec), fixture.WithAttributes(appendTimeBit))
		_, err := validate(raw, opts)
		if err == nil || err.Code != kerr.InvalidTimestamp.Code {
			t.Fatalf("%s: %+v", tt.codec.Name, err)
		}
		if diff := cmp.Diff([]RecordError{{0, fmt.Sprintf(problem, tt.record)}}, err.Records); diff != "" {
			t.Errorf("%s: the records (-want +got):\n%s", tt.codec.Name, diff)
		}
	}
}

func TestMaxRecordErrors(t *testing.T) {
	records := make([]kmsg.Record, MaxRecordErrors+5) // without keys
	opts := withRecordOptions(strict())
	_, err := validate(fixture.NewBatch(records), opts)
	if err == nil || len(err.Records) != MaxRecordErrors || err.Records[MaxRecordErrors-1].Index != MaxRecordErrors-1 {
		t.Fatalf("%d records are listed, want the first %d", len(err.Records), MaxRecordErrors)
	}
}

func TestStampAppendTime(t *testing.T) {
	for _, codec := range fixture.Codecs {
		raw := fixture.NewBatch(recordsAt(7, 3, 9), fixture.WithCodec(codec))
		b, err := validate(bytes.Clone(raw), noLimits)
		if err != nil {
			t.Fatal(err)
		}
		b.StampAppendTime(55)
		want := fixture.Patch(raw, AttributesOffset+1, raw[AttributesOffset+1]|appendTimeBit)
		want = fixture.Patch(want, MaxTimestampOffset, 0, 0, 0, 0, 0, 0, 0, 55)
		if diff := cmp.Diff(fixture.SetChecksum(want), b.Raw); diff != "" {
			t.Errorf("%s: the batch (-want +got):\n%s", codec.Name, diff)
		}
		if b.MaxTimestamp != 55 || b.MaxTimestampDelta != 0 {
			t.Errorf("the greatest time is %d at %d", b.MaxTimestamp, b.MaxTimestampDelta)
		}
		created := []int64{1_000_007, 1_000_003, 1_000_009}
		all, readErr := readAll(b.Raw, 1<<20)
		for i, r := range all {
			if r.Timestamp != 55 || r.CreateTime != created[i] {
				t.Errorf("record %d has time %d, created %d", i, r.Timestamp, r.CreateTime)
			}
		}
		if readErr != nil || len(all) != 3 {
			t.Errorf("%d records (%v)", len(all), readErr)
		}
	}
}
