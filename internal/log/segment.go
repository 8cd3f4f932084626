package log

import (
	"bytes"
	"math"
	"sort"
	"unsafe"
)

// A segment is a buffer with complete batches, one after another. It never grows, and bytes
// once written never change, so readers may keep slices of it. Recycled segments are the
// exception: readers get copies.
type segment struct {
	buf          []byte
	index        []indexEntry // ordered by offset and position
	spacing      int          // minimum distance of two index entries in bytes
	end          int64        // offset after the last batch
	records      int64        // in all batches, without transaction markers
	maxTimestamp int64        // of all batches
	recyclable   bool         // buf may be reused after a trim
	owned        bool         // buf is the memory of a single batch, see Log.AppendOwned
}

// An indexEntry is the position of a batch. The first batch of a segment has one.
type indexEntry struct {
	offset       int64 // base offset of the batch
	position     int
	maxTimestamp int64 // of the batches up to the next entry
}

// newSegment allocates the buffer and the index at their full size.
func newSegment(size, spacing int) segment {
	return segment{
		buf:          make([]byte, 0, size),
		index:        make([]indexEntry, 0, 1+(size-1)/spacing),
		spacing:      spacing,
		maxTimestamp: math.MinInt64,
	}
}

// newOwnedSegment returns a segment that uses the memory of batch. The batch still has to be
// appended.
func newOwnedSegment(batch []byte) segment {
	return segment{buf: batch[:0:len(batch)], index: make([]indexEntry, 0, 1), spacing: len(batch), maxTimestamp: math.MinInt64, owned: true}
}

// free returns how many more bytes fit.
func (s *segment) free() int { return cap(s.buf) - len(s.buf) }

// memoryUsage returns the allocated bytes, index included.
func (s *segment) memoryUsage() int64 {
	return int64(cap(s.buf)) + int64(cap(s.index))*int64(unsafe.Sizeof(indexEntry{}))
}

// append copies a batch, which must fit, unless the segment uses the memory of the batch.
func (s *segment) append(batch []byte, baseOffset int64, leaderEpoch int32) {
	pos := len(s.buf)
	if s.owned {
		s.buf = s.buf[:len(batch)]
	} else {
		s.buf = append(s.buf, batch...)
	}
	h := batchHeader(s.buf[pos:])
	h.setPosition(baseOffset, leaderEpoch)
	s.end = h.lastOffset() + 1
	s.records += h.records()
	if n := len(s.index); n == 0 || pos-s.index[n-1].position >= s.spacing {
		s.index = append(s.index, indexEntry{offset: baseOffset, position: pos, maxTimestamp: math.MinInt64})
	}
	last := &s.index[len(s.index)-1]
	last.maxTimestamp = max(last.maxTimestamp, h.maxTimestamp())
	s.maxTimestamp = max(s.maxTimestamp, last.maxTimestamp)
}

// find returns the position of the first batch that ends after offset. The segment must have one.
func (s *segment) find(offset int64) int {
	next := sort.Search(len(s.index), func(i int) bool { return s.index[i].offset > offset })
	pos := s.index[max(next-1, 0)].position
	for h := batchHeader(s.buf[pos:]); h.lastOffset() < offset; h = batchHeader(s.buf[pos:]) {
		pos += h.size()
	}
	return pos
}

// firstBatchSince returns the first batch at or after position from whose max timestamp is at
// least timestamp, or nil. It uses the index, because a scan of a large segment with small
// batches takes milliseconds, during which the partition is locked.
func (s *segment) firstBatchSince(timestamp int64, from int) []byte {
	if s.maxTimestamp < timestamp {
		return nil
	}
	for i, e := range s.index {
		if e.maxTimestamp < timestamp {
			continue
		}
		end := len(s.buf)
		if i+1 < len(s.index) {
			end = s.index[i+1].position
		}
		for pos := max(e.position, from); pos < end; pos += batchHeader(s.buf[pos:]).size() {
			if batchHeader(s.buf[pos:]).maxTimestamp() >= timestamp {
				return s.batch(pos)
			}
		}
	}
	return nil
}

// batch returns the batch at position pos.
func (s *segment) batch(pos int) []byte { return s.bytes(pos, batchHeader(s.buf[pos:]).size()) }

// retainedBytes returns how much memory a reader keeps alive that holds n bytes.
func (s *segment) retainedBytes(n int) int {
	if s.recyclable {
		return n // a copy
	}
	return cap(s.buf)
}

// bytes returns n bytes from pos on. The slice has no spare capacity, so that an append by the
// caller cannot write into the segment.
func (s *segment) bytes(pos, n int) []byte {
	if s.recyclable {
		return bytes.Clone(s.buf[pos : pos+n])
	}
	return s.buf[pos : pos+n : pos+n]
}
