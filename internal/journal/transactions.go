package journal

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/fencepostmq/fencepost/internal/readback"
	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// offsetsIn returns the offsets that a transaction commits. A client that reads them back later knows that the transaction
// was committed, see verdict.Tracker.OffsetsRead.
func offsetsIn(r *kmsg.TxnOffsetCommitRequest) verdict.Offsets {
	all := make(verdict.Offsets)
	for _, t := range r.Topics {
		for _, p := range t.Partitions {
			all[verdict.GroupPartition{Group: r.Group, Topic: t.Topic, Partition: p.Partition}] = p.Offset
		}
	}
	return all
}

// writerOf returns the producer of a request that changes a transaction, else the zero value.
func writerOf(body kmsg.Request) verdict.Writer {
	switch r := body.(type) {
	case *kmsg.AddPartitionsToTxnRequest:
		return verdict.Writer{Transactional: r.TransactionalID, ProducerID: r.ProducerID, Epoch: r.ProducerEpoch}
	case *kmsg.AddOffsetsToTxnRequest:
		return verdict.Writer{Transactional: r.TransactionalID, ProducerID: r.ProducerID, Epoch: r.ProducerEpoch}
	case *kmsg.EndTxnRequest:
		return verdict.Writer{Transactional: r.TransactionalID, ProducerID: r.ProducerID, Epoch: r.ProducerEpoch}
	case *kmsg.TxnOffsetCommitRequest:
		return verdict.Writer{Transactional: r.TransactionalID, ProducerID: r.ProducerID, Epoch: r.ProducerEpoch}
	}
	return verdict.Writer{}
}

func (j *Journal) fetched(client string, connection int64, r *kmsg.FetchRequest) {
	by := verdict.Consumer{Client: client, Connection: connection, Uncommitted: r.IsolationLevel == 0}
	j.mu.Lock()
	defer j.mu.Unlock()
	open := j.tracker.WithInput()
	for i := range r.Topics {
		for k := range r.Topics[i].Partitions {
			p := &r.Topics[i].Partitions[k]
			j.tracker.Fetched(by, r.Topics[i].Topic, p.Partition, p.FetchOffset, open)
		}
	}
}

// delivered records how far a consumer may have read.
func (j *Journal) delivered(connection int64, r *kmsg.FetchResponse) {
	j.mu.Lock()
	defer j.mu.Unlock()
	open := j.tracker.WithInput()
	for i := range r.Topics {
		for k := range r.Topics[i].Partitions {
			if p := &r.Topics[i].Partitions[k]; len(p.RecordBatches) > 0 {
				end := p.HighWatermark
				if p.LastStableOffset >= 0 {
					end = p.LastStableOffset
				}
				j.tracker.Delivered(connection, r.Topics[i].Topic, p.Partition, end, open)
			}
		}
	}
}

// snapshot returns a copy of a transaction for reading the log, because later requests change the original.
func (j *Journal) snapshot(x *verdict.Transaction) (c *verdict.Transaction) {
	j.withLock(func() { c = x.Clone() })
	return c
}

// committedOffsets returns the offsets in a response. Since version 8 a request can name several groups.
func committedOffsets(group string, r *kmsg.OffsetFetchResponse) verdict.Offsets {
	all := make(verdict.Offsets)
	for _, t := range r.Topics {
		for _, p := range t.Partitions {
			all[verdict.GroupPartition{Group: group, Topic: t.Topic, Partition: p.Partition}] = p.Offset
		}
	}
	for _, g := range r.Groups {
		for _, t := range g.Topics {
			for _, p := range t.Partitions {
				all[verdict.GroupPartition{Group: g.Group, Topic: t.Topic, Partition: p.Partition}] = p.Offset
			}
		}
	}
	return all
}

// endTxn handles an EndTxn request. If the client does not know for certain that its
// transaction was committed, the records are read back, because they may be written again.
func (j *Journal) endTxn(ctx context.Context, req *wire.Request, r *kmsg.EndTxnRequest) wire.Reply {
	j.endEarly(ctx, r.TransactionalID, nil)
	d := deliveries{journal: j, request: j.arrive(req, j.arrivalOf(req), nil)}
	defer d.leave()
	var x *verdict.Transaction
	j.withLock(func() {
		if d.state == j.state {
			x = j.tracker.Ending(writerOf(r), r.Commit, d.at)
		}
		if x != nil && !r.Commit {
			j.tracker.Aborting(x, j.inFlight.awaitsResponse(x))
		}
	})
	finish := func(d *deliveries, ctx context.Context, reply *wire.Reply) {
		j.finishEndTxn(ctx, d.request, r, x, reply)
	}
	reply := j.next.Handle(ctx, req)
	if reply.Later != nil {
		return d.finishLater(ctx, reply.Later, finish)
	}
	finish(&d, ctx, &reply)
	return reply
}

// finishEndTxn records the result of an EndTxn request for a transaction, nil if that is unknown.
func (j *Journal) finishEndTxn(ctx context.Context, h *request, r *kmsg.EndTxnRequest, x *verdict.Transaction, reply *wire.Reply) {
	req := h.req
	j.recordRequest(req, reply)
	h.setResponse(ctx, 1, reply)
	j.withLock(func() { h.noticeClose(req.Conn) })
	now := h.responded
	done, ok := reply.Result.(*kmsg.EndTxnResponse)
	e := verdict.End{
		Commit: r.Commit, Done: ok && done.ErrorCode == 0, Rejected: ok && done.ErrorCode != 0,
		Response: responseOf(&ClientResponse{Status: h.status, Code: firstError(reply.Response)}),
		Arrived:  h.at, GiveUp: h.giveUp(), Responded: now, Rule: cmp.Or(firedRules(reply.Fired), h.slowRule),
	}

	ctx = context.WithoutCancel(ctx) // the log is read also after a crash
	unknown, early := false, false
	var inDoubt, failed, skipped []*verdict.Transaction
	j.withLock(func() {
		j.changed, e.LastFault = true, j.state.fired[req.Client]
		if e.Done || e.Commit && e.Rejected {
			inDoubt = j.tracker.SettleEarly(r.TransactionalID, x, &e)
		}
		early = e.Done && r.Version < 5 && (x == nil || x.Ended || h.state != j.state)
		if h.state == j.state && x != nil {
			if j.tracker.EndTransaction(x, e) {
				inDoubt = append(inDoubt, x)
			}
			unknown, skipped = j.tracker.Unknown(x), j.tracker.SkippedBy(x)
			if e.Done && e.Commit && !j.options.Shared { // a real cluster may be slow to read, and removes records late
				failed = j.tracker.FailedBefore(x)
			}
		}
		if h.late {
			j.inFlight.reorderUntil(now.Add(slowTime))
		}
	})
	if e.Early = early; early {
		j.endEarly(ctx, r.TransactionalID, &e)
	}
	if unknown {
		j.endFromLog(ctx, x)
	}
	for _, x := range inDoubt {
		j.addInDoubt(ctx, x)
	}
	for _, before := range skipped {
		j.checkKeptInput(ctx, before)
	}
	for _, before := range failed {
		j.checkRepeatedBy(ctx, before, j.snapshot(x))
	}
}

// endEarly ends the open transaction if a delayed EndTxn request has ended it by mistake, see verdict.Tracker.NextOpen.
func (j *Journal) endEarly(ctx context.Context, id string, e *verdict.End) {
	var x *verdict.Transaction
	if j.withLock(func() { x, e = j.tracker.NextOpen(id, e) }); x == nil {
		return
	}
	if m := j.findMarker(ctx, x); m.sameEpoch && m.commit == e.Commit { // else a timeout or InitProducerId wrote the marker
		j.endTransaction(ctx, x, *e)
	}
}

// endFromLog ends a transaction whose client got no response to EndTxn. It reads from the marker in the log whether the
// transaction was committed.
func (j *Journal) endFromLog(ctx context.Context, x *verdict.Transaction) {
	ctx = context.WithoutCancel(ctx) // the log is read also after a crash
	committed := j.findMarker(ctx, x).commit
	now := time.Now()
	j.endTransaction(ctx, x, verdict.End{Commit: committed, Done: true, Response: verdict.Dropped, Arrived: now, GiveUp: now, Responded: now})
}

// endTransaction ends a transaction, and judges its records if the client may not know that they are committed.
func (j *Journal) endTransaction(ctx context.Context, x *verdict.Transaction, e verdict.End) {
	inDoubt := false
	j.withLock(func() { inDoubt = j.tracker.EndTransaction(x, e) })
	if inDoubt {
		j.addInDoubt(ctx, x)
	}
}

// errFound ends the reading of a log.
var errFound = errors.New("found")

// A marker is the control record that ends a transaction in the log (KIP-98).
type marker struct {
	found, commit bool
	sameEpoch     bool // as the records; a timeout, InitProducerId, and EndTxn from version 5 bump the epoch
}

// findMarker returns the marker after the records of a transaction, or the zero value.
func (j *Journal) findMarker(ctx context.Context, x *verdict.Transaction) (m marker) {
	x = j.snapshot(x)
	for _, in := range x.Ranges {
		log := j.ReadBack(in.Topic, false)
		start, end, err := log.Bounds(ctx, in.Partition)
		if err != nil || start > in.Last+1 { // then the first marker may be that of a later transaction
			continue
		}
		err = log.EachBatch(ctx, in.Partition, in.Last+1, end, func(b *kmsg.RecordBatch, raw []byte) error {
			if b.ProducerID != x.ProducerID() || !recordbatch.IsControl(b.Attributes) {
				return nil
			}
			m = marker{found: true, commit: recordbatch.IsCommit(raw), sameEpoch: b.ProducerEpoch == x.Epoch()}
			return errFound
		})
		if errors.Is(err, errFound) {
			break
		}
	}
	return m
}

// addInDoubt judges the records of a transaction that is not certainly committed, although its client may believe it.
func (j *Journal) addInDoubt(ctx context.Context, x *verdict.Transaction) {
	unreadable, _ := j.readTransaction(context.WithoutCancel(ctx), x, j.Criteria().IdentityOf, func(d verdict.Delivery, records verdict.Records) {
		j.withLock(func() { j.tracker.AddInDoubt(x, d, records) })
	})
	j.withLock(func() { j.tracker.SetUnreadable(x, unreadable) })
}

// readTransaction calls yield for each batch of a transaction. It returns the ranges that it could not read completely: those from
// which retention or DeleteRecords has removed records, or all after an error.
func (j *Journal) readTransaction(ctx context.Context, x *verdict.Transaction, id func(topic string) verdict.Identity, yield func(verdict.Delivery, verdict.Records)) (unreadable []verdict.Range, err error) {
	x = j.snapshot(x)
	for _, in := range x.Ranges {
		log, hasFirst := j.ReadBack(in.Topic, false), false
		err := log.EachBatch(ctx, in.Partition, in.First, in.Last+1, func(b *kmsg.RecordBatch, raw []byte) error {
			hasFirst = hasFirst || b.FirstOffset <= in.First
			if b.ProducerID != x.ProducerID() || recordbatch.IsControl(b.Attributes) {
				return nil
			}
			records, err := id(in.Topic).HashRecords(raw, b.NumRecords)
			if err == nil {
				yield(verdict.Delivery{Topic: in.Topic, Partition: in.Partition, Sequence: b.FirstSequence, Offset: b.FirstOffset}, records)
			}
			return err
		})
		if err != nil {
			return x.Ranges, err
		}
		if !hasFirst {
			unreadable = append(unreadable, in)
		}
	}
	return unreadable, nil
}

// ReadLog looks in the log of a real cluster for the records of transactions that were not committed, for equal records, and for
// acknowledged records that were lost. The clients must have ended. It does nothing if nothing has happened since the last call.
func (j *Journal) ReadLog(ctx context.Context) {
	changed := false
	j.withLock(func() { changed, j.changed = j.changed, false })
	if !changed {
		return
	}
	defer j.withLock(func() { j.changed = j.changed || ctx.Err() != nil }) // then not everything was read
	j.checkUncommitted(ctx, true)
	r := j.report(verdict.Query{}, j.AwaitInFlight(ctx), true)
	j.countEqual(ctx, &r, true)
	var written []*partition
	j.withLock(func() {
		for _, p := range j.state.partitions {
			if p.confirmed > 0 {
				written = append(written, p)
			}
		}
	})
	for _, p := range written {
		log, end := j.ReadBack(p.Topic, false), int64(0)
		confirmed := j.checkLeaders(ctx, p, log)
		for began := time.Now(); end < confirmed && ctx.Err() == nil; {
			var err error
			if _, end, err = log.Bounds(ctx, p.Partition); err != nil {
				end = confirmed // the outcome stays open
			} else if end < confirmed && time.Since(began) > replicationTime {
				j.withLock(func() { p.truncate(end) })
				break
			} else if end < confirmed {
				wait(ctx, waitStep)
			}
		}
	}
}

// checkLeaders compares the last batch that each leader confirmed with the log. If the log has another batch there, the next leader did not
// have the records, and another program has written to their offsets. A batch that cannot be read counts as present. checkLeaders returns the
// end offset that the log should have.
func (j *Journal) checkLeaders(ctx context.Context, p *partition, log *readback.Topic) (confirmed int64) {
	var all []lastBatch
	j.withLock(func() { all, p.earlier, p.last, confirmed = append(p.earlier, p.last), nil, lastBatch{}, p.confirmed })
	for i, last := range all {
		if last.end == 0 { // it was checked before
			continue
		}
		log.EachBatch(ctx, p.Partition, last.end-1, last.end, func(b *kmsg.RecordBatch, _ []byte) error { //nolint:errcheck // see above
			if !last.replacedBy(b) {
				return nil
			}
			if start, ok := log.EpochStart(ctx, p.Partition, b.PartitionLeaderEpoch); ok {
				j.withLock(func() { p.tracked.Truncated(p.Partition, max(start, p.first), last.end) })
			}
			return nil
		})
		if ctx.Err() != nil {
			j.withLock(func() { p.earlier = append(p.earlier, all[i:]...) })
			break
		}
	}
	return confirmed
}
