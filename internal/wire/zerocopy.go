package wire

import (
	"bytes"
	"encoding/binary"
	"iter"
	"net"
	"unsafe"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Fetch response is written from the log's own memory, without a copy of the records:
//
//   - AttachRecords names the memory in which the records of a partition are.
//   - takeAttached removes them from the response, so that it is encoded without records.
//   - insertRecords finds the empty records fields in the encoded response.
//   - buffers returns the encoded response with the records in place of these fields.

const (
	minZeroCopy     = 16 << 10 // fewer bytes of records are copied, because that is cheaper
	maxKeptZeroCopy = 1000     // most entries of a slice that is kept for the next response
)

// zeroCopyRecords are the records of one partition in a response that is not written yet.
type zeroCopyRecords struct {
	first      []byte
	rest       [][]byte
	size       int     // bytes of first and rest
	length     [5]byte // size as encoded before the records
	lengthSize int
	partition  int // its index, counted through all topics of the response
	start, end int // the empty records field in responseWriter.buf that is replaced
}

// AttachRecords announces records of the coming Fetch response: first, which the response
// holds as RecordBatches, and rest, which follows in other memory. They are not copied, and
// must not change until the response is written. AttachRecords returns false if the caller has
// to copy them into one slice, because they are few or there is no network connection.
func (c *Conn) AttachRecords(first []byte, rest [][]byte) bool {
	if c.conn == nil || len(first) == 0 || len(rest) == 0 && len(first) < minZeroCopy {
		return false
	}
	if c.out.attached == nil {
		c.out.attached = map[*byte][][]byte{}
	}
	c.out.attached[unsafe.SliceData(first)] = rest
	return true
}

// AppendAttached completes the records in a copy of the coming Fetch response. It appends those that the original has in other memory.
func (c *Conn) AppendAttached(copied, original *kmsg.FetchResponse) {
	for i := range original.Topics {
		for j := range original.Topics[i].Partitions {
			records := &copied.Topics[i].Partitions[j].RecordBatches
			for _, more := range c.out.attached[unsafe.SliceData(original.Topics[i].Partitions[j].RecordBatches)] {
				*records = append(*records, more...)
			}
		}
	}
}

// CopyRecords gives each partition of a response a copy of all its records, including the attached ones. The response then stays
// valid while a handler passes on another request.
func (c *Conn) CopyRecords(resp *kmsg.FetchResponse) {
	for _, p := range FetchResults(resp) {
		if first := p.RecordBatches; len(first) > 0 {
			key := unsafe.SliceData(first)
			p.RecordBatches = bytes.Join(append([][]byte{first}, c.out.attached[key]...), nil)
			delete(c.out.attached, key)
		}
	}
}

// releaseAttached forgets the records of a response that has been encoded or dropped.
func (w *responseWriter) releaseAttached() {
	if len(w.attached) > maxKeptZeroCopy {
		w.attached = nil
	}
	clear(w.attached)
}

// takeAttached removes the attached records from a Fetch response and returns them.
func (w *responseWriter) takeAttached(resp kmsg.Response) []zeroCopyRecords {
	fetch, ok := resp.(*kmsg.FetchResponse)
	if !ok || len(w.attached) == 0 {
		return nil
	}
	taken := w.zeroCopy[len(w.zeroCopy):] // the unused capacity, to save an allocation
	partition := -1
	for i := range fetch.Topics {
		for j := range fetch.Topics[i].Partitions {
			partition++
			p := &fetch.Topics[i].Partitions[j]
			rest, attached := w.attached[unsafe.SliceData(p.RecordBatches)]
			if !attached || len(p.RecordBatches) == 0 {
				continue
			}
			size := len(p.RecordBatches)
			for _, b := range rest {
				size += len(b)
			}
			taken = append(taken, zeroCopyRecords{partition: partition, first: p.RecordBatches, rest: rest, size: size})
			p.RecordBatches = []byte{}
		}
	}
	return taken
}

// insertRecords puts records into an encoded Fetch response whose body begins at an offset
// of buf. It returns by how many bytes the response grows.
func (w *responseWriter) insertRecords(records []zeroCopyRecords, buf []byte, body int, version int16) (grows int) {
	if len(records) == 0 {
		return 0
	}
	partition, next := -1, 0
	for start, end := range recordsFields(buf[body:], version) {
		if partition++; partition != records[next].partition {
			continue
		}
		r := &records[next]
		r.start, r.end = body+start, body+end
		r.lengthSize = len(appendRecordsLength(r.length[:0], r.size, version))
		grows += r.lengthSize + r.size - (end - start)
		w.zeroCopyBytes += r.lengthSize + r.size
		if next++; next == len(records) {
			break
		}
	}
	w.zeroCopy = append(w.zeroCopy, records...)
	return grows
}

// appendRecordsLength appends the length before the records in a Fetch response.
func appendRecordsLength(to []byte, n int, version int16) []byte {
	if version >= flexibleFetch {
		return kbin.AppendUvarint(to, uint32(n)+1)
	}
	return binary.BigEndian.AppendUint32(to, uint32(n))
}

const flexibleFetch = 12 // first flexible version of Fetch

// recordsFields returns where the records field of each partition begins and ends in an
// encoded Fetch response, the length included. The fields are those of Kafka's
// FetchResponse.json from version 4 on.
func recordsFields(body []byte, version int16) iter.Seq2[int, int] {
	return func(yield func(start, end int) bool) {
		r := fieldReader{Reader: kbin.Reader{Src: body}, flexible: version >= flexibleFetch}
		r.Int32() // throttle time
		if version >= 7 {
			r.Int16() // error code
			r.Int32() // session id
		}
		for range r.array() {
			if version >= 13 {
				r.Uuid() // topic id
			} else {
				r.string() // topic name
			}
			for range r.array() {
				r.Span(4 + 2 + 8 + 8) // partition, error code, high watermark, last stable offset
				if version >= 5 {
					r.Int64() // log start offset
				}
				for range r.array() { // aborted transactions
					r.Span(8 + 8) // producer id, first offset
					r.tags()
				}
				if version >= 11 {
					r.Int32() // preferred read replica
				}
				start := len(body) - len(r.Src)
				r.records()
				if !yield(start, len(body)-len(r.Src)) {
					return
				}
				r.tags()
			}
			r.tags()
		}
	}
}

// buffers returns all pending bytes, with the zero-copy records in their place.
func (w *responseWriter) buffers() net.Buffers {
	all, from := w.chunks[:0], 0
	for i := range w.zeroCopy {
		r := &w.zeroCopy[i]
		all = append(all, w.buf[from:r.start], r.length[:r.lengthSize], r.first)
		all = append(all, r.rest...)
		from = r.end
	}
	if from < len(w.buf) {
		all = append(all, w.buf[from:])
	}
	w.chunks = all
	return all
}
