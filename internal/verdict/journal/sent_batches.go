package journal

import (
	"hash/maphash"

	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// maxSent is the number of batches of a producer in one partition that are remembered.
	// Idempotent clients should have at most five in flight, but some have more.
	maxSent = 32

	// maxProducers is the number of producers that are remembered, counted once for each
	// partition that they write to. Each takes 2.8 kB.
	maxProducers = 32_768

	// maxNonidempotent is the number of batches without a producer id that are remembered. Each
	// takes about 150 bytes.
	maxNonidempotent = 20_000
)

var clientSeed = maphash.MakeSeed()

// A sentBatch is a batch that a client sent. The zero value is no batch. Deliveries with the same epoch, first sequence
// and number of records are deliveries of one batch. Without a producer id, the same bytes of the same client are.
type sentBatch struct {
	first, records int32
	epoch          int16
	attempts       int32
	responses      int32 // to these attempts, also if the client did not get them

	acknowledged bool // the last attempt, without a fault that may have made the client give up

	stored     bool
	crc        uint32 // of the stored copy
	offset     int64  // of its first record
	connection int64  // of the stored copy
}

// sentBatches are the newest batches that a producer sent to one partition. They are for the attempt
// numbers of events and fault rules. The broker has its own memory of the last five.
type sentBatches struct {
	writer writer
	ring   [maxSent]sentBatch
	newest uint // position in ring

	// next is the sequence number after the newest batch, which has this epoch. inRow counts the newest
	// batches without a gap between them. If they fill the ring, a batch that begins at next is new, and
	// find need not search for it.
	next  int32
	epoch int16
	inRow int
}

// find returns the batch if it was sent before and is still remembered, otherwise nil.
func (d *sentBatches) find(h *kmsg.RecordBatch) *sentBatch {
	for i := range uint(maxSent) {
		b := &d.ring[(d.newest+maxSent-i)%maxSent]
		if b.first == h.FirstSequence && b.records == h.NumRecords && b.epoch == h.ProducerEpoch && b.attempts > 0 {
			return b
		}
	}
	return nil
}

// findOrAdd is like find, but adds a new batch.
func (d *sentBatches) findOrAdd(h *kmsg.RecordBatch) *sentBatch {
	follows := h.FirstSequence == d.next && h.ProducerEpoch == d.epoch
	if !follows || d.inRow < len(d.ring) {
		if known := d.find(h); known != nil {
			return known
		}
	}
	if !follows {
		d.inRow = 0
	}
	d.inRow++
	for range len(d.ring) + 1 { // skips batches that are still being handled, because their responses need the entry
		d.newest = (d.newest + 1) % maxSent
		if oldest := &d.ring[d.newest]; oldest.responses >= oldest.attempts {
			break
		}
	}
	d.next, d.epoch = producer.NextSequence(lastSequence(h.FirstSequence, h.NumRecords)), h.ProducerEpoch
	b := &d.ring[d.newest]
	*b = sentBatch{first: h.FirstSequence, records: h.NumRecords, epoch: h.ProducerEpoch}
	return b
}

// attempt counts the delivery of a batch to p, and returns what is remembered of the batch. Two batches are the same if they have the
// same producer, epoch and sequence numbers. Without idempotence, the client id and the bytes must be the same.
func (s *state) attempt(p *partition, b *wire.Batch, client string) (sent *sentBatch) {
	if b.Header.ProducerID < 0 {
		sent, _ = s.nonidempotent.findOrAdd(p.nonidempotentKey(&b.Header, client), maxNonidempotent)
	} else {
		batches, added := s.producers.findOrAdd(p.producerKey(b.Header.ProducerID), maxProducers)
		if added {
			batches.writer = writer{p.TopicPartition, b.Header.ProducerID}
			p.topic.countProducer(b.Header.ProducerID)
		}
		sent = batches.findOrAdd(&b.Header)
	}
	sent.attempts++
	return sent
}

// sentBatch returns what is remembered of a batch, nil for nothing.
func (s *state) sentBatch(p *partition, b *wire.Batch, client string) *sentBatch {
	if b.Header.ProducerID < 0 {
		return s.nonidempotent.find(p.nonidempotentKey(&b.Header, client))
	}
	if sent := s.producers.find(p.producerKey(b.Header.ProducerID)); sent != nil {
		return sent.find(&b.Header)
	}
	return nil
}

func (p *partition) producerKey(id int64) uint64 { return p.random ^ uint64(id) }

func (p *partition) nonidempotentKey(h *kmsg.RecordBatch, client string) uint64 {
	return p.random ^ uint64(h.CRC)<<32 ^ uint64(uint32(h.NumRecords)) ^ maphash.String(clientSeed, client)
}

// wasAcknowledged reports whether the client has got the acknowledgement of the last attempt. A reset of its connection may have discarded it.
func (b *sentBatch) wasAcknowledged(conn *wire.Conn) bool {
	if !b.acknowledged || b.connection == conn.ID {
		return b.acknowledged
	}
	_, wasReset := conn.WasReset(b.connection)
	return !wasReset
}

// record updates what is remembered of a batch. It turns the outcome of a recognized retry into Duplicate. Usually that is the second
// delivery with a response. If the response to a retry overtook the first one, only the time in it shows which one was stored. Then record
// returns the outcome that the event has to show. mayDiffer means that the log may have other records under the same sequence numbers.
func (b *sentBatch) record(e *Event, hasTime bool) (shown Outcome, mayDiffer bool) {
	b.responses++
	b.acknowledged = e.Result.Outcome == Accepted && e.Response.succeeded() && len(e.Rules) == 0
	switch {
	case e.Result.Outcome != Accepted:
		return "", false
	case e.ProducerID >= 0 && b.stored && b.offset == e.Result.BaseOffset:
		if !hasTime {
			shown = Accepted
		}
		e.Result.Outcome = Duplicate
		return shown, b.crc != e.CRC
	case e.ProducerID >= 0 && hasTime && b.responses < b.attempts:
		shown = Duplicate
	}
	b.stored, b.crc, b.offset, b.connection = true, e.CRC, e.Result.BaseOffset, e.Connection
	return shown, shown == Duplicate
}

// wentOn reports whether the producer of a batch that is no longer remembered still writes in the same epoch. Then it got a
// success for the batch, else it would not have sent so many others.
func (s *state) wentOn(p *partition, h *kmsg.RecordBatch) bool {
	newer := s.producers.find(p.producerKey(h.ProducerID))
	return newer != nil && newer.epoch == h.ProducerEpoch
}
