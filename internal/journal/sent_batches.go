package journal

import (
	"hash/maphash"
	"time"

	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/verdict"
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

	stored     bool
	crc        uint32 // of the stored copy
	offset     int64  // of its first record
	connection int64  // of the stored copy
	responded  int64  // when the response to the stored copy was written, in ns since 1970
	txn        *verdict.Transaction

	acknowledged int64 // when the client got a success for any copy, in ns since 1970; 0 if it did not
}

// confirmedAfter reports whether the client got a success for the same records after a time.
func (b *sentBatch) confirmedAfter(at time.Time, crc uint32) bool {
	return b.stored && b.crc == crc && at.UnixNano() < b.acknowledged
}

// arrivedIn sets the transaction of a new delivery. It does nothing while an earlier delivery has no response, because the
// broker may store that one. b may be nil.
func (b *sentBatch) arrivedIn(x *verdict.Transaction) {
	if b != nil && !b.stored && b.responses == b.attempts-1 {
		b.txn = x
	}
}

// sentBatches are the newest batches that a producer sent to one partition. They are for the attempt
// numbers of events and fault rules. The broker has its own memory of the last five.
type sentBatches struct {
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

// attempt counts the delivery of a batch to p, and returns what is remembered of the batch.
func (s *state) attempt(p *partition, b *wire.Batch, client string) (sent *sentBatch) {
	if b.Header.ProducerID < 0 {
		sent, _ = s.nonidempotent.findOrAdd(p.nonidempotentKey(&b.Header, client), maxNonidempotent)
	} else {
		batches, added := s.producers.findOrAdd(p.producerKey(b.Header.ProducerID), maxProducers)
		if added {
			p.tracked.CountProducer(b.Header.ProducerID)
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

// wentOn reports whether the producer of a batch that is no longer remembered still writes in the same epoch. Then it got a
// success for the batch, else it would not have sent so many others.
func (s *state) wentOn(p *partition, h *kmsg.RecordBatch) bool {
	newer := s.producers.find(p.producerKey(h.ProducerID))
	return newer != nil && newer.epoch == h.ProducerEpoch
}

func (p *partition) producerKey(id int64) uint64 { return p.random ^ uint64(id) }

func (p *partition) nonidempotentKey(h *kmsg.RecordBatch, client string) uint64 {
	return p.random ^ uint64(h.CRC)<<32 ^ uint64(uint32(h.NumRecords)) ^ maphash.String(clientSeed, client)
}

// An earlierDelivery is what earlier deliveries of a batch mean for a new one.
type earlierDelivery struct {
	// confirmedSince means that the client has got a success for the batch since it sent this copy.
	confirmedSince bool
	// compareLog means that the broker may have taken the batch for a retry, and that the log may
	// have other records under its sequence numbers.
	compareLog bool
	// aborted means that the broker took the batch for a retry of a batch in an aborted transaction.
	// Readers do not see it.
	aborted bool
	// unread is an earlier delivery that is stored. The client sent the batch again, so it did not read the
	// response. It has only an offset, a connection, and the rule that closed the connection. It is nil for none.
	unread *verdict.Delivery
}

// recordNonidempotent updates what is remembered of a batch without a producer id. The same bytes over
// another connection are a retry if the client never read the response to the first one.
func (b *sentBatch) recordNonidempotent(e *Event, conn *wire.Conn) (k earlierDelivery) {
	if b.stored && b.connection != e.Connection {
		if by, reset := conn.WasReset(b.connection); reset {
			k.unread = &verdict.Delivery{Offset: b.offset, Connection: b.connection, Rule: firedRules(by)}
		}
	}
	if e.Result.Outcome == Accepted {
		b.stored, b.connection, b.offset = true, e.Connection, e.Result.BaseOffset
	}
	return k
}

// record updates what is remembered of a batch. It turns the outcome
// of a recognized retry into Duplicate. Usually that is the second delivery with a response. If the
// response to a retry overtook the first one, only the time in it shows which one was stored. Then record returns
// the outcome that the event has to show.
func (b *sentBatch) record(e *Event, h *request, hasTime bool) (k earlierDelivery, shown Outcome) {
	if e.ProducerID < 0 {
		return b.recordNonidempotent(e, h.req.Conn), ""
	}
	now := e.Time.UnixNano()
	b.responses++
	switch {
	case e.Result.Outcome != Accepted:
		if b.stored && b.crc == e.CRC && b.responded < h.at.UnixNano() {
			k.unread = &verdict.Delivery{Offset: b.offset, Connection: b.connection}
		}
		k.confirmedSince = b.confirmedAfter(h.at, e.CRC)
		return k, ""
	case b.stored && b.offset == e.Result.BaseOffset:
		if !hasTime {
			shown = Accepted
		}
		e.Result.Outcome, k.compareLog = Duplicate, b.crc != e.CRC
		k.aborted = b.txn != nil && b.txn.Aborted
		k.confirmedSince = h.at.UnixNano() < b.acknowledged
	default:
		if hasTime && b.responses < b.attempts {
			shown, k.aborted = Duplicate, b.txn != nil && b.txn.Aborted
		} else {
			b.txn = h.txn
		}
		b.stored, b.crc = true, e.CRC
		b.offset, b.connection, b.responded = e.Result.BaseOffset, e.Connection, now
	}
	if e.Response.Confirmed() {
		b.acknowledged = now
	}
	return k, shown
}
