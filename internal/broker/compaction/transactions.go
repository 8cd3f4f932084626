package compaction

import (
	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// transactions follows the transactions of a log, batch by batch. The maps of producers are keyed by id.
type transactions struct {
	aborted  map[int64][]Aborted // of each producer, without those that ended before the current batch
	hasBatch map[int64]bool      // producers with a batch since their last marker
	emptied  map[int64]bool      // see Result
}

func newTransactions(aborted []Aborted) *transactions {
	t := &transactions{aborted: map[int64][]Aborted{}, hasBatch: map[int64]bool{}, emptied: map[int64]bool{}}
	for _, a := range aborted {
		t.aborted[a.ProducerID] = append(t.aborted[a.ProducerID], a)
	}
	return t
}

// read reports whether the next batch is obsolete: it is aborted, or it is the marker of a transaction without batches.
func (t *transactions) read(h *kmsg.RecordBatch) (obsolete bool) {
	if !recordbatch.IsTransactional(h.Attributes) {
		return false
	}
	id := h.ProducerID
	for len(t.aborted[id]) > 0 && t.aborted[id][0].Last < h.FirstOffset {
		t.aborted[id] = t.aborted[id][1:]
	}
	aborted := len(t.aborted[id]) > 0 && t.aborted[id][0].First <= h.FirstOffset
	if !recordbatch.IsControl(h.Attributes) {
		t.hasBatch[id] = true
		return aborted
	}
	obsolete = !t.hasBatch[id]
	delete(t.hasBatch, id)
	if obsolete && aborted {
		t.emptied[h.FirstOffset] = true
	}
	return obsolete
}
