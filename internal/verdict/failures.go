package verdict

import (
	"cmp"
	"slices"
	"time"
)

// maxSample is the number of failed records that a transaction remembers.
const maxSample = 64

// failures are the requests of a transaction that got no success. They distinguish an abort after an error from a deliberate abort.
type failures struct {
	failed   map[failedBatch]struct{} // batches that failed, and were not acknowledged later
	failedBy string                   // the last fault rule that caused a failure
	sample   Records                  // the beginning of the first batch that failed, see Overlap

	lastRequest time.Time // when the newest request arrived that adds partitions or offsets
	waiting     bool      // that request has got no success
}

// A failedBatch names a batch of a transaction. The zero value is for requests that add partitions or offsets.
type failedBatch struct {
	topic               string
	partition, sequence int32
}

// delivered adds a batch to failed, or removes it if a retry succeeded.
func (f *failures) delivered(d *Delivery, records Records) {
	b := failedBatch{d.Topic, d.Partition, d.Sequence}
	if d.Response == Success {
		delete(f.failed, b)
		return
	}
	f.failed[b], f.failedBy = struct{}{}, cmp.Or(d.Rule, f.failedBy)
	if len(f.sample.list) > 0 {
		return
	}
	if len(records.list) > maxSample {
		records = Records{records.list[:maxSample], records.labels[:records.list[maxSample].label]}
	}
	f.sample = Records{slices.Clone(records.list), slices.Clone(records.labels)}
}

// addToTransaction records whether a batch of a transaction failed, or the broker took it for a retry of an aborted batch.
func (t *Tracker) addToTransaction(b *batch, records Records) {
	x := b.txn
	if x.delivered(&b.Delivery, records); len(x.failed) > 0 {
		t.assumeInput(x)
	}
	if !b.RetryOfAborted || b.Response != Success {
		return
	}
	x.notStored += len(records.list)
	for _, aborted := range t.replaced {
		if r := aborted.rangeIn(b.Topic, b.Partition); r != nil && r.First <= b.Offset && b.Offset <= r.Last {
			aborted.retriedBy = x.number
		}
	}
}

// Requested records the arrival of a request that adds partitions or offsets. It returns the transaction for RequestEnded.
func (t *Tracker) Requested(by Writer, arrived time.Time) *Transaction {
	x := t.openFor(by, arrived)
	if !arrived.Before(x.lastRequest) {
		x.lastRequest, x.waiting = arrived, true
	}
	return x
}

// RequestEnded records the result of a request that adds partitions or offsets. d needs Arrived, Response, Code and Rule.
func (t *Tracker) RequestEnded(x *Transaction, d Delivery) {
	switch {
	case d.failedForGood():
		x.delivered(&d, Records{})
		t.assumeInput(x)
	case d.Response != Success || x.Ended:
		x.failedBy = cmp.Or(d.Rule, x.failedBy)
	case d.Arrived.Equal(x.lastRequest):
		x.waiting = false
	}
}

// Aborting records that the client is about to abort a transaction. inFlight means that one of its batches has no response yet.
// Such a batch counts as failed. So does a request to add partitions or offsets that has not succeeded, unless the transaction is still
// empty: librdkafka can abort before the response to its first AddPartitionsToTxn.
func (t *Tracker) Aborting(x *Transaction, inFlight bool) {
	if failed := inFlight || x.waiting && len(x.Ranges)+len(x.offsets) > 0; x.Ended || !failed {
		return
	}
	x.failed[failedBatch{}] = struct{}{}
	if len(x.offsets) > 0 {
		return
	}
	if t.assumeInput(x); t.lastStart(x) >= x.number { // a consumer has gone back already
		x.forgetAssumed()
	}
}
