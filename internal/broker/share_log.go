package broker

import (
	"iter"
	"math"
	"time"

	"github.com/fencepostmq/fencepost/internal/broker/config"
	"github.com/fencepostmq/fencepost/internal/broker/share"
	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A shareLog is the share.Log of a partition.
type shareLog struct {
	p        *partition
	settings *config.ShareSettings
}

func (l shareLog) LeaderEpoch() int32 { return l.p.lead.Load().FirstEpoch() }

func (l shareLog) StartOffset() int64 {
	start, _ := l.p.offsets()
	return start
}

func (l shareLog) ResetOffset() int64 {
	v := l.p.bounds()
	start, end := v.start, v.high
	switch age := l.settings.ResetAge; age {
	case 0:
		return end
	case math.MaxInt64:
		return start
	default:
		if _, offset, ok := l.p.findTimestamp(max(0, time.Now().Add(-age).UnixMilli())); ok {
			return offset
		}
		return end
	}
}

func (l shareLog) Batches(offset int64, maxBytes int) iter.Seq[share.Batch] {
	isolation := int8(readUncommitted)
	if l.settings.ReadCommitted {
		isolation = readCommitted
	}
	return func(yield func(share.Batch) bool) {
		r := l.p.read(l.p.lead.Load().Leader, offset, maxBytes, isolation)
		aborted := abortedFilter{all: r.aborted, next: map[int64]int{}}
		for _, raw := range append([][]byte{r.records.First}, r.records.Rest...) {
			for h := (kmsg.RecordBatch{}); len(raw) > 0 && h.ReadFrom(raw) == nil; raw = raw[recordbatch.PrefixSize+h.Length:] {
				b := share.Batch{First: h.FirstOffset, Last: h.FirstOffset + int64(h.LastOffsetDelta), Raw: raw[:recordbatch.PrefixSize+h.Length]}
				if b.Hidden = aborted.contains(&h); !yield(b) {
					return
				}
			}
		}
	}
}

// An abortedFilter finds the batches of aborted transactions, as a consumer does with a Fetch response.
type abortedFilter struct {
	all  []kmsg.FetchResponseTopicPartitionAbortedTransaction
	next map[int64]int // by producer id: the index in all of its next transaction
}

// contains must be called for the batches in their order.
func (f *abortedFilter) contains(h *kmsg.RecordBatch) bool {
	if !recordbatch.IsTransactional(h.Attributes) {
		return false
	}
	i := f.next[h.ProducerID]
	for i < len(f.all) && f.all[i].ProducerID != h.ProducerID {
		i++
	}
	inside, marker := i < len(f.all) && f.all[i].FirstOffset <= h.FirstOffset, recordbatch.IsControl(h.Attributes)
	if inside && marker {
		i++
	}
	f.next[h.ProducerID] = i
	return inside && !marker
}
