package log

import "github.com/fencepostmq/fencepost/internal/recordbatch"

// maxCopied is how many bytes ReadRange takes from recycled segments, 1 MiB, because it has to
// copy them. A single larger batch is still read.
const maxCopied = 1 << 20

// Chunks are consecutive batches that may be in several segments.
type Chunks struct {
	First         []byte   // the part in the first segment
	Rest          [][]byte // the parts in the following segments
	More          bool     // maxCopied ended the read: the next read continues
	RetainedBytes int      // memory that these slices keep alive
}

// Size returns the number of bytes.
func (c *Chunks) Size() int {
	n := len(c.First)
	for _, b := range c.Rest {
		n += len(b)
	}
	return n
}

// NextOffset returns the offset after the last complete batch, or 0 if there is none.
func (c *Chunks) NextOffset() (next int64) {
	for _, b := range append([][]byte{c.First}, c.Rest...) {
		for len(b) >= recordbatch.HeaderSize && batchHeader(b).size() <= len(b) {
			next = batchHeader(b).lastOffset() + 1
			b = b[batchHeader(b).size():]
		}
	}
	return next
}

// Bytes returns all batches in one slice. It copies them unless they are in one segment.
func (c *Chunks) Bytes() []byte {
	if len(c.Rest) == 0 {
		return c.First
	}
	joined := append(make([]byte, 0, c.Size()), c.First...)
	for _, b := range c.Rest {
		joined = append(joined, b...)
	}
	return joined
}

// ReadRange is like Read, but continues in the following segments. It stops before the offset
// end, which must be the base offset of a batch or after the log.
func (l *Log) ReadRange(offset, end int64, maxBytes int) (c Chunks, err error) {
	if offset >= end && offset <= l.end && offset >= l.start {
		return c, nil
	}
	if end < l.end {
		maxBytes = min(maxBytes, l.sizeBetween(offset, end))
	}
	c.First, err = l.Read(offset, maxBytes)
	if err != nil || len(c.First) == 0 {
		return c, err
	}
	left := maxBytes - len(c.First)
	next := l.segmentAt(offset) + 1
	c.RetainedBytes = l.segments[next-1].retainedBytes(len(c.First))
	for ; next < len(l.segments) && left > 0; next++ {
		s := &l.segments[next]
		n := min(left, len(s.buf))
		if s.recyclable {
			n = max(0, min(n, maxCopied-c.Size()))
		}
		if n > 0 {
			c.Rest, left = append(c.Rest, s.bytes(0, n)), left-n
			c.RetainedBytes += s.retainedBytes(n)
		}
		if n < len(s.buf) {
			break
		}
	}
	c.More = next < len(l.segments) && left > 0
	return c, nil
}

// sizeBetween returns the size of the batches between two offsets. It counts the whole batch
// that contains from, and not the batch that begins at to. If from is not in the log, it
// returns 0.
func (l *Log) sizeBetween(from, to int64) int {
	if from < l.start || to <= from {
		return 0
	}
	first, pos := l.locate(from)
	last, end := l.locate(to)
	n := end - pos
	for i := first; i < last; i++ {
		n += len(l.segments[i].buf)
	}
	return n
}
