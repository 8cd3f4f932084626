package journal

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestReplacedBatch compares the last batch that a leader has confirmed with what the log has at its end.
func TestReplacedBatch(t *testing.T) {
	confirmed := kmsg.RecordBatch{ProducerID: 7, FirstSequence: 4, FirstTimestamp: 1000, LastOffsetDelta: 1, NumRecords: 2}
	last := lastBatch{1, 20, 22, confirmed}
	for name, tt := range map[string]struct {
		change func(*kmsg.RecordBatch)
		want   bool
	}{
		"the same":                    {func(*kmsg.RecordBatch) {}, false},
		"the broker sets timestamps":  {func(b *kmsg.RecordBatch) { b.FirstTimestamp, b.Attributes = 2000, 0x08 }, false},
		"compaction removed a record": {func(b *kmsg.RecordBatch) { b.NumRecords, b.FirstTimestamp = 1, 1001 }, false},
		"retention removed it":        {func(b *kmsg.RecordBatch) { b.FirstOffset = 30 }, false},
		"another producer":            {func(b *kmsg.RecordBatch) { b.ProducerID = 8 }, true},
		"another time":                {func(b *kmsg.RecordBatch) { b.FirstTimestamp = 2000 }, true},
		"a larger batch":              {func(b *kmsg.RecordBatch) { b.FirstOffset, b.LastOffsetDelta, b.NumRecords = 19, 2, 3 }, true},
	} {
		b := confirmed
		b.FirstOffset = 20
		tt.change(&b)
		if got := last.replacedBy(&b); got != tt.want {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}
