package log

// TrimToSize removes batches from the start while at least minSize bytes remain, as Kafka does
// with segments (retention.bytes).
func (l *Log) TrimToSize(minSize int64) {
	surplus := l.Size() - minSize
	l.trimWhile(func(h batchHeader) bool {
		surplus -= int64(h.size())
		return surplus >= 0
	})
}

// TrimBefore removes batches from the start while their max timestamp is before timestamp, in
// milliseconds since 1970 (retention.ms). It stops at a batch without timestamps, because the
// age of that batch is unknown.
func (l *Log) TrimBefore(timestamp int64) { l.TrimBeforeUpTo(timestamp, l.End()) }

// TrimBeforeUpTo is TrimBefore for the batches below an offset.
func (l *Log) TrimBeforeUpTo(timestamp, end int64) {
	l.trimWhile(func(h batchHeader) bool {
		t := h.maxTimestamp()
		return t >= 0 && t < timestamp && h.lastOffset() < end
	})
}

// trimWhile removes batches from the start until remove returns false.
func (l *Log) trimWhile(remove func(batchHeader) bool) {
	offset, pos := l.start, l.startPosition
	for i := range l.segments {
		for buf := l.segments[i].buf; pos < len(buf); {
			h := batchHeader(buf[pos:])
			if !remove(h) {
				l.trimTo(offset)
				return
			}
			offset = h.lastOffset() + 1
			pos += h.size()
		}
		pos = 0
	}
	l.trimTo(offset)
}
