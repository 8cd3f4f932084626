package recordbatch

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"runtime"
	"sync"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/google/go-cmp/cmp"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/snappy"
	"github.com/pierrec/lz4/v4"
	"github.com/twmb/franz-go/pkg/kerr"
)

// A bomb is a few bytes that decompress to gigabytes.
type bomb struct {
	name       string
	bits       int16
	compressed []byte
}

// bombPartSize is the decompressed size of one part of a bomb. All formats but plain snappy
// allow concatenated parts.
const bombPartSize = 1 << 20

var bombs = sync.OnceValue(func() []bomb {
	zeros := make([]byte, bombPartSize)
	const parts = 2 << 30 / bombPartSize
	repeated := func(part []byte) []byte { return bytes.Repeat(part, parts) }
	frame := xerialBlocks(nil, 1)
	block := snappy.Encode(nil, zeros)
	block = append(binary.BigEndian.AppendUint32(nil, uint32(len(block))), block...)
	return []bomb{
		{"gzip", codecGzip, repeated(gzipLevel(zeros, gzip.BestCompression))},
		// Snappy grows at most 21 times, so this bomb has the size of a large batch.
		{"xerial snappy", codecSnappy, append(frame, bytes.Repeat(block, 128)...)},
		{"lz4", codecLz4, repeated(lz4With(zeros, lz4.CompressionLevelOption(lz4.Level9)))},
		{"zstd", codecZstd, repeated(zstdWith(zeros))},
	}
})

// maxAllocated returns how many bytes it may take to decompress up to a limit. The decoders
// have windows and tables of their own.
func maxAllocated(limit int) int64 { return 5*int64(limit) + 24<<20 }

func TestValidateBomb(t *testing.T) {
	for _, b := range bombs() {
		t.Run(fmt.Sprintf("%s of %d kB", b.name, len(b.compressed)>>10), func(t *testing.T) {
			raw := fixture.NewRawBatch(1, b.compressed, fixture.WithAttributes(b.bits))
			runtime.GC()
			fixture.CheckAllocated(t, maxAllocated(MaxDecompressed), func() {
				_, err := validate(raw, noLimits)
				checkError(t, err, "cannot decompress the records: they are larger than the limit of 67108864 bytes")
			})
		})
	}
}

func checkError(t *testing.T, err *Error, problem string) {
	t.Helper()
	switch {
	case err == nil:
		t.Errorf("accepted, want: %s", problem)
	case !cmp.Equal(*err, rejected(kerr.InvalidRecord, problem)):
		t.Errorf("got %+v, want an invalid record: %s", *err, problem)
	}
}

func TestEachBomb(t *testing.T) {
	const limit = 1 << 20
	for _, b := range bombs() {
		t.Run(b.name, func(t *testing.T) {
			raw := fixture.NewRawBatch(1, b.compressed, fixture.WithAttributes(b.bits))
			fixture.CheckAllocated(t, maxAllocated(limit), func() {
				err := Each(raw, limit, func(Record) error { return nil })
				want := "cannot decompress the records: they are larger than the limit of 1048576 bytes"
				if err == nil || err.Error() != want {
					t.Errorf("the error is %v, want %s", err, want)
				}
			})
		})
	}
}

func TestEachLimit(t *testing.T) {
	records := fixture.SizedRecords(10, 1000)
	plain := fixture.EncodeRecords(records...)
	for _, c := range fixture.Codecs[1:] {
		raw := fixture.NewBatch(records, fixture.WithCodec(c))
		for limit, fits := range map[int]bool{len(plain): true, len(plain) - 1: false, 1: false, 0: false, len(plain) + 1: true} {
			err := Each(raw, limit, func(Record) error { return nil })
			if (err == nil) != fits {
				t.Errorf("%s of %d bytes with a limit of %d: %v, want it to fit: %v", c.Name, len(plain), limit, err, fits)
			}
		}
	}
}

// All connections together use a limited number of buffers.
func TestScanConcurrencyLimit(t *testing.T) {
	most := cap(decompressPools[0].shared)
	raw := fixture.NewBatch(fixture.SmallRecords(1), fixture.WithCodec(fixture.Gzip))
	inside, release := make(chan struct{}, 3*most), make(chan struct{})
	var readers sync.WaitGroup
	for range 3 * most {
		readers.Go(func() {
			err := Scan(raw, 1<<20, func(Record) error {
				inside <- struct{}{}
				<-release
				return nil
			})
			if err != nil {
				t.Error(err)
			}
		})
	}
	for range most {
		<-inside
	}
	for range 1000 { // let another one start, if there is no limit
		runtime.Gosched()
	}
	if n := len(inside); n > 0 {
		t.Errorf("%d batches were decompressed at a time, want %d at most", most+n, most)
	}
	close(release)
	readers.Wait()
}
