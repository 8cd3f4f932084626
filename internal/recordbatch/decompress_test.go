package recordbatch

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/snappy"
	snappyxerial "github.com/klauspost/compress/snappy/xerial"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestDecompressFranzGo(t *testing.T) {
	for name, c := range map[string]kgo.CompressionCodec{
		"gzip": kgo.GzipCompression(), "gzip 9": kgo.GzipCompression().WithLevel(9),
		"snappy": kgo.SnappyCompression(),
		"lz4":    kgo.Lz4Compression(), "lz4 9": kgo.Lz4Compression().WithLevel(9),
		"zstd": kgo.ZstdCompression(), "zstd best": kgo.ZstdCompression().WithLevel(int(zstd.SpeedBestCompression)),
	} {
		t.Run(name, func(t *testing.T) {
			compressor, err := kgo.DefaultCompressor(c)
			if err != nil {
				t.Fatal(err)
			}
			for _, records := range [][]kmsg.Record{fixture.SmallRecords(1), fixture.SmallRecords(1000), fixture.SizedRecords(100, 1000), fixture.SizedRecords(1, 1_000_000)} {
				compressed, codec := compressor.Compress(new(bytes.Buffer), fixture.EncodeRecords(records...))
				raw := fixture.NewRawBatch(int32(len(records)), compressed, fixture.WithAttributes(int16(codec)))
				mustValidate(t, raw, noLimits)
			}
		})
	}
}

// encodings returns the variants in which clients write the compression types.
func encodings() []fixture.Codec {
	var all []fixture.Codec
	add := func(name string, bits int16, compress func([]byte) []byte) {
		all = append(all, fixture.Codec{Name: name, Bits: bits, Compress: compress})
	}
	for _, level := range []int{gzip.HuffmanOnly, gzip.NoCompression, gzip.BestSpeed, gzip.BestCompression} {
		add(fmt.Sprintf("gzip level %d", level), 1, func(b []byte) []byte { return gzipLevel(b, level) })
	}
	add("gzip in two members", 1, func(b []byte) []byte {
		return append(gzipLevel(b[:len(b)/2], 6), gzipLevel(b[len(b)/2:], 6)...)
	})
	add("snappy, better", 2, func(b []byte) []byte { return s2.EncodeSnappyBetter(nil, b) })
	add("snappy, best", 2, func(b []byte) []byte { return s2.EncodeSnappyBest(nil, b) })
	add("snappy, framed by klauspost's xerial", 2, func(b []byte) []byte { return snappyxerial.Encode(nil, b) })
	for _, block := range []int{1, 100, 32 << 10, 1 << 20} {
		add(fmt.Sprintf("snappy, framed in blocks of %d", block), 2, func(b []byte) []byte { return xerialBlocks(b, block) })
	}
	for _, size := range []lz4.BlockSize{lz4.Block64Kb, lz4.Block256Kb, lz4.Block1Mb, lz4.Block4Mb} {
		add(fmt.Sprintf("lz4 in blocks of %v", size), 3, func(b []byte) []byte { return lz4With(b, lz4.BlockSizeOption(size)) })
	}
	add("lz4 with all checksums", 3, func(b []byte) []byte {
		return lz4With(b, lz4.BlockChecksumOption(true), lz4.ChecksumOption(true))
	})
	add("lz4 with its size", 3, func(b []byte) []byte { return lz4With(b, lz4.SizeOption(uint64(len(b)))) })
	add("lz4 without checksum", 3, func(b []byte) []byte { return lz4With(b, lz4.ChecksumOption(false)) })
	add("lz4 level 9", 3, func(b []byte) []byte { return lz4With(b, lz4.CompressionLevelOption(lz4.Level9)) })
	for _, level := range []zstd.EncoderLevel{zstd.SpeedFastest, zstd.SpeedDefault, zstd.SpeedBetterCompression, zstd.SpeedBestCompression} {
		add(fmt.Sprintf("zstd %v", level), 4, func(b []byte) []byte { return zstdWith(b, zstd.WithEncoderLevel(level)) })
		add(fmt.Sprintf("zstd %v, streamed", level), 4, func(b []byte) []byte { return zstdStream(b, zstd.WithEncoderLevel(level)) })
	}
	add("zstd without checksum", 4, func(b []byte) []byte { return zstdWith(b, zstd.WithEncoderCRC(false)) })
	add("zstd in two frames", 4, func(b []byte) []byte { return append(zstdWith(b[:len(b)/2]), zstdWith(b[len(b)/2:])...) })
	return all
}

func TestDecompressEncodings(t *testing.T) {
	for _, c := range encodings() {
		t.Run(c.Name, func(t *testing.T) {
			for _, records := range [][]kmsg.Record{fixture.SmallRecords(1), fixture.SizedRecords(100, 1000), fixture.SizedRecords(3, 100_000)} {
				mustValidate(t, fixture.NewBatch(records, fixture.WithCodec(c)), noLimits)
			}
		})
	}
}

func checkCannotDecompress(t *testing.T, raw []byte) {
	t.Helper()
	_, err := validate(raw, noLimits)
	switch {
	case err == nil:
		t.Error("accepted")
	case err.Code != kerr.UnknownServerError.Code || !err.Parsed || !strings.HasPrefix(err.Problem, "cannot decompress the records: "):
		t.Errorf("got %+v, want an error from decompression", err)
	}
}

func TestDecompressDamaged(t *testing.T) {
	plain := fixture.EncodeRecords(fixture.SizedRecords(10, 1000)...)
	for _, c := range fixture.Codecs[1:] {
		compressed := c.Compress(plain)
		for name, broken := range map[string][]byte{
			"nothing":                nil,
			"one byte":               compressed[:1],
			"another beginning":      fixture.Patch(compressed, 0, ^compressed[0], ^compressed[1]),
			"the middle overwritten": fixture.Patch(compressed, len(compressed)/2, bytes.Repeat([]byte{0xff}, 64)...),
			"half":                   compressed[:len(compressed)/2],
			"the last byte missing":  compressed[:len(compressed)-1],
			"a byte after":           append(bytes.Clone(compressed), 0x55),
			"random bytes":           []byte(strings.Repeat("\x9c\x11\xe4\x07", 50)),
		} {
			t.Run(c.Name+", "+name, func(t *testing.T) {
				_, err := validate(fixture.NewRawBatch(10, broken, fixture.WithAttributes(c.Bits)), noLimits)
				if err == nil || !err.Parsed || err.Code != kerr.InvalidRecord.Code && err.Code != kerr.UnknownServerError.Code {
					t.Errorf("got %+v, want an error of the records", err)
				}
			})
		}
	}
}

func TestDecompressSnappyWrongLength(t *testing.T) {
	block := snappy.Encode(nil, fixture.EncodeRecords(fixture.SmallRecords(1)...))
	mark := xerialBlocks(nil, 1)
	uvarint := func(n uint64) []byte { return binary.AppendUvarint(nil, n) }
	for name, compressed := range map[string][]byte{
		"a block of 4 GB":                           append(uvarint(1<<32-1), block...),
		"a block of more than 4 GB":                 append(uvarint(1<<40), block...),
		"a block just below the limit":              append(uvarint(MaxDecompressed-1), block...),
		"a length that is impossible for the block": append(uvarint(10_000_000), block...),
		"a frame that ends in its header":           mark[:12],
		"a frame that ends in a length":             append(bytes.Clone(mark), 0, 0),
		"a block beyond the frame":                  append(bytes.Clone(mark), 0, 0, 0, 9, 1, 0),
		"a block of 4 GB in a frame":                append(bytes.Clone(mark), 0xff, 0xff, 0xff, 0xff, 1, 0),
		"a block of no bytes in a frame":            append(bytes.Clone(mark), 0, 0, 0, 0),
		"a block in a frame with a length of 4 GB":  append(append(bytes.Clone(mark), 0, 0, 0, 6), append(uvarint(1<<32-1), 0)...),
	} {
		t.Run(name, func(t *testing.T) {
			raw := fixture.NewRawBatch(1, compressed, fixture.WithAttributes(codecSnappy))
			fixture.CheckAllocated(t, 2<<20, func() { checkCannotDecompress(t, raw) })
		})
	}
}

// S2 is snappy with extensions. Consumers could not read a batch that uses them.
func TestDecompressS2(t *testing.T) {
	value := strings.Repeat("abcdefgh", 100)
	value = value[:400] + "X" + value[400:] + "Y" + value
	plain := fixture.EncodeRecords(fixture.Values(value)...)
	//lint:ignore SA1019 a client can still write S2
	compressed := s2.EncodeBest(nil, plain)
	if got, err := s2.Decode(nil, compressed); err != nil || !bytes.Equal(got, plain) {
		t.Fatalf("s2 cannot decode its own output: %v", err)
	}
	if _, err := snappy.DecodeStrict(nil, compressed); err == nil {
		t.Fatal("the block uses no S2 extension")
	}
	checkCannotDecompress(t, fixture.NewRawBatch(1, compressed, fixture.WithAttributes(codecSnappy)))
}

// Large windows take no memory.
func TestDecompressZstdWindow(t *testing.T) {
	plain := fixture.EncodeRecords(fixture.SizedRecords(100, 1000)...)
	for window, valid := range map[int]bool{1 << 20: true, 8 << 20: true, maxZstdWindow: true, 2 * maxZstdWindow: false} {
		compressed := zstdStream(plain, zstd.WithWindowSize(window))
		raw := fixture.NewRawBatch(100, compressed, fixture.WithAttributes(codecZstd))
		fixture.CheckAllocated(t, 8<<20, func() {
			if valid {
				mustValidate(t, raw, noLimits)
			} else {
				checkCannotDecompress(t, raw)
			}
		})
	}
}

// The content size in a zstd header has no influence on the memory.
func TestDecompressZstdContentSize(t *testing.T) {
	frame := func(size uint64) []byte { // a single segment, so the window has the content size
		f := []byte{0x28, 0xb5, 0x2f, 0xfd, 0xe0}
		return append(binary.LittleEndian.AppendUint64(f, size), 1, 0, 0)
	}
	for _, size := range []uint64{16 << 20, MaxDecompressed, MaxDecompressed + 1, 1 << 40, 1<<64 - 1} {
		raw := fixture.NewRawBatch(1, frame(size), fixture.WithAttributes(codecZstd))
		fixture.CheckAllocated(t, maxAllocated(MaxDecompressed), func() {
			if _, err := validate(raw, noLimits); err == nil || !strings.HasPrefix(err.Problem, "cannot decompress the records: ") {
				t.Errorf("got %+v, want an error from decompression", err)
			}
		})
	}
}

// A batch that does not fit into a buffer is decompressed again into a larger one.
func TestDecompressSizes(t *testing.T) {
	codecs := append([]fixture.Codec{
		{Name: "zstd of unknown size", Bits: codecZstd, Compress: func(b []byte) []byte { return zstdStream(b) }},
	}, fixture.Codecs[1:]...)
	for _, pool := range decompressPools {
		for _, over := range []int{-30, 0, 30, 200_000} {
			value := make([]byte, pool.size+over-12) // a record takes 12 more, or 11
			records := fixture.EncodeRecords(kmsg.Record{Value: value})
			for _, c := range codecs {
				_, err := validate(fixture.NewRawBatch(1, c.Compress(records), fixture.WithAttributes(c.Bits)), noLimits)
				if fits := len(records) <= MaxDecompressed; (err == nil) != fits {
					t.Errorf("%s of %d bytes: %v, want it to fit: %v", c.Name, len(records), err, fits)
				}
			}
		}
	}
}

// Concurrent large batches wait for a single buffer.
func TestDecompressLargeConcurrently(t *testing.T) {
	raw := fixture.NewBatch(fixture.SizedRecords(1, 9<<20), fixture.WithCodec(fixture.Zstd))
	if _, err := validate(bytes.Clone(raw), noLimits); err != nil { // allocates the buffers
		t.Fatal(err)
	}
	const many = 20
	fixture.CheckAllocated(t, int64(8<<20*runtime.GOMAXPROCS(0)+16<<20), func() {
		var producers sync.WaitGroup
		for range many {
			producers.Go(func() {
				if _, err := validate(raw, noLimits); err != nil {
					t.Error(err)
				}
			})
		}
		producers.Wait()
	})
}
