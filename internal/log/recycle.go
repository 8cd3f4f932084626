package log

import (
	"math"
	"slices"
)

// SetRecycling sets whether new segments are reused after a trim. That saves the expensive
// first write to new memory, which matters for a log that is trimmed all the time. Readers of
// recycled segments get copies.
func (l *Log) SetRecycling(on bool) {
	l.recycling = on
	if !on {
		l.pool = nil
	}
}

// newSegment returns an empty segment for at least n bytes, if possible from the pool.
func (l *Log) newSegment(n int) segment {
	if i := slices.IndexFunc(l.pool, func(s segment) bool { return cap(s.buf) >= n }); i >= 0 {
		s := l.pool[i]
		l.pool = slices.Delete(l.pool, i, i+1)
		return s
	}
	l.pool = nil // batches have outgrown these segments
	sizes := l.sizes
	if sizes == (segmentSizes{}) {
		sizes = defaultSizes
	}
	size := sizes.next(l.memory)
	if l.recycling {
		size = min(size, max(floorPowerOfTwo(l.memory/recycledShare), sizes.min))
	}
	if last := len(l.segments) - 1; last >= 0 && l.segments[last].owned {
		size = min(size, sizes.afterOwned)
	}
	s := newSegment(max(n, size), sizes.spacing)
	s.recyclable = l.recycling
	return s
}

// recycle puts a trimmed segment into the pool unless the pool is full or readers may hold its
// bytes.
func (l *Log) recycle(s segment) {
	if !l.recycling || !s.recyclable || l.pooledBytes() > l.memory/recycledShare {
		return
	}
	s.buf, s.index, s.maxTimestamp = s.buf[:0], s.index[:0], math.MinInt64
	s.records = 0
	l.pool = append(l.pool, s)
}

func (l *Log) pooledBytes() (n int64) {
	for i := range l.pool {
		n += l.pool[i].memoryUsage()
	}
	return n
}
