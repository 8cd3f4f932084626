package log

import (
	"encoding/binary"
	"slices"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// newBatch returns a batch of size bytes, at least 61. Its records are arbitrary bytes that
// differ between batches.
func newBatch(records int32, maxTimestamp int64, size int) []byte {
	content := make([]byte, size-recordbatch.HeaderSize)
	for i := range content {
		content[i] = byte(int(maxTimestamp)*31 + int(records)*7 + i)
	}
	return fixture.NewRawBatch(records, content, func(b *kmsg.RecordBatch) {
		b.FirstTimestamp, b.MaxTimestamp = maxTimestamp-5, maxTimestamp
	})
}

// stored returns a batch as a reader gets it, with the fields of the broker.
func stored(batch []byte, baseOffset int64, leaderEpoch int32) []byte {
	b := slices.Clone(batch)
	binary.BigEndian.PutUint64(b, uint64(baseOffset))
	binary.BigEndian.PutUint32(b[recordbatch.PartitionLeaderEpochOffset:], uint32(leaderEpoch))
	return b
}

// appendN appends n batches and returns them as a reader gets them.
func appendN(l *Log, n int, records int32, size int) [][]byte {
	var want [][]byte
	for range n {
		ts := 1000 + l.End()
		b := newBatch(records, ts, size)
		base := l.Append(b, 7, BatchInfo{Records: records, MaxTimestamp: ts})
		want = append(want, stored(b, base, 7))
	}
	return want
}

// threePerSegment makes segments for three batches of 100 bytes, with index entries for the
// first and the third.
var threePerSegment = segmentSizes{min: 300, doubling: 300, max: 300, spacing: 120}
