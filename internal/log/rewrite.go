package log

import (
	"iter"
	"math"
	"slices"
)

// UnknownOffset is returned by MaxTimestamp if the caller has to look for the record.
const UnknownOffset = -1

// Truncate removes the batches from offset end on, so that the next record gets this offset. end must not be inside a batch. If it
// is below Start, the log is empty and starts there.
func (l *Log) Truncate(end int64) {
	if end >= l.end {
		return
	}
	var segments []segment
	if i, pos := l.locate(end); i < 0 {
		segments = l.segments
	} else if end > l.start {
		segments = append(slices.Clone(l.segments[:i]), l.copyOf(l.segments[i].buf[:pos])...) // readers may hold the bytes after pos
	}
	l.start, l.end = min(l.start, end), end
	l.setSegments(segments)
}

// Batches returns the batches from Start on that begin before offset end. The caller may iterate over them without the lock, and more
// than once.
func (l *Log) Batches(end int64) iter.Seq[[]byte] {
	var parts [][]byte
	from := l.startPosition
	for i := range l.segments {
		l.segments[i].recyclable = false
		parts, from = append(parts, l.segments[i].buf[from:]), 0
	}
	return func(yield func([]byte) bool) {
		for _, part := range parts {
			for batch := range batchesIn(part) {
				if batchHeader(batch).baseOffset() >= end || !yield(batch) {
					return
				}
			}
		}
	}
}

func batchesIn(buf []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for rest := buf; len(rest) > 0; {
			size := batchHeader(rest).size()
			if !yield(rest[:size:size]) {
				return
			}
			rest = rest[size:]
		}
	}
}

// A Replacement collects the batches for Log.Replace. It needs no lock. The zero value is empty.
type Replacement struct{ log Log }

// Add copies a batch with the offsets and the leader epoch of its header. It must follow the batch that was added before.
func (r *Replacement) Add(batch []byte) { r.log.Put(batch) }

// Replace replaces the batches before offset end, which must not be inside a batch or above End. Start and End stay, and what was
// trimmed meanwhile stays removed. r must not be used again.
func (l *Log) Replace(end int64, r *Replacement) {
	segments := r.log.segments
	if i, pos := l.locate(end); i >= 0 && pos > 0 {
		segments = slices.Concat(segments, l.copyOf(l.segments[i].buf[pos:]), l.segments[i+1:]) // a copy frees the bytes before pos
	} else if i >= 0 {
		segments = append(segments, l.segments[i:]...)
	}
	l.setSegments(segments)
}

// copyOf returns new segments with the batches in buf.
func (l *Log) copyOf(buf []byte) []segment {
	r := Replacement{Log{sizes: l.sizes}}
	for batch := range batchesIn(buf) {
		r.Add(batch)
	}
	return r.log.segments
}

// setSegments replaces the segments, and computes all that depends on them.
func (l *Log) setSegments(segments []segment) {
	l.segments = slices.DeleteFunc(segments, func(s segment) bool { return s.end <= l.start })
	l.stored, l.memory, l.startPosition, l.pool = 0, 0, 0, nil
	l.maxTimestamp, l.maxTimestampOffset = math.MinInt64, UnknownOffset
	for i := range l.segments {
		s := &l.segments[i]
		l.stored += int64(len(s.buf))
		l.memory += s.memoryUsage()
		l.maxTimestamp = max(l.maxTimestamp, s.maxTimestamp)
	}
	if len(l.segments) > 0 {
		l.startPosition = l.segments[0].find(l.start)
	}
}
