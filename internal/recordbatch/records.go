package recordbatch

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Record is one record of a batch. Its byte slices are valid until the next record.
type Record struct {
	Offset     int64  // base offset of the batch plus the record's offset delta
	Timestamp  int64  // milliseconds since 1970, as consumers see it
	CreateTime int64  // the producer's timestamp; differs from Timestamp only under LogAppendTime
	Key        []byte // nil for a null key
	Value      []byte // nil for a null value
	Headers    []Header
}

// A Header is one header of a record.
type Header struct {
	Key   string
	Value []byte // nil for a null value
}

// Each calls yield for each record of the first batch in raw, and stops at the first error
// that yield returns. It decompresses at most limit bytes; a larger or invalid batch is an
// error.
//
// yield may block or read another batch, because each call has its own buffer. That makes
// memory grow with the number of concurrent calls: use Scan where clients control it.
func Each(raw []byte, limit int, yield func(Record) error) error {
	return eachRecord(raw, limit, false, yield)
}

// Scan is like Each, but all calls share a few buffers. yield must neither block nor read
// another batch, because other calls may wait for the buffer.
func Scan(raw []byte, limit int, yield func(Record) error) error {
	return eachRecord(raw, limit, true, yield)
}

// Decode returns the records of a batch as they are encoded, with their deltas. It decompresses at most MaxDecompressed bytes.
func Decode(header kmsg.RecordBatch) (all []kmsg.Record, err error) {
	b := &Batch{RecordBatch: header}
	err = b.withRecords(MaxDecompressed, false, func(records []byte) error {
		it := recordIterator{batch: b, rest: bytes.Clone(records)} // the records keep slices of it
		for before := it.rest; it.next(); before = it.rest {
			var r kmsg.Record
			if err := r.ReadFrom(before[:len(before)-len(it.rest)]); err != nil {
				return err
			}
			all = append(all, r)
		}
		return it.err
	})
	return all, err
}

func eachRecord(raw []byte, limit int, shared bool, yield func(Record) error) error {
	header, invalid := ParseHeader(raw)
	if invalid != nil {
		return invalid
	}
	b := &Batch{RecordBatch: header, Raw: raw}
	return b.withRecords(limit, shared, func(records []byte) error {
		it := recordIterator{batch: b, rest: records, headers: true}
		for it.next() {
			if err := yield(it.record); err != nil {
				return err
			}
		}
		return it.err
	})
}

// withRecords calls do with the uncompressed records. For limit and shared see
// withDecompressed.
func (b *Batch) withRecords(limit int, shared bool, do func([]byte) error) error {
	codec := b.Attributes & codecBits
	if codec == codecNone {
		return do(b.Records)
	}
	return withDecompressed(codec, b.Records, limit, shared, do)
}

// A recordIterator reads uncompressed records, which have to fill the batch exactly. It
// allocates only for headers.
type recordIterator struct {
	batch   *Batch
	rest    []byte // the records after the current one
	headers bool   // fill in record.Headers; headers are validated in any case

	count  int32  // records read so far
	record Record // the current record
	err    error  // set if next returned false before the end of the batch
}

func (it *recordIterator) next() bool {
	if it.count == it.batch.NumRecords {
		if len(it.rest) > 0 {
			it.err = fmt.Errorf("%d bytes follow the last of %d records", len(it.rest), it.count)
		}
		return false
	}
	length, n := kbin.Varint(it.rest)
	if n <= 0 || length < 0 || int(length) > len(it.rest)-n {
		return it.fail("its length %d goes beyond the batch", length)
	}
	end, before := n+int(length), it.record.Offset
	if err := it.read(it.rest[n:end]); err != nil {
		return it.fail("%w", err)
	}
	if !it.offsetFollows(before) {
		return it.fail("its offset delta is %d", it.record.Offset-it.batch.FirstOffset)
	}
	it.rest = it.rest[end:]
	it.count++
	return true
}

// offsetFollows reports whether the offset of the current record is valid after that of the record before. Only a batch with
// fewer records than offsets has gaps. Validate rejects it, so it is the result of compaction.
func (it *recordIterator) offsetFollows(before int64) bool {
	delta := it.record.Offset - it.batch.FirstOffset
	if it.batch.NumRecords > it.batch.LastOffsetDelta {
		return delta == int64(it.count)
	}
	return delta >= 0 && delta <= int64(it.batch.LastOffsetDelta) && (it.count == 0 || it.record.Offset > before)
}

func (it *recordIterator) fail(format string, args ...any) bool {
	it.err = fmt.Errorf("record %d of %d: "+format, append([]any{it.count, it.batch.NumRecords}, args...)...)
	return false
}

var (
	errFieldTooLong  = errors.New("a field goes beyond the record")
	errNullHeaderKey = errors.New("a header has no key")
)

// read parses the fields of one record, which have to fill body exactly.
func (it *recordIterator) read(body []byte) error {
	r := kbin.Reader{Src: body}
	r.Int8() // attributes, unused in Kafka
	it.record.CreateTime = it.batch.FirstTimestamp + r.Varlong()
	it.record.Timestamp = it.record.CreateTime
	if it.batch.Attributes&appendTimeBit != 0 {
		it.record.Timestamp = it.batch.MaxTimestamp
	}
	it.record.Offset = it.batch.FirstOffset + int64(r.Varint())
	it.record.Key = r.VarintBytes()
	it.record.Value = r.VarintBytes()
	nullKey := it.readHeaders(&r)
	switch {
	case !r.Ok():
		return errFieldTooLong
	case nullKey:
		return errNullHeaderKey
	case len(r.Src) > 0:
		return fmt.Errorf("%d bytes follow its last field", len(r.Src))
	}
	return nil
}

// readHeaders parses the headers of a record and reports whether one has a null key, which
// is invalid. Only values may be null.
func (it *recordIterator) readHeaders(r *kbin.Reader) (nullKey bool) {
	it.record.Headers = it.record.Headers[:0]
	n := r.Varint()
	if n < 0 || int(n) > len(r.Src) {
		r.Span(-1) // makes r.Ok false: each header takes at least one byte
		return false
	}
	for i := int32(0); i < n && r.Ok(); i++ {
		key := r.VarintBytes()
		nullKey = nullKey || key == nil
		value := r.VarintBytes()
		if it.headers {
			it.record.Headers = append(it.record.Headers, Header{Key: string(key), Value: value})
		}
	}
	return nullKey
}
