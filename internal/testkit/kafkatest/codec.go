package kafkatest

import (
	"bytes"
	"encoding/binary"
	"io"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// A Codec compresses the records of a batch.
type Codec struct {
	Name     string
	Bits     int16 // the compression type in the attributes of a batch
	Compress func([]byte) []byte
}

// Kafka's compression types. Snappy has two formats: Kafka's Java client writes
// XerialSnappy, the framing of snappy-java, and most other clients write a plain block.
var (
	Uncompressed = Codec{"uncompressed", 0, func(b []byte) []byte { return b }}
	Gzip         = Codec{"gzip", 1, compressGzip}
	Snappy       = Codec{"snappy", 2, func(b []byte) []byte { return snappy.Encode(nil, b) }}
	XerialSnappy = Codec{"xerial snappy", 2, compressXerial}
	LZ4          = Codec{"lz4", 3, compressLZ4}
	Zstd         = Codec{"zstd", 4, compressZstd}

	Codecs = []Codec{Uncompressed, Gzip, Snappy, XerialSnappy, LZ4, Zstd}
)

func compressGzip(b []byte) []byte {
	var out bytes.Buffer
	writeAll(gzip.NewWriter(&out), b)
	return out.Bytes()
}

func compressLZ4(b []byte) []byte {
	var out bytes.Buffer
	writeAll(lz4.NewWriter(&out), b)
	return out.Bytes()
}

func writeAll(w io.WriteCloser, b []byte) {
	if _, err := w.Write(b); err != nil {
		panic(err) // it writes to memory
	}
	if err := w.Close(); err != nil {
		panic(err)
	}
}

func compressZstd(b []byte) []byte {
	w, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1))
	if err != nil {
		panic(err) // the options are constants
	}
	defer w.Close()
	return w.EncodeAll(b, nil)
}

// compressXerial writes the framing of snappy-java, which Java's clients use: a header, then blocks, each
// preceded by its length. There are two blocks, so that a decoder has to find the second one.
func compressXerial(b []byte) []byte {
	out := []byte{0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0, 0, 0, 0, 1, 0, 0, 0, 1}
	for _, half := range [][]byte{b[:len(b)/2], b[len(b)/2:]} {
		block := snappy.Encode(nil, half)
		out = binary.BigEndian.AppendUint32(out, uint32(len(block)))
		out = append(out, block...)
	}
	return out
}
