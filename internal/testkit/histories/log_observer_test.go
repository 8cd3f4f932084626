package histories

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A logObserver reads the end and the records of partition 0 for the linearizability
// checker. It sometimes starts again at offset 0.
type logObserver struct {
	baseClient
	offset int64
}

func newLogObserver(w *world) *logObserver {
	return &logObserver{baseClient: newBaseClient(w, "watcher")}
}

func (o *logObserver) run() {
	defer o.disconnect()
	for range maxObservations {
		if !o.pause(200 * time.Millisecond) {
			return
		}
		if o.Random.IntN(3) == 0 {
			o.list()
		} else {
			o.fetch()
		}
	}
}

func (o *logObserver) list() {
	op := o.history.beginOperation(nil)
	if end := offsetOf(o.request(listOffsetsRequest(0, simtest.Latest))); end >= 0 {
		o.history.endOperation(op, end)
	}
}

func (o *logObserver) fetch() {
	if o.Random.IntN(4) == 0 {
		o.offset = 0
	}
	op := o.history.beginOperation(nil)
	resp, ok := o.request(fetchRequest(0, o.offset)).(*kmsg.FetchResponse)
	if !ok || resp.ErrorCode != 0 || resp.Topics[0].Partitions[0].ErrorCode != 0 {
		return
	}
	p := &resp.Topics[0].Partitions[0]
	batches := batchesIn(0, p.RecordBatches)
	o.history.endFetch(op, o.offset, p.HighWatermark, batches)
	if len(batches) > 0 {
		o.offset = batches[len(batches)-1].end()
	}
}
