package recordbatch

import (
	"hash/crc32"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
)

// BenchmarkValidateRelativeToChecksum compares the time of Validate with that of the checksum
// alone, which every broker has to compute. Both run alternately, so that other load on the
// machine affects both.
func BenchmarkValidateRelativeToChecksum(b *testing.B) {
	raw := fixture.NewBatch(fixture.SizedRecords(100, 1000), fixture.WithProducer(1, 0, 0))
	var validating, summing time.Duration
	sum := uint32(0)
	var batch Batch
	for b.Loop() {
		began := time.Now()
		if err := batch.Validate(raw, nil, noLimits); err != nil {
			b.Fatal(err)
		}
		middle := time.Now()
		sum += crc32.Checksum(raw[AttributesOffset:], castagnoli)
		validating, summing = validating+middle.Sub(began), summing+time.Since(middle)
	}
	_ = sum
	megabytes := float64(b.N) * float64(len(raw)) / 1e6
	b.ReportMetric(float64(validating.Nanoseconds())/megabytes, "ns/MB")
	b.ReportMetric(float64(summing.Nanoseconds())/megabytes, "checksum-ns/MB")
	b.ReportMetric(float64(validating)/float64(summing), "x-checksum")
}

func BenchmarkValidate(b *testing.B) {
	for _, bb := range []struct {
		name string
		raw  []byte
	}{
		{"100 x 1 kB", fixture.NewBatch(fixture.SizedRecords(100, 1000), fixture.WithProducer(1, 0, 0))},
		{"1 x 100 B", fixture.NewBatch(fixture.SizedRecords(1, 100), fixture.WithProducer(1, 0, 0))},
		{"10000 x 10 B", fixture.NewBatch(fixture.SizedRecords(10_000, 10), fixture.WithProducer(1, 0, 0))},
		{"100 x 1 kB, gzip", fixture.NewBatch(fixture.SizedRecords(100, 1000), fixture.WithCodec(fixture.Gzip))},
		{"100 x 1 kB, snappy", fixture.NewBatch(fixture.SizedRecords(100, 1000), fixture.WithCodec(fixture.Snappy))},
		{"100 x 1 kB, lz4", fixture.NewBatch(fixture.SizedRecords(100, 1000), fixture.WithCodec(fixture.LZ4))},
		{"100 x 1 kB, zstd", fixture.NewBatch(fixture.SizedRecords(100, 1000), fixture.WithCodec(fixture.Zstd))},
	} {
		b.Run(bb.name, func(b *testing.B) {
			b.SetBytes(int64(len(bb.raw)))
			b.ReportAllocs()
			var batch Batch
			for b.Loop() {
				if err := batch.Validate(bb.raw, nil, noLimits); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// BenchmarkChecksum measures the part of BenchmarkValidate that computes the checksum.
func BenchmarkChecksum(b *testing.B) {
	raw := fixture.NewBatch(fixture.SizedRecords(100, 1000), fixture.WithProducer(1, 0, 0))
	b.SetBytes(int64(len(raw)))
	sum := uint32(0)
	for b.Loop() {
		sum += crc32.Checksum(raw[AttributesOffset:], castagnoli)
	}
	_ = sum
}

func BenchmarkEach(b *testing.B) {
	raw := fixture.NewBatch(fixture.SizedRecords(100, 1000), fixture.WithProducer(1, 0, 0))
	b.SetBytes(int64(len(raw)))
	b.ReportAllocs()
	for b.Loop() {
		if err := Each(raw, MaxDecompressed, func(Record) error { return nil }); err != nil {
			b.Fatal(err)
		}
	}
}
