package journal

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/verdict/check"
	"github.com/fencepostmq/fencepost/internal/verdict/facts"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// duplicateSequence is an error that clients treat as a success.
var duplicateSequence = kerr.DuplicateSequenceNumber.Code

func (j *Journal) produce(ctx context.Context, req *wire.Request, produce *kmsg.ProduceRequest) (reply wire.Reply) {
	if req.Mode == wire.Unread {
		j.recordUnread(req, produce)
		return dropped(req)
	}
	d := deliveries{journal: j, request: j.arrive(req, j.arrivalOf(req))}
	defer d.leave()
	d.setProduce(produce)
	if req.Mode.IsDropped() {
		reply = dropped(req)
	} else {
		reply = j.next.Handle(ctx, req)
	}
	if reply.Later != nil {
		return d.finishLater(ctx, reply.Later, (*deliveries).finish)
	}
	d.finish(ctx, &reply)
	return reply
}

// finishLater returns a reply with Later, which calls finish after the cluster has responded. Until then the
// request is in flight.
func (d *deliveries) finishLater(ctx context.Context, wait func() wire.Reply, finish func(*deliveries, context.Context, *wire.Reply)) wire.Reply {
	later := *d
	d.request = nil // later.leave removes it from those in flight
	return wire.Reply{Later: func() wire.Reply {
		defer later.leave()
		reply := wait()
		if conn := later.req.Conn; conn.Memo != nil {
			later.journal.withLock(func() { later.waitsForEarlier(conn) })
		}
		finish(&later, ctx, &reply)
		return reply
	}}
}

func (d *deliveries) finish(ctx context.Context, reply *wire.Reply) {
	d.setResponse(ctx, d.acks, reply)
	d.crashed = reply.Reason == wire.ReasonCrash
	if reply.FindResult != nil {
		d.judgeLater(*reply)
	} else {
		d.judge(ctx, reply)
	}
}

// dropped returns the reply to a request that a fault rule drops. The rule may have fired on
// one partition, but it drops everything on the connection.
func dropped(req *wire.Request) wire.Reply {
	reply := wire.Reply{Action: wire.DropAll}
	for _, f := range req.Conn.DroppedBy() {
		f.Partitions = nil
		reply.Fired = append(reply.Fired, f)
	}
	return reply
}

// arrive adds a request to those in flight, and sets Attempt of its batches.
func (j *Journal) arrive(req *wire.Request, a arrival) *request {
	j.mu.Lock()
	defer j.mu.Unlock()
	r := j.inFlight.add(req, a, j.state)
	if j.state.beganAfter(req) { // it has waited on its connection since before the reset
		r.state = new(state)
		return r
	}
	for i := range req.Batches {
		b := &req.Batches[i]
		b.Attempt, b.WasAcknowledged, b.WasStored = 1, false, false
		if p := j.partitionLocked(b.Topic, b.Partition); p != nil && b.Err == nil {
			r.partition, r.sent = p, j.state.attempt(p, b, req.Client)
			b.Attempt = int(r.sent.attempts)
			b.WasAcknowledged = b.Header.ProducerID < 0 && r.sent.wasAcknowledged(req.Conn)
			b.WasStored = b.Header.ProducerID >= 0 && (r.sent.stored || j.state.keepsRecords && j.earlier.has(p.TopicPartition, &b.Header))
		}
	}
	return r
}

// deliveries are the batches of a Produce request. A transactional request has none.
type deliveries struct {
	*request // nil once it is no longer in flight
	journal  *Journal
	searched bool // the result is from the log, see judgeLater
}

// A hashedBatch is a batch whose records are added to the history.
type hashedBatch struct {
	facts.Delivery
	batch     *wire.Batch
	ledger    *ledger
	mayDiffer bool           // the log may have other records at its offset
	inLog     []facts.Record // these records, nil if they are not known
}

// leave removes the request from those in flight.
func (d *deliveries) leave() {
	if d.request != nil {
		d.journal.mu.Lock()
		defer d.journal.mu.Unlock()
		d.journal.inFlight.remove(d.request)
	}
}

// judgeLater judges the batches after Reply.FindResult has searched the log of the real cluster, because the
// cluster did not say whether it stored them. Until then the request counts as in flight.
func (d *deliveries) judgeLater(reply wire.Reply) {
	later, j := *d, d.journal
	later.searched = true
	d.request = nil // later.leave removes it from those in flight
	j.withLock(func() {
		later.req = later.req.Clone()
		j.inFlight.searching++
		if later.status == Closed { // other requests on this connection may be lost, as after a crash
			later.state.history.crashed(later.responded, "")
		}
	})
	go func() {
		defer later.leave()
		reply.Result = reply.FindResult(later.req)
		j.withLock(func() { j.inFlight.searching-- })
		later.judge(context.Background(), &reply)
	}()
}

// judge records every batch. Records are hashed without the lock.
func (d *deliveries) judge(ctx context.Context, reply *wire.Reply) {
	all := d.record(reply)
	if len(all) == 0 {
		return
	}
	for _, q := range all {
		if d.state.hash(q); q.mayDiffer {
			q.inLog = d.readBack(ctx, &q.Delivery)
			d.warnOfFalseRetry(q)
		}
	}
	j := d.journal
	j.mu.Lock()
	defer j.mu.Unlock()
	for i := 0; i < len(all) && d.state == j.state; i++ {
		q := all[i]
		if l := q.ledger; q.inLog != nil && !j.state.history.Incomplete {
			if l.Batches == nil {
				l.Batches = map[int64][]facts.Record{}
			}
			l.Batches[q.Offset] = q.inLog
		}
		j.state.noteEqualToTail(&q.Delivery)
		j.addDeliveryLocked(&q.Delivery)
	}
}

// hash reads the records of a batch.
func (s *state) hash(q *hashedBatch) {
	var err error
	h := &q.batch.Header
	if q.Records, err = facts.ReadRecords(q.batch.Raw, h.NumRecords, s.criteria.IdentityOf(q.Topic.Name)); err != nil {
		q.Records = []facts.Record{facts.Unreadable(h.NumRecords, uint64(uint32(h.CRC)), uint64(h.ProducerID), h.FirstTimestamp)}
	}
}

// record writes an event for each batch and counts it. It returns the batches that have to be hashed.
func (d *deliveries) record(reply *wire.Reply) (hashed []*hashedBatch) {
	j, req := d.journal, d.req
	var results, responses partitionResponses
	same := results.init(reply.Result) == responses.init(reply.Response)
	expired := d.findExpired()
	j.mu.Lock()
	defer j.mu.Unlock()
	if d.state != j.state {
		return nil // the journal was reset meanwhile
	}
	if len(reply.Fired) > 0 {
		j.firedLocked(d.request, reply)
	}
	for i := range req.Batches {
		b := &req.Batches[i]
		e := j.state.events.next()
		e.begin(KindBatch, req, "Produce", d.responded)
		e.setBatch(b)
		result := results.find(b.Topic, b.Partition)
		e.Result.set(result, b)
		response := result
		if !same {
			response = responses.find(b.Topic, b.Partition)
		}
		e.Response.set(d.status, response)
		if len(reply.Fired) > 0 {
			e.Rules = rulesOn(reply.Fired, &wire.TopicPartition{Topic: b.Topic, Partition: b.Partition})
		}
		hasTime := result != nil && result.LogAppendTime >= 0
		if q := d.recordLocked(b, e, hasTime); q != nil {
			hashed = append(hashed, q)
		}
		if slices.Contains(expired, i) && e.Result.Outcome == Accepted && !hasTime && j.state.topics[b.Topic] != nil {
			j.state.topics[b.Topic].expired += int(e.Records)
		}
		j.addLocked(e)
	}
	if len(hashed) == 0 {
		j.inFlight.remove(d.request)
		d.request = nil
	}
	return hashed
}

// recordLocked counts the event of a batch. It returns the batch if it has to be hashed. hasTime means
// that the response has a time, as for retries and for topics with LogAppendTime.
func (d *deliveries) recordLocked(b *wire.Batch, e *Event, hasTime bool) *hashedBatch {
	s := d.state
	if b.Topic == "" {
		s.unknownTopic++
		return nil
	}
	if slices.Contains(d.deleted, b.Topic) {
		return nil
	}
	p, sent := d.findLocked(b)
	if p == nil {
		s.untrackedBatches++
		return nil
	}
	if e.Connection != p.connection {
		d.noticeResetLocked(p, sent)
	}
	stored := facts.Span{From: e.Result.BaseOffset, To: e.Result.BaseOffset + int64(e.Records)}
	if e.Result.Outcome == Accepted {
		p.appended(stored.From, stored.To)
	}
	shown, mayDiffer := Outcome(""), false // shown by the event, if another outcome counts
	switch accepted := e.Result.Outcome == Accepted; {
	case accepted && stored.From < p.start: // a retry of a batch from before the reset
		e.Result.Outcome, mayDiffer = Duplicate, true
		if sent != nil { // or a rule for the first stored attempt would hit each further one
			sent.stored, sent.offset, sent.connection = true, stored.From, e.Connection
		}
	case sent != nil:
		shown, mayDiffer = sent.record(e, hasTime)
	case accepted && d.searched && s.wentOn(p, &b.Header):
		e.Result.Outcome = Duplicate // the retry was counted
	}
	if d.journal.options.Shared && e.Result.Outcome == Accepted && shown != Duplicate && e.Response.Confirmed() && b.Err == nil {
		p.confirm(&b.Header, stored.From, e.Node, d.acks == 1, d.at, d.responded)
	}
	count(&p.topic.counts, e)
	if id := d.txnIDOf(b); id != "" && e.Result.Outcome == Accepted && stored.From >= 0 {
		p.topic.transactional = true
		d.journal.appendedLocked(p, id, facts.Producer{ID: e.ProducerID, Epoch: e.Epoch}, stored)
	}
	if shown != "" {
		e.Result.Outcome = shown
	}
	if b.Err != nil || e.Result.Outcome == Unknown || s.history.Incomplete {
		return nil
	}
	if !e.Result.Outcome.Stored() && d.journal.earlier.has(p.TopicPartition, &b.Header) {
		return nil
	}
	if d.addToRunLocked(p, b, e) {
		return nil
	}
	q := &hashedBatch{Delivery: d.deliveryOf(p, b, e), batch: b, ledger: p.ledger, mayDiffer: mayDiffer}
	s.history.disturbed = s.history.disturbed || !check.Clean(&q.Delivery)
	return q
}

// addToRunLocked adds a batch to a run, if nothing has gone wrong.
func (d *deliveries) addToRunLocked(p *partition, b *wire.Batch, e *Event) bool {
	h := &d.state.history
	if !h.lazy() || e.Result.Outcome != Accepted || e.Result.BaseOffset < 0 || !e.Response.succeeded() || d.late {
		return false
	}
	if !h.extendRun(p, e, responseOf(&e.Response)) {
		run := d.deliveryOf(p, b, e)
		d.journal.addRunLocked(p, &run)
	}
	return true
}

// noticeResetLocked asks, when a batch comes over another connection, whether the connection before was reset.
func (d *deliveries) noticeResetLocked(p *partition, sent *sentBatch) {
	conn, t := d.req.Conn, p.topic
	t.connection = cmp.Or(t.connection, conn.ID)
	t.severalConnections = t.severalConnections || t.connection != conn.ID
	ask := func(id int64) {
		if by, reset := conn.WasReset(id); reset {
			d.state.history.reset(id, firedRules(by))
		}
	}
	if sent != nil && sent.stored && sent.connection != conn.ID && conn.ID > p.connection {
		ask(sent.connection)
	}
	if conn.ID > p.connection && p.connection > 0 {
		ask(p.connection)
	}
	p.connection = max(p.connection, conn.ID)
}

// findLocked returns the partition of a batch and what is remembered of the batch. Both may be nil. If no other batch has arrived
// since this one, they are what arrive found.
func (d *deliveries) findLocked(b *wire.Batch) (p *partition, sent *sentBatch) {
	if d.sent != nil && len(d.req.Batches) == 1 && d.number == d.journal.inFlight.last {
		return d.partition, d.sent
	}
	if p = d.journal.partitionLocked(b.Topic, b.Partition); p != nil {
		sent = d.state.sentBatch(p, b, d.req.Client)
	}
	return p, sent
}

// txnIDOf returns the transactional id of a batch, "" if it is not part of a transaction.
func (r *request) txnIDOf(b *wire.Batch) string {
	if b.Err != nil || !recordbatch.IsTransactional(b.Header.Attributes) {
		return ""
	}
	return r.txnID
}

// setProduce copies what is needed of a request after its body is gone.
func (r *request) setProduce(produce *kmsg.ProduceRequest) {
	if r.acks = produce.Acks; produce.TransactionID != nil {
		r.txnID = *produce.TransactionID
	}
}

// deliveryOf returns the facts of an event, without the records.
func (r *request) deliveryOf(p *partition, b *wire.Batch, e *Event) facts.Delivery {
	return facts.Delivery{
		Exchange: r.exchange(&e.Response, cmp.Or(e.rule(), r.slowRule)), Partition: p.ledger.Partition,
		Producer: facts.Producer{ID: e.ProducerID, Epoch: e.Epoch}, TxnID: r.txnIDOf(b),
		Sequence: e.FirstSequence, Count: e.Records, Offset: e.Result.BaseOffset, Recognized: e.Result.Outcome == Duplicate, Loss: r.lossOf(e),
	}
}

func responseOf(r *ClientResponse) facts.Response {
	switch {
	case r.Status == Closed:
		return facts.Closed
	case r.Status == Dropped:
		return facts.Dropped
	case r.Status == NotRequested:
		return facts.NotRequested
	case r.Confirmed() || r.Code == duplicateSequence:
		return facts.Success
	}
	return facts.Failure
}

// recordUnread records batches that were sent and never read.
func (j *Journal) recordUnread(req *wire.Request, produce *kmsg.ProduceRequest) {
	r := request{arrival: j.arrivalOf(req), req: req, responded: time.Now(), slowRule: firedRules(req.Conn.DroppedBy())}
	if slow, ok := req.Conn.Memo.(*slowResponse); ok && r.slowRule == "" { // the client did not wait any longer
		r.slowRule = slow.rule
	}
	r.setProduce(produce)
	j.withLock(func() { j.numberLocked(&r) })
	for i := range req.Batches {
		b, e := &req.Batches[i], Event{}
		e.begin(KindBatch, req, "Produce", r.responded)
		e.setBatch(b)
		if e.Response.Status = Closed; produce.Acks == 0 {
			e.Response.Status = NotRequested
		}
		q := hashedBatch{batch: b}
		j.withLock(func() {
			if r.state != j.state || b.Err != nil {
				return
			}
			if p := j.partitionLocked(b.Topic, b.Partition); p != nil {
				q.Delivery, q.ledger, j.state.history.disturbed = r.deliveryOf(p, b, &e), p.ledger, true
			}
		})
		if q.ledger == nil {
			continue
		}
		r.state.hash(&q)
		j.withLock(func() {
			if r.state == j.state {
				j.addDeliveryLocked(&q.Delivery)
			}
		})
	}
}

// readBack returns the records that the log has at the offset of a batch, nil if it cannot be read any more.
func (d *deliveries) readBack(ctx context.Context, at *facts.Delivery) (records []facts.Record) {
	ctx = context.WithoutCancel(ctx) // the log is read also after a crash
	log := d.journal.ReadBack(at.Topic.Name, false)
	log.EachBatch(ctx, at.Number, at.Offset, at.Offset+1, func(b *kmsg.RecordBatch, raw []byte) error { // then records is nil
		if found, err := facts.ReadRecords(raw, b.NumRecords, d.state.criteria.IdentityOf(at.Topic.Name)); err == nil {
			records = found
		}
		return nil
	})
	return records
}

// firedRules is the fault rules that fired on a request, as one text.
func firedRules(fired []wire.Firing) string { return strings.Join(rulesOn(fired, nil), "; ") }
