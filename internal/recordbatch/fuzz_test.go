package recordbatch

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/twmb/franz-go/pkg/kbin"
)

// repaired corrects the fields of a batch that are checked first, so that the fuzzer gets
// past those checks.
func repaired(raw []byte) []byte {
	raw = bytes.Clone(raw)
	if len(raw) < HeaderSize {
		return raw
	}
	clear(raw[:8])
	binary.BigEndian.PutUint32(raw[8:], uint32(len(raw)-PrefixSize))
	raw[16] = 2
	return fixture.SetChecksum(raw)
}

func addBatches(f *testing.F) {
	f.Add([]byte(nil))
	f.Add(make([]byte, 61))
	f.Add(fixture.NewBatch(fixture.SmallRecords(3), fixture.WithProducer(7, 0, 0)))
	for _, r := range invalidRecords() {
		f.Add(fixture.NewRawBatch(r.count, r.records))
	}
	for _, c := range fixture.Codecs {
		raw := fixture.NewBatch(fixture.SmallRecords(5), fixture.WithCodec(c))
		f.Add(raw)
		f.Add(fixture.NewRawBatch(5, raw[HeaderSize:HeaderSize+10], fixture.WithAttributes(c.Bits)))
	}
	f.Add(fixture.NewRawBatch(5, zstdStream(fixture.EncodeRecords(fixture.SmallRecords(5)...)), fixture.WithAttributes(codecZstd)))
	for _, raw := range clientBatches(f) {
		f.Add(raw)
	}
}

// clientBatches returns the record batches in recorded requests of real clients.
func clientBatches(f *testing.F) (all [][]byte) {
	files, err := filepath.Glob("../wire/testdata/frames/*/Produce*.hex")
	if err != nil || len(files) == 0 {
		f.Fatalf("no recorded requests: %v", err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			f.Fatal(err)
		}
		frame, err := hex.DecodeString(strings.Join(strings.Fields(string(text)), ""))
		if err != nil {
			f.Fatalf("%s: %v", file, err)
		}
		found := len(all)
		for i := range frame {
			if _, err := validate(bytes.Clone(frame[i:]), noLimits); err == nil {
				all = append(all, frame[i:])
			}
		}
		if len(all) == found {
			f.Errorf("%s has no record batch", file)
		}
	}
	return all
}

// FuzzValidate validates arbitrary bytes. A batch without an error has to be consistent, and
// the memory has to stay within the limit.
func FuzzValidate(f *testing.F) {
	addBatches(f)
	f.Fuzz(func(t *testing.T, raw []byte) {
		for _, set := range [][]byte{bytes.Clone(raw), repaired(raw)} {
			before := bytes.Clone(set)
			var b Batch
			var err *Error
			cost := fixture.Allocated(func() { b, err = validate(set, noLimits) })
			if most := maxAllocated(MaxDecompressed); cost > most {
				t.Errorf("a batch of %d bytes took %d, want %d at most", len(set), cost, most)
			}
			switch {
			case err == nil:
				checkValid(t, b, before)
			case err.Code == 0 || err.Problem == "":
				t.Errorf("rejected without code or problem: %+v", err)
			case !bytes.Equal(set, before):
				t.Error("a rejected batch was changed")
			}
		}
	})
}

// checkValid compares the header of an accepted batch with its records.
func checkValid(t *testing.T, b Batch, sent []byte) {
	raw := b.Raw
	if len(raw) != int(b.Length)+PrefixSize || b.Magic != 2 || b.FirstOffset != 0 || b.LastOffsetDelta != b.NumRecords-1 {
		t.Errorf("accepted a batch of %d bytes with the header %+v", len(raw), b.RecordBatch)
	}
	checkUnchanged(t, b, sent)
	n, first, greatest := int32(0), int32(0), int64(noTimestamp)
	err := Each(raw, MaxDecompressed, func(r Record) error {
		if r.Offset != int64(n) {
			t.Errorf("record %d has offset %d", n, r.Offset)
		}
		if r.Timestamp > greatest {
			first, greatest = n, r.Timestamp
		}
		n++
		return nil
	})
	if err != nil || n != b.NumRecords || first != b.MaxTimestampDelta || greatest != b.MaxTimestamp {
		t.Errorf("accepted with %d records, the greatest timestamp %d at %d; read %d (%v), %d at %d",
			b.NumRecords, b.MaxTimestamp, b.MaxTimestampDelta, n, err, greatest, first)
	}
}

// FuzzEach reads arbitrary stored batches with a small limit.
func FuzzEach(f *testing.F) {
	addBatches(f)
	const limit = 64 << 10
	f.Fuzz(func(t *testing.T, raw []byte) {
		for _, set := range [][]byte{raw, repaired(raw)} {
			before := bytes.Clone(set)
			total := 0
			cost := fixture.Allocated(func() {
				Each(set, limit, func(r Record) error { // any will do
					total += len(r.Key) + len(r.Value)
					for _, h := range r.Headers {
						total += len(h.Key) + len(h.Value)
					}
					return nil
				})
			})
			if !bytes.Equal(set, before) {
				t.Error("the batch was changed")
			}
			if most := max(limit, len(set)); total > most {
				t.Errorf("a batch of %d bytes has %d bytes of keys, values and headers, want %d at most", len(set), total, most)
			}
			// A header of two encoded bytes takes 40 bytes of memory and a copy of its key.
			if most := maxAllocated(max(limit, len(set))) + 100*int64(max(limit, len(set))); cost > most {
				t.Errorf("a batch of %d bytes took %d, want %d at most", len(set), cost, most)
			}
		}
	})
}

// FuzzDecompress decompresses arbitrary bytes with a small limit for the output and checks the
// memory.
func FuzzDecompress(f *testing.F) {
	const limit = 64 << 10
	plain := fixture.EncodeRecords(fixture.SmallRecords(20)...)
	for _, c := range fixture.Codecs {
		f.Add(c.Bits, c.Compress(plain))
		f.Add(c.Bits, c.Compress(plain)[:10])
		f.Add(c.Bits, c.Compress(make([]byte, limit)))
		f.Add(c.Bits, c.Compress(make([]byte, limit+1)))
	}
	for _, b := range bombs() {
		f.Add(b.bits, b.compressed[:min(len(b.compressed), 2000)])
	}
	f.Add(int16(codecSnappy), append(kbin.AppendUvarint(nil, 1<<31), 0))
	f.Add(int16(codecZstd), zstdStream(plain))
	f.Fuzz(func(t *testing.T, codec int16, compressed []byte) {
		cost := fixture.Allocated(func() {
			withDecompressed(codec&codecBits, compressed, limit, true, func(out []byte) error { // any will do
				if len(out) > limit {
					t.Errorf("%d bytes were decompressed from %d, want at most %d", len(out), len(compressed), limit)
				}
				return nil
			})
		})
		if most := maxAllocated(max(limit, len(compressed))); cost > most {
			t.Errorf("decompressing %d bytes took %d, want %d at most", len(compressed), cost, most)
		}
	})
}
