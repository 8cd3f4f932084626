package journal

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// duplicateSequence is an error that clients treat as a success.
var duplicateSequence = kerr.DuplicateSequenceNumber.Code

func (j *Journal) produce(ctx context.Context, req *wire.Request, produce *kmsg.ProduceRequest) (reply wire.Reply) {
	if req.Unread {
		j.judgeUnread(req, produce)
		return dropped(req)
	}
	if id := produce.TransactionID; id != nil {
		j.endEarly(ctx, *id, nil)
	}
	d := deliveries{journal: j, request: j.arrive(req, j.arrivalOf(req), produce.TransactionID)}
	defer d.leave()
	if req.Dropped {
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
	d.setResponse(ctx, d.req.Body.(*kmsg.ProduceRequest).Acks, reply)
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
func (j *Journal) arrive(req *wire.Request, a arrival, transactional *string) *request {
	j.mu.Lock()
	defer j.mu.Unlock()
	r := j.inFlight.add(req, a, j.state)
	if j.state.beganAfter(req) { // it has waited on its connection since before the reset
		r.state = new(state)
		return r
	}
	for i := range req.Batches {
		b := &req.Batches[i]
		b.Attempt = 1
		if p := j.partitionLocked(b.Topic, b.Partition); p != nil && b.Err == nil {
			r.partition, r.sent = p, j.state.attempt(p, b, req.Client)
			b.Attempt = int(r.sent.attempts)
			r.inDoubt = r.inDoubt || p.tracked.InDoubt()
		}
	}
	if transactional != nil {
		r.txn = j.transactionLocked(*transactional, req, a.at)
		r.txnEnded = r.txn.Ended
		for i := range req.Batches {
			b := &req.Batches[i]
			if p := j.partitionLocked(b.Topic, b.Partition); p != nil && b.Err == nil {
				j.state.sentBatch(p, b, req.Client).arrivedIn(r.txn)
			}
		}
	}
	return r
}

func (j *Journal) transactionLocked(id string, req *wire.Request, arrived time.Time) *verdict.Transaction {
	by, retry := verdict.Writer{Transactional: id}, true
	if len(req.Batches) > 0 && req.Batches[0].Err == nil {
		b := &req.Batches[0]
		by.ProducerID, by.Epoch, retry = b.Header.ProducerID, b.Header.ProducerEpoch, b.Attempt != 1
	}
	return j.tracker.Write(by, arrived, retry)
}

// deliveries are the batches of a Produce request. An EndTxn request has none.
type deliveries struct {
	*request // nil once it is no longer in flight
	journal  *Journal
	searched bool // the result is from the log, see judgeLater
}

// An uncertainBatch is a batch whose records have to be judged one by one.
type uncertainBatch struct {
	earlierDelivery
	batch    *wire.Batch
	delivery verdict.Delivery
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
			j.inFlight.reorderUntil(later.responded.Add(verdict.ReconnectTime))
			j.tracker.BrokerCrashed(later.responded, "")
		}
	})
	go func() {
		defer later.leave()
		reply.Result = reply.FindResult(later.req)
		j.withLock(func() {
			j.inFlight.searching--
			j.inFlight.reorderUntil(time.Now().Add(slowTime))
		})
		later.judge(context.Background(), &reply)
	}()
}

// judge records every batch. The records of uncertain batches are hashed without the lock.
func (d *deliveries) judge(ctx context.Context, reply *wire.Reply) {
	if d.status == Closed && len(reply.Fired) > 0 && len(d.req.Batches) > 0 && d.req.Batches[0].Header.ProducerID < 0 {
		d.doubtResponses(ctx, firedRules(reply.Fired))
	}
	uncertain := d.record(reply)
	for _, q := range uncertain {
		records, err := d.state.criteria.IdentityOf(q.batch.Topic).HashRecords(q.batch.Raw, q.batch.Header.NumRecords)
		if err != nil {
			records = verdict.Unreadable(&q.batch.Header)
		}
		differ := false
		if q.delivery.RetryOfAborted = q.aborted; q.aborted {
			differ = records.Compare(&verdict.Records{}) // readers see none of them
		} else if q.compareLog {
			if stored, ok := d.readBack(ctx, &q.delivery); ok {
				differ = records.Compare(&stored)
			}
		}
		d.judgeRecords(q, records, differ)
	}
}

// judgeRecords adds the records to the verdict. differ means that the log has other records under the
// same sequence numbers.
func (d *deliveries) judgeRecords(q *uncertainBatch, records verdict.Records, differ bool) {
	j := d.journal
	j.mu.Lock()
	defer j.mu.Unlock()
	q.delivery.RetryConfirmed = q.confirmedSince && !differ
	if q.delivery.RetryConfirmed && !j.tracker.RemembersRetry(&q.delivery, records) {
		return // else it shows why there was a retry
	}
	if d.state == j.state && !slices.Contains(d.deleted, q.delivery.Topic) {
		if p := j.partitionLocked(q.batch.Topic, q.batch.Partition); differ && p != nil {
			if sent := j.state.sentBatch(p, q.batch, d.req.Client); sent != nil {
				sent.acknowledged, sent.crc = 0, 0 // both belong to the records of this request, which are not stored
			}
		}
		if u := q.unread; u != nil {
			first := q.delivery // the earlier delivery, just before this one
			first.Connection, first.Offset, first.Response, first.Code, first.Rule = u.Connection, u.Offset, verdict.Closed, 0, u.Rule
			first.Arrived = first.Arrived.Add(-time.Nanosecond)
			first.GiveUp, first.Responded = first.Arrived, first.Arrived
			j.tracker.AddEarlier(first, d.txn, records)
		}
		oldest := time.Time{}
		if j.inFlight.mayReorder(d.request) {
			oldest = j.inFlight.requests[0].at
		}
		j.tracker.Add(q.delivery, d.txn, records, oldest)
	}
}

// record writes an event for each batch and counts it. It returns the batches that may be lost, and
// the batches that may be copies of others.
func (d *deliveries) record(reply *wire.Reply) (uncertain []*uncertainBatch) {
	j, req := d.journal, d.req
	var results, responses partitionResponses
	same := results.init(reply.Result) == responses.init(reply.Response)
	j.mu.Lock()
	defer j.mu.Unlock()
	if d.state != j.state {
		return nil // the journal was reset meanwhile
	}
	if d.slow {
		d.noticeClose(req.Conn)
		j.inFlight.reorderUntil(d.responded.Add(slowTime))
	}
	if len(req.Batches) > 1 {
		if d.failure = responses.firstError(); d.failure != 0 {
			d.failedBy = firedRules(reply.Fired)
		}
	}
	d.firedAfter = len(reply.Fired) > 0 && reply.Fired[0].After
	judgeAll := d.inDoubt || j.inFlight.mayReorder(d.request)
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
		if q := d.recordLocked(b, e, judgeAll, result != nil && result.LogAppendTime >= 0); q != nil {
			uncertain = append(uncertain, q)
		}
		j.addLocked(e)
	}
	if len(uncertain) == 0 {
		j.inFlight.remove(d.request)
		d.request = nil
	}
	return uncertain
}

// recordLocked counts the event of a batch. It returns the batch if it may be lost, or a copy of another. hasTime means
// that the response has a time, as for retries and for topics with LogAppendTime.
func (d *deliveries) recordLocked(b *wire.Batch, e *Event, judgeAll, hasTime bool) (q *uncertainBatch) {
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
	if e.Result.Outcome == Accepted {
		p.appended(e.Result.BaseOffset, e.Result.BaseOffset+int64(e.Records))
	}
	var k earlierDelivery
	shown := Outcome("")                                               // by the event, if another one counts
	if e.Result.Outcome == Accepted && e.Result.BaseOffset < p.start { // a retry of a batch from before the reset
		e.Result.Outcome, k.compareLog = Duplicate, true
	} else if sent != nil {
		k, shown = sent.record(e, d.request, hasTime)
	} else {
		k.confirmedSince = s.wentOn(p, &b.Header)
		if k.confirmedSince && d.searched && e.Result.Outcome == Accepted {
			e.Result.Outcome = Duplicate // the retry was counted
		}
	}
	if d.journal.options.Shared && e.Result.Outcome == Accepted && shown != Duplicate && e.Response.Confirmed() && b.Err == nil {
		produce, ok := d.req.Body.(*kmsg.ProduceRequest)
		p.confirm(&b.Header, e.Result.BaseOffset, e.Node, ok && produce.Acks == 1, d.at, d.responded)
	}
	count(&p.tracked.Counts, e)
	// While a request is slow, the first delivery of a batch may not be recorded yet. The response to a retry has a time.
	k.compareLog = k.compareLog || judgeAll && hasTime && e.Attempt > 1 && e.ProducerID >= 0 && e.Result.Outcome == Accepted
	othersFailed := d.failure != 0 && e.Response.Confirmed() && (e.ProducerID < 0 || !verdict.IsRetriable(d.failure))
	if b.Err == nil && e.Result.Outcome != Unknown && (judgeAll || k != earlierDelivery{} || othersFailed || !e.needsNoRetry()) {
		q = &uncertainBatch{earlierDelivery: k, batch: b, delivery: deliveryOf(e, d.at, d.giveUp(), d.responded)}
		q.delivery.Rule = cmp.Or(q.delivery.Rule, d.slowRule)
		// If one batch was not stored, the broker would reject the next one. Only librdkafka relies on that (rd_kafka_dr_implicit_ack).
		software := d.req.Software
		q.delivery.ConfirmsEarlier = strings.Contains(software, "rdkafka") || strings.HasPrefix(software, "confluent-kafka-")
		if othersFailed {
			q.delivery.OthersFailed, q.delivery.Code, q.delivery.OthersRule = true, d.failure, d.failedBy
		}
	}
	if d.txn != nil && e.Result.Outcome == Accepted {
		d.appendedLocked(e, k.aborted)
	}
	if shown != "" {
		e.Result.Outcome = shown
	}
	return q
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

// appendedLocked counts an appended batch for its transaction. If aborted is set, the log has the batch of an aborted transaction instead.
func (d *deliveries) appendedLocked(e *Event, aborted bool) {
	x, t := d.txn, d.journal.tracker
	if !aborted && (t.Fenced(x) || x.Aborted && !x.Abandoned && d.firedAfter && !d.txnEnded) { // the batch was stored before the abort
		t.Topic(e.Topic).Counts.Aborted += uint64(e.Records)
	} else if aborted || x.Abandoned || x.Aborted || d.txnEnded {
		x = t.Leftover(x)
	}
	if !aborted {
		d.txn = x
	}
	stored := deliveryOf(e, d.at, d.giveUp(), d.responded)
	x.Appended(&stored, int(e.Records))
}

// deliveryOf returns the part of an event that the verdict needs.
func deliveryOf(e *Event, arrived, giveUp, responded time.Time) verdict.Delivery {
	return verdict.Delivery{
		Topic: e.Topic, Partition: e.Partition, Client: e.Client, Connection: e.Connection,
		ProducerID: e.ProducerID, Epoch: e.Epoch, Sequence: e.FirstSequence,
		Arrived: arrived, GiveUp: giveUp, Responded: responded,
		Offset: e.Result.BaseOffset, Response: responseOf(&e.Response), Code: e.Response.Code, Rule: e.rule(),
	}
}

func responseOf(r *ClientResponse) verdict.Response {
	switch {
	case r.Status == Closed:
		return verdict.Closed
	case r.Status == Dropped:
		return verdict.Dropped
	case r.Status == NotRequested:
		return verdict.NotRequested
	case r.Confirmed() || r.Code == duplicateSequence:
		return verdict.Success
	}
	return verdict.Failure
}

// judgeUnread judges batches that were sent and never read.
func (j *Journal) judgeUnread(req *wire.Request, produce *kmsg.ProduceRequest) {
	a, now := j.arrivalOf(req), time.Now()
	if j.wasResetAfter(req) {
		return
	}
	a.noticeClose(req.Conn)
	rule := firedRules(req.Conn.DroppedBy())
	if slow, ok := req.Conn.Memo.(*slowResponse); ok && rule == "" { // the client did not wait any longer
		rule = slow.rule
	}
	status := Closed
	if produce.Acks == 0 {
		status = NotRequested
	}
	var x *verdict.Transaction
	if id := produce.TransactionID; id != nil {
		j.withLock(func() { x = j.transactionLocked(*id, req, a.at) })
	}
	criteria := j.Criteria()
	for i := range req.Batches {
		b := &req.Batches[i]
		if b.Err != nil || b.Topic == "" {
			continue
		}
		records, err := criteria.IdentityOf(b.Topic).HashRecords(b.Raw, b.Header.NumRecords)
		if err != nil {
			continue
		}
		e := Event{}
		e.begin(KindBatch, req, "Produce", now)
		e.setBatch(b)
		e.Response.Status = status
		j.withLock(func() {
			p := j.partitionLocked(b.Topic, b.Partition)
			if p == nil {
				return
			}
			if sent := j.state.sentBatch(p, b, req.Client); sent != nil && sent.confirmedAfter(a.at, e.CRC) {
				return
			}
			d := deliveryOf(&e, a.at, a.giveUp(), now)
			d.Rule = rule
			j.tracker.Add(d, x, records, time.Time{})
		})
	}
}

// unreadTime is how old a response may be that a client has not read when its connection is closed.
const unreadTime = 10 * time.Millisecond

// doubtResponses notes that a client without idempotence may not have read the last responses on its connection, because a
// fault rule has closed it. kafkajs fails to write its next request then, and sends everything again.
func (d *deliveries) doubtResponses(ctx context.Context, rule string) {
	j := d.journal
	var last []verdict.Delivery
	j.withLock(func() {
		if j.inFlight.mayReorder(d.request) {
			return // other copies may follow, which say more
		}
		for _, e := range d.state.events.ring {
			if e.Connection == d.req.Conn.ID && e.Result.Outcome == Accepted && e.Response.Confirmed() && d.responded.Sub(e.Time) < unreadTime {
				unread := deliveryOf(&e, e.Time, d.responded, d.responded)
				unread.Rule = rule
				last = append(last, unread)
			}
		}
	})
	for _, unread := range last {
		records, ok := d.readBack(ctx, &unread)
		j.withLock(func() {
			if ok && d.state == j.state && !slices.Contains(d.deleted, unread.Topic) {
				j.tracker.AddUnread(unread, records)
			}
		})
	}
}

// readBack returns the records that the log has at the offset of a batch. It fails if the log cannot be read any more.
func (d *deliveries) readBack(ctx context.Context, at *verdict.Delivery) (records verdict.Records, ok bool) {
	ctx = context.WithoutCancel(ctx) // the log is read also after a crash
	log := d.journal.ReadBack(at.Topic, false)
	log.EachBatch(ctx, at.Partition, at.Offset, at.Offset+1, func(b *kmsg.RecordBatch, raw []byte) (err error) { //nolint:errcheck // then ok is false
		records, err = d.state.criteria.IdentityOf(at.Topic).HashRecords(raw, b.NumRecords)
		ok = err == nil
		return err
	})
	return records, ok
}

// firedRules is the fault rules that fired on a request, as one text.
func firedRules(fired []wire.Firing) string { return strings.Join(rulesOn(fired, nil), "; ") }
