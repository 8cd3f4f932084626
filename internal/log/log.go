// Package log stores the record batches of one partition in memory.
//
// Every offset from Start up to, but not including, End is in exactly one batch, unless Replace has
// left gaps. Only Truncate lowers Start and End. Bytes that a reader has received never change.
//
// The caller validates the batches and holds a lock during each call. The package reads only
// batch headers, and knows neither producers nor time nor Kafka's error codes.
package log

import (
	"errors"
	"slices"
	"sort"
	"unsafe"
)

// ErrOutOfRange is returned for an offset outside the log.
var ErrOutOfRange = errors.New("log: offset out of range")

// A Log is the log of one partition. The zero value is an empty log that begins at offset 0.
type Log struct {
	start int64 // log start offset
	end   int64 // log end offset, which the next record gets

	segments      []segment // ordered by offset, none of them empty
	startPosition int       // position of the batch that contains start in the first segment
	stored        int64     // bytes of all batches in segments
	memory        int64     // memory usage of segments

	maxTimestamp       int64 // undefined while end is 0
	maxTimestampOffset int64 // UnknownOffset after Truncate and Replace

	recycling bool // see SetRecycling
	pool      []segment

	sizes segmentSizes // zero for defaultSizes; tests use small segments
}

// BatchInfo describes a validated batch. Records and MaxTimestamp must match its header.
type BatchInfo struct {
	Records           int32 // at least 1
	MaxTimestamp      int64 // milliseconds since 1970, or -1 if no record has a timestamp
	MaxTimestampDelta int32 // offset delta of the first record with MaxTimestamp
}

// Append copies a batch to the end of the log and returns its base offset. It writes the base
// offset and the leader epoch into the header of the copy; the checksum does not cover them.
//
// Append panics if the size or the record count differs from the header, because the log could
// not find the following batches.
func (l *Log) Append(batch []byte, leaderEpoch int32, info BatchInfo) (baseOffset int64) {
	mustMatchHeader(batch, info.Records)
	return l.append(l.segmentFor(len(batch)), batch, leaderEpoch, info)
}

// AppendOwned is like Append, but takes ownership of batch instead of copying it. That pays
// only if ShouldOwn returns true.
func (l *Log) AppendOwned(batch []byte, leaderEpoch int32, info BatchInfo) (baseOffset int64) {
	mustMatchHeader(batch, info.Records)
	return l.append(l.addSegment(newOwnedSegment(batch)), batch, leaderEpoch, info)
}

// ShouldOwn reports whether a batch of size bytes should be appended with AppendOwned. That is
// so if it does not fit into the last segment and would leave little of it unused.
func (l *Log) ShouldOwn(size int) bool {
	free := l.free()
	return free < size && free <= size/5
}

// free returns how many bytes fit into the last segment.
func (l *Log) free() int {
	if len(l.segments) == 0 {
		return 0
	}
	return l.segments[len(l.segments)-1].free()
}

func (l *Log) append(to *segment, batch []byte, leaderEpoch int32, info BatchInfo) (baseOffset int64) {
	baseOffset = l.end
	to.append(batch, baseOffset, leaderEpoch)
	l.stored += int64(len(batch))
	l.end += int64(info.Records)
	if baseOffset == 0 || info.MaxTimestamp > l.maxTimestamp {
		l.maxTimestamp = info.MaxTimestamp
		l.maxTimestampOffset = baseOffset + int64(info.MaxTimestampDelta)
	}
	return baseOffset
}

// segmentFor returns the last segment if it has space for n bytes, else a new one.
func (l *Log) segmentFor(n int) *segment {
	if l.free() >= n {
		return &l.segments[len(l.segments)-1]
	}
	return l.addSegment(l.newSegment(n))
}

// addSegment adds an empty segment, to which the caller appends a batch.
func (l *Log) addSegment(s segment) *segment {
	l.memory += s.memoryUsage()
	l.segments = append(l.segments, s)
	return &l.segments[len(l.segments)-1]
}

// Start returns the log start offset, the lowest that can be read.
func (l *Log) Start() int64 { return l.start }

// End returns the log end offset, which the next record gets.
func (l *Log) End() int64 { return l.end }

// Size returns the size of the batches from Start on.
func (l *Log) Size() int64 { return l.stored - int64(l.startPosition) }

// Records returns the number of records from Start on, without transaction markers. It may be too high if Start is inside a
// compacted batch, because the header does not say where the gaps are.
func (l *Log) Records() (n int64) {
	if len(l.segments) == 0 {
		return 0
	}
	for i := range l.segments {
		n += l.segments[i].records
	}
	for batch := range batchesIn(l.segments[0].buf) {
		h := batchHeader(batch)
		if h.baseOffset() >= l.start {
			break
		}
		offsetsLeft := max(0, h.lastOffset()+1-l.start)
		n -= max(0, h.records()-offsetsLeft)
	}
	return n
}

// MemoryUsage returns the allocated bytes, including unused space and indexes. For a log of at
// least 256 MB that was not trimmed, it is at most 1.2 times Size plus 1 MiB. Half of a smaller
// log may be unused.
func (l *Log) MemoryUsage() int64 {
	return l.memory + l.pooledBytes() + int64(cap(l.segments)+cap(l.pool))*int64(unsafe.Sizeof(segment{}))
}

// MaxTimestamp returns the greatest timestamp ever appended and the offset of the first record
// that has it. As in Kafka, trimming does not change it, so the offset may be below Start. ok is
// false if the log never had a record. After Truncate and Replace it is the greatest timestamp
// that remains, and the offset may be UnknownOffset.
func (l *Log) MaxTimestamp() (timestamp, offset int64, ok bool) {
	return l.maxTimestamp, l.maxTimestampOffset, l.end > 0
}

// Trim raises the log start offset, as Kafka's DeleteRecords does. The batch that contains
// offset remains complete. An offset below Start changes nothing; a negative one or one above
// End is ErrOutOfRange.
func (l *Log) Trim(offset int64) error {
	if offset < 0 || offset > l.end {
		return ErrOutOfRange
	}
	l.trimTo(offset)
	return nil
}

// trimTo is Trim to a valid offset.
func (l *Log) trimTo(offset int64) {
	if offset <= l.start {
		return
	}
	l.start = offset
	l.removeSegments()
	l.startPosition = 0
	if len(l.segments) > 0 {
		l.startPosition = l.segments[0].find(offset)
	}
}

// removeSegments removes the segments that end before start.
func (l *Log) removeSegments() {
	n := 0
	for n < len(l.segments) && l.segments[n].end <= l.start {
		l.stored -= int64(len(l.segments[n].buf))
		l.memory -= l.segments[n].memoryUsage()
		l.recycle(l.segments[n])
		n++
	}
	if n == len(l.segments) {
		l.segments = nil
		return
	}
	l.segments = slices.Delete(l.segments, 0, n)
}

// Read returns up to maxBytes bytes, beginning with the batch that contains offset, or with the
// next one if offset is in a gap. As in Kafka,
// the first batch is complete even if it is larger, and the last one may be cut off. Read stops
// at the end of a segment, so the caller has to read again from there. At End, it returns nil;
// an offset below Start or above End is ErrOutOfRange.
//
// The caller must not modify the bytes, and may keep them without a lock.
func (l *Log) Read(offset int64, maxBytes int) ([]byte, error) {
	if offset < l.start || offset > l.end {
		return nil, ErrOutOfRange
	}
	i, pos := l.locate(offset)
	if i < 0 {
		return nil, nil
	}
	s := &l.segments[i]
	first := batchHeader(s.buf[pos:]).size()
	return s.bytes(pos, max(first, min(maxBytes, len(s.buf)-pos))), nil
}

// Batch returns the first batch that Read would return, or nil if offset is outside the log. The same
// rules apply to the bytes as for Read.
func (l *Log) Batch(offset int64) []byte {
	if offset < l.start {
		return nil
	}
	i, pos := l.locate(offset)
	if i < 0 {
		return nil
	}
	return l.segments[i].batch(pos)
}

// locate returns the segment and the position of the first batch that ends after offset. The
// segment is -1 if there is none.
func (l *Log) locate(offset int64) (segment, position int) {
	i := l.segmentAt(offset)
	if i == len(l.segments) {
		return -1, 0
	}
	return i, l.segments[i].find(offset)
}

// segmentAt returns the index of the first segment that ends after offset, or the number of segments.
func (l *Log) segmentAt(offset int64) int {
	return sort.Search(len(l.segments), func(i int) bool { return l.segments[i].end > offset })
}

// FirstBatchSince returns the first batch whose max timestamp is at least timestamp, in
// milliseconds since 1970, or nil. If it is the batch that contains Start, the record with that
// timestamp may be below Start. The same rules apply to the bytes as for Read.
func (l *Log) FirstBatchSince(timestamp int64) []byte {
	from := l.startPosition
	for i := range l.segments {
		if b := l.segments[i].firstBatchSince(timestamp, from); b != nil {
			return b
		}
		from = 0
	}
	return nil
}
