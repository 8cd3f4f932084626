package histories

import (
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// check compares the final logs with everything that clients got from the broker.
func (w *world) check() {
	w.finalLogs = w.readAllLogs()
	for _, n := range slices.Sorted(maps.Keys(w.finalLogs)) {
		v := w.finalLogs[n]
		w.checkOffsets(n, v)
		w.checkSequences(n, v)
		w.checkCopies(n, v)
	}
	w.checkAcks()
	w.checkReads()
	w.checkProducers()
	for n, v := range w.finalLogs {
		w.checkProducerState(n, v)
		w.checkRetries(n, v)
	}
}

func (w *world) readAllLogs() map[int32]partitionLog {
	all := map[int32]partitionLog{}
	for n := range w.plan.partitions {
		all[n] = w.readLog(n)
	}
	return all
}

// batchAt returns the batch with this offset, or nil.
func (v *partitionLog) batchAt(offset int64) *storedBatch {
	for i := range v.batches {
		if b := &v.batches[i]; b.base <= offset && offset < b.end() {
			return b
		}
	}
	return nil
}

// checkOffsets finds gaps, batches that nobody sent, and a log that ends before an offset
// that the broker reported.
func (w *world) checkOffsets(n int32, v partitionLog) {
	start, end := w.history.bounds(n)
	if v.end < end || v.start < start {
		w.addProblem("partition %d has offsets %d to %d, but the broker reported %d to %d before", n, v.start, v.end, start, end)
	}
	for i, b := range v.batches {
		s := w.history.find(b.content())
		switch {
		case s == nil:
			w.addProblem("partition %d offset %d has a batch that nobody sent", n, b.base)
		case s.partition != n:
			w.addProblem("partition %d offset %d has a batch that was sent to partition %d", n, b.base, s.partition)
		case i > 0 && b.base != v.batches[i-1].end():
			w.addProblem("partition %d: a batch has offset %d, and the one before it ends at %d", n, b.base, v.batches[i-1].end())
		}
	}
	if len(v.batches) > 0 && v.batches[len(v.batches)-1].end() != v.end {
		w.addProblem("partition %d ends at %d, but its last batch ends before %d", n, v.end, v.batches[len(v.batches)-1].end())
	}
}

// checkSequences finds gaps and repetitions in the sequences of a producer and epoch, and
// batches of an older epoch after a newer one.
func (w *world) checkSequences(n int32, v partitionLog) {
	newest := map[int64]int16{}
	next := map[simtest.ProducerID]int32{}
	for _, b := range v.batches {
		by := b.producer()
		if by.ID < 0 {
			continue
		}
		want, known := next[by]
		if !known && v.start > 0 {
			want = b.sequence() // earlier ones may have been deleted
		}
		if b.sequence() != want {
			w.addProblem("partition %d offset %d: producer %d epoch %d continues with sequence %d, want %d", n, b.base, by.ID, by.Epoch, b.sequence(), want)
		}
		if by.Epoch < newest[by.ID] {
			w.addProblem("partition %d offset %d: producer %d wrote in epoch %d after epoch %d", n, b.base, by.ID, by.Epoch, newest[by.ID])
		}
		newest[by.ID] = max(newest[by.ID], by.Epoch)
		next[by] = b.sequence() + b.header().NumRecords
	}
}

// checkCopies finds batches that are in the log more often than the broker reported them as
// stored.
func (w *world) checkCopies(n int32, v partitionLog) {
	copies, accepted := map[string]int{}, map[string]map[int64]bool{}
	for _, b := range v.batches {
		copies[b.content()]++
	}
	for _, d := range w.recorder.deliveries {
		if d.stored() && d.partition == n {
			if accepted[d.content] == nil {
				accepted[d.content] = map[int64]bool{}
			}
			accepted[d.content][d.base] = true
		}
	}
	for key, times := range copies {
		if reported := len(accepted[key]); times > reported {
			w.addProblem("partition %d has a batch of %s %d times, but the broker reported %d", n, w.clientOf(key), times, reported)
		}
	}
}

func (w *world) clientOf(key string) string {
	if s := w.history.find(key); s != nil {
		return s.client
	}
	return "nobody"
}

// checkAcks finds acknowledged batches that are missing or changed, and those that the
// broker has stored although the response was lost.
func (w *world) checkAcks() {
	for _, a := range w.history.acks {
		w.checkStored(a.content, a.partition, a.base, "was acknowledged")
	}
	for _, d := range w.recorder.deliveries {
		if s := w.history.find(d.content); d.stored() && s != nil {
			w.checkStored(d.content, d.partition, d.base, "was stored")
		}
	}
}

func (w *world) checkStored(key string, n int32, base int64, what string) {
	v, client := w.finalLogs[n], w.clientOf(key)
	if base < v.start {
		if seen, ok := w.history.read[at(n, base)]; ok && seen != key {
			w.addProblem("partition %d offset %d: a batch of %s %s there, but a client read another one before it was deleted", n, base, client, what)
		}
		return
	}
	switch b := v.batchAt(base); {
	case b == nil:
		w.addProblem("partition %d offset %d: a batch of %s %s there, but the log ends at %d", n, base, client, what, v.end)
	case b.base != base || b.content() != key:
		w.addProblem("partition %d offset %d: a batch of %s %s there, but the log has another one", n, base, client, what)
	}
}

// checkReads finds batches that a client has read and that are not in the log.
func (w *world) checkReads() {
	for pos, key := range w.history.read {
		v := w.finalLogs[pos.partition]
		if b := v.batchAt(pos.offset); pos.offset >= v.start && (b == nil || b.content() != key) {
			w.addProblem("partition %d offset %d: a client read a batch there, but the log has another one", pos.partition, pos.offset)
		}
	}
}

// checkProducers finds producers that did not finish, and acknowledged records of
// idempotent producers that are not in the log exactly once.
func (w *world) checkProducers() {
	times := map[string]int{}
	for _, v := range w.finalLogs {
		for _, b := range v.batches {
			if s := w.history.find(b.content()); s != nil {
				for _, r := range s.records {
					times[r.value]++
				}
			}
		}
	}
	for _, p := range w.history.producers {
		if p.late && !w.isShuttingDown() {
			w.addProblem("%s did not finish within a minute after the last fault", p.plan.Name)
		}
		if !p.plan.Idempotent || p.raisedEpoch || p.restarted {
			continue
		}
		for _, r := range p.acked {
			if n := times[r.value]; n != 1 && !w.recordsDeleted() {
				w.addProblem("%s: record %q was acknowledged, and is in the log %d times", p.plan.Name, r.value, n)
			}
		}
	}
}

func (w *world) recordsDeleted() bool {
	for _, v := range w.finalLogs {
		if v.start > 0 {
			return true
		}
	}
	return false
}

// checkProducerState compares the last sequence and epoch that the broker reports for each
// producer with the log.
func (w *world) checkProducerState(n int32, v partitionLog) {
	newest := map[int64]storedBatch{}
	for _, b := range v.batches {
		if b.producer().ID >= 0 {
			newest[b.producer().ID] = b
		}
	}
	resp := w.sendDirectly(describeProducersRequest(n)).(*kmsg.DescribeProducersResponse)
	known := map[int64]bool{}
	for _, p := range resp.Topics[0].Partitions[0].ActiveProducers {
		known[p.ProducerID] = true
		b, ok := newest[p.ProducerID]
		if !ok {
			if v.start == 0 {
				w.addProblem("partition %d: the broker knows producer %d, which wrote nothing", n, p.ProducerID)
			}
			continue
		}
		last := producer.LastSequence(b.sequence(), b.header().NumRecords)
		if p.ProducerEpoch != int32(b.producer().Epoch) || p.LastSequence != last {
			w.addProblem("partition %d: the broker reports epoch %[3]d and sequence %[4]d for producer %[2]d, but the log has epoch %[5]d and sequence %[6]d",
				n, p.ProducerID, p.ProducerEpoch, p.LastSequence, b.producer().Epoch, last)
		}
	}
	for id := range newest {
		if !known[id] {
			w.addProblem("partition %d: the broker does not know producer %d, which wrote records", n, id)
		}
	}
}

// checkRetries sends batches of the log again. The broker must recognize the last five of
// each producer, and reject older ones, gaps and older epochs. The log must not change.
func (w *world) checkRetries(n int32, v partitionLog) {
	of := map[int64][]storedBatch{}
	for _, b := range v.batches {
		if id := b.producer().ID; id >= 0 {
			of[id] = append(of[id], b)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(of)) {
		all := of[id]
		last := all[len(all)-1]
		for i, b := range all {
			w.checkRetry(n, b, retryError(all[i:], last))
		}
		gap := encode(last.producer(), producer.LastSequence(last.sequence(), last.header().NumRecords+2), []record{{"a gap", 0}})
		w.checkRetry(n, storedBatch{n, -1, gap}, kerr.OutOfOrderSequenceNumber)
	}
	if now := w.readLog(n); now.end != v.end || now.start != v.start {
		w.addProblem("partition %d had offsets %d to %d, and after retries %d to %d", n, v.start, v.end, now.start, now.end)
	}
}

// retryError returns the error for a retry of the first of these batches. The others are those
// that the producer has written since. It is nil if the broker must recognize the retry.
func retryError(batches []storedBatch, last storedBatch) *kerr.Error {
	switch {
	case batches[0].producer().Epoch < last.producer().Epoch:
		return kerr.InvalidProducerEpoch
	case len(batches) > producer.Window:
		return kerr.OutOfOrderSequenceNumber
	}
	return nil
}

// checkRetry sends a batch again without faults, and checks the response.
func (w *world) checkRetry(n int32, b storedBatch, want *kerr.Error) {
	req := produceRequest(n, slices.Clone(b.raw))
	copy(req.Topics[0].Partitions[0].Records, make([]byte, recordbatch.LengthOffset)) // a client's base offset is 0
	result := fixture.PartitionResponse(w.sendDirectly(req), n)
	switch {
	case result == nil:
		w.addProblem("partition %d: no response to a retry", n)
	case want != nil && result.ErrorCode != want.Code:
		w.addProblem("partition %d: a retry of sequence %d of producer %d got %v, want %s", n, b.sequence(), b.producer().ID, kerr.ErrorForCode(result.ErrorCode), want.Message)
	case want == nil && (result.ErrorCode != 0 || result.BaseOffset != b.base):
		w.addProblem("partition %d: a retry of the batch at offset %d got offset %d (%v)", n, b.base, result.BaseOffset, kerr.ErrorForCode(result.ErrorCode))
	}
}
