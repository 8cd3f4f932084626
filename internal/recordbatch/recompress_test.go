package recordbatch

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/google/go-cmp/cmp"
	"github.com/klauspost/compress/gzip"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// compressAs returns the options of a topic with a compression type.
func compressAs(codec int16, level int) Options {
	opts := noLimits
	opts.Compression = &Compression{Codec: int8(codec), Level: level}
	return opts
}

func TestRecompress(t *testing.T) {
	for _, to := range fixture.Codecs {
		for _, from := range fixture.Codecs {
			t.Run(fmt.Sprintf("%s to %s", from.Name, to.Name), func(t *testing.T) {
				raw := fixture.NewBatch(fixture.SizedRecords(100, 1000), fixture.WithCodec(from))
				want, err := readAll(raw, 1<<20)
				if err != nil {
					t.Fatal(err)
				}
				sent := bytes.Clone(raw)
				b, bad := validate(raw, compressAs(to.Bits, 3))
				if bad != nil {
					t.Fatal(bad)
				}
				if same := &b.Raw[0] == &raw[0]; same != (from.Bits == to.Bits) || !bytes.Equal(raw, sent) {
					t.Errorf("the same bytes: %v", same)
				}
				checkRecompressed(t, b, to.Bits, want)
			})
		}
	}
}

// checkRecompressed checks that a recompressed batch is valid and has the given records.
func checkRecompressed(t *testing.T, b Batch, codec int16, want []Record) {
	t.Helper()
	parsed := mustValidate(t, bytes.Clone(b.Raw), noLimits)
	if !reflect.DeepEqual(parsed.RecordBatch, b.RecordBatch) || parsed.MaxTimestampDelta != b.MaxTimestampDelta {
		t.Error("the header differs from the encoded batch")
	}
	if b.Attributes != codec {
		t.Errorf("attributes %#x, want %#x", b.Attributes, codec)
	}
	if got, err := readAll(b.Raw, MaxDecompressed); !reflect.DeepEqual(want, got) {
		t.Errorf("the records changed (%v)", err)
	}
}

// Recompression drops unknown attributes and makes timestamps relative to the first record.
func TestRecompressNormalizes(t *testing.T) {
	fields := func(attributes byte, ts, offset int32) []byte {
		f := append([]byte{attributes}, varint(ts)...)
		f = append(f, varint(offset)...)
		return withLength(append(f, bytes.Join([][]byte{varint(1, 'k'), varint(1, 'v'), varint(1, 2, 'h', 1)}, nil)...))
	}
	odd := fixture.NewRawBatch(2, slices.Concat(fields(9, 5, 0), fields(3, 2, 1)), fixture.WithProducer(7, 3, 9), fixture.WithAttributes(0x40c0))
	opts := compressAs(codecZstd, 3)
	b, err := validate(odd, opts)
	if err != nil {
		t.Fatal(err)
	}
	opts.Compression.Codec = codecNone
	if b, err = validate(b.Raw, opts); err != nil {
		t.Fatal(err)
	}
	want := fixture.NewRawBatch(2, slices.Concat(fields(0, 0, 0), fields(0, -3, 1)), fixture.WithProducer(7, 3, 9), func(b *kmsg.RecordBatch) {
		b.FirstTimestamp, b.MaxTimestamp = 1_000_005, 1_000_005
	})
	if diff := cmp.Diff(want, b.Raw); diff != "" {
		t.Errorf("the batch (-want +got):\n%s", diff)
	}
}

func TestRecompressLevels(t *testing.T) {
	records := fixture.SizedRecords(10, 10_000)
	want, err := readAll(fixture.NewBatch(records), 0)
	if err != nil {
		t.Fatal(err)
	}
	for codec, levels := range map[int16][]int{
		codecGzip: {-1, 1, 6, 9}, codecSnappy: {0}, codecLz4: {1, 2, 8, 9, 10, 17},
		codecZstd: {-131072, -1, 0, 1, 3, 10, 22},
	} {
		for _, level := range levels {
			b, bad := validate(fixture.NewBatch(records), compressAs(codec, level))
			if bad != nil {
				t.Fatalf("codec %d, level %d: %v", codec, level, bad)
			}
			checkRecompressed(t, b, codec, want)
		}
	}
}

// max.message.bytes limits the batch both as it is sent and as it is stored.
func TestRecompressTooLarge(t *testing.T) {
	plain := fixture.NewBatch([]kmsg.Record{{Value: make([]byte, 100_000)}})
	small, err := validate(plain, compressAs(codecGzip, gzip.BestCompression))
	if err != nil {
		t.Fatal(err)
	}
	for most, fits := range map[int]bool{len(plain): true, len(plain) - 1: false, len(small.Raw): false} {
		opts := compressAs(codecNone, 0)
		opts.MaxBytes = most
		_, err := validate(bytes.Clone(small.Raw), opts)
		if (err == nil) != fits {
			t.Errorf("%d bytes are allowed: %v, want it to fit: %v", most, err, fits)
		}
		if err != nil && (err.Code != kerr.MessageTooLarge.Code || err.Parsed) {
			t.Errorf("rejected with %+v", *err)
		}
	}
}
