package recordbatch

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"sync"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// storedBatch returns a batch with the base offset and leader epoch that a broker writes. It
// has the records of storedRecords.
func storedBatch(codec fixture.Codec, offset int64) []byte {
	records := []kmsg.Record{
		{Key: []byte("k-0"), Value: []byte("v-0")},
		{TimestampDelta64: 5, Value: []byte{}, Headers: []kmsg.Header{{Key: "id", Value: []byte("7")}, {Key: "null"}, {Key: "", Value: []byte{}}}},
		{TimestampDelta64: -3, Key: []byte{}},
		{TimestampDelta64: 1 << 40, Key: []byte{0, 0xff}, Value: bytes.Repeat([]byte("long "), 1000)},
	}
	return fixture.NewBatch(records, fixture.WithCodec(codec), fixture.WithTimestamp(1_000), func(b *kmsg.RecordBatch) {
		b.FirstOffset, b.PartitionLeaderEpoch = offset, 3
	})
}

func storedRecords(offset int64) []Record {
	records := []Record{
		{Offset: offset, Timestamp: 1_000, Key: []byte("k-0"), Value: []byte("v-0")},
		{Offset: offset + 1, Timestamp: 1_005, Value: []byte{}, Headers: []Header{{"id", []byte("7")}, {"null", nil}, {"", []byte{}}}},
		{Offset: offset + 2, Timestamp: 997, Key: []byte{}},
		{Offset: offset + 3, Timestamp: 1_000 + 1<<40, Key: []byte{0, 0xff}, Value: bytes.Repeat([]byte("long "), 1000)},
	}
	for i := range records {
		records[i].CreateTime = records[i].Timestamp
	}
	return records
}

// readAll returns copies of the records of a batch.
func readAll(raw []byte, limit int) ([]Record, error) {
	var all []Record
	err := Each(raw, limit, func(r Record) error {
		r.Key, r.Value = bytes.Clone(r.Key), bytes.Clone(r.Value)
		headers := r.Headers
		r.Headers = nil
		for _, h := range headers {
			r.Headers = append(r.Headers, Header{h.Key, bytes.Clone(h.Value)})
		}
		all = append(all, r)
		return nil
	})
	return all, err
}

func TestEach(t *testing.T) {
	for _, codec := range fixture.Codecs {
		for _, offset := range []int64{0, 1_000_000, 1 << 60} {
			t.Run(fmt.Sprintf("%s at offset %d", codec.Name, offset), func(t *testing.T) {
				got, err := readAll(storedBatch(codec, offset), 1<<20)
				if err != nil {
					t.Fatal(err)
				}
				if diff := cmp.Diff(storedRecords(offset), got); diff != "" {
					t.Errorf("the records (-want +got):\n%s", diff)
				}
			})
		}
	}
}

func TestEachFirstBatch(t *testing.T) {
	raw := append(storedBatch(fixture.Uncompressed, 10), storedBatch(fixture.Uncompressed, 14)...)
	for name, set := range map[string][]byte{"two batches": raw, "one and a half": raw[:len(raw)-9]} {
		got, err := readAll(set, 1<<20)
		if err != nil || len(got) != 4 || got[0].Offset != 10 {
			t.Errorf("%s: read %d records and error %v, want the 4 of the first", name, len(got), err)
		}
	}
}

func TestEachYieldError(t *testing.T) {
	enough := errors.New("enough")
	for _, codec := range fixture.Codecs {
		n := 0
		err := Each(storedBatch(codec, 0), 1<<20, func(Record) error {
			if n++; n == 2 {
				return enough
			}
			return nil
		})
		if err != enough || n != 2 {
			t.Errorf("%s: stopped after %d records with %v, want after 2 with the error of the caller", codec.Name, n, err)
		}
	}
}

func TestEachUncompressedLimit(t *testing.T) {
	if got, err := readAll(storedBatch(fixture.Uncompressed, 0), 0); err != nil || len(got) != 4 {
		t.Errorf("read %d records and error %v, want all 4", len(got), err)
	}
}

func TestEachNoBatch(t *testing.T) {
	for name, raw := range map[string][]byte{"null": nil, "empty": {}, "zeros": make([]byte, 61), "half": storedBatch(fixture.Uncompressed, 0)[:70]} {
		err := Each(raw, 1<<20, func(Record) error { t.Errorf("%s: a record was found", name); return nil })
		if _, ok := errors.AsType[*Error](err); !ok {
			t.Errorf("%s: the error is %v, want an *Error", name, err)
		}
	}
}

// A panic in yield must not block the shared buffer.
func TestScanPanic(t *testing.T) {
	raw := storedBatch(fixture.Zstd, 0)
	for range 2 * cap(decompressPools[0].shared) {
		func() {
			defer func() { _ = recover() }()
			Scan(raw, 1<<20, func(Record) error { panic("no") }) // it panics
		}()
	}
	if err := Scan(raw, 1<<20, func(Record) error { return nil }); err != nil { // blocks if no buffer is left
		t.Error(err)
	}
}

// Concurrent readers share decoders and buffers.
func TestEachConcurrently(t *testing.T) {
	var batches [][]byte
	var wants [][]Record
	for i, codec := range fixture.Codecs {
		batches = append(batches, storedBatch(codec, int64(i)))
		wants = append(wants, storedRecords(int64(i)))
	}
	var readers sync.WaitGroup
	for i := range 8 {
		readers.Go(func() {
			for n := range 50 {
				which := (i + n) % len(batches)
				got, err := readAll(batches[which], 1<<20)
				if err != nil || !reflect.DeepEqual(got, wants[which]) {
					t.Errorf("batch %d: error %v, got %v", which, err, got)
					return
				}
			}
		})
	}
	readers.Wait()
}

// yield may read another batch, at any depth and concurrently.
func TestEachNested(t *testing.T) {
	raw := storedBatch(fixture.Zstd, 0)
	var nested func(depth int) error
	nested = func(depth int) error {
		if depth == 0 {
			return nil
		}
		return Each(raw, 1<<20, func(r Record) error {
			if r.Offset > 0 {
				return nil
			}
			return nested(depth - 1)
		})
	}
	var readers sync.WaitGroup
	for range 4 {
		readers.Go(func() {
			if err := nested(3 * cap(decompressPools[0].shared)); err != nil {
				t.Error(err)
			}
		})
	}
	readers.Wait()
}
