package journal

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict/check"
	"github.com/fencepostmq/fencepost/internal/verdict/facts"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// txnRequestOf returns what a request does to a transaction. Its TxnID is empty for other requests.
func txnRequestOf(body kmsg.Request) facts.TxnRequest {
	of := func(op facts.TxnOp, id string, producer int64, epoch int16) facts.TxnRequest {
		return facts.TxnRequest{Op: op, TxnID: id, Producer: facts.Producer{ID: producer, Epoch: epoch}}
	}
	switch r := body.(type) {
	case *kmsg.AddPartitionsToTxnRequest:
		return of(facts.OpAddPartitions, r.TransactionalID, r.ProducerID, r.ProducerEpoch)
	case *kmsg.AddOffsetsToTxnRequest:
		return of(facts.OpAddOffsets, r.TransactionalID, r.ProducerID, r.ProducerEpoch)
	case *kmsg.TxnOffsetCommitRequest:
		return of(facts.OpOffsets, r.TransactionalID, r.ProducerID, r.ProducerEpoch)
	case *kmsg.EndTxnRequest:
		if r.Commit {
			return of(facts.OpCommit, r.TransactionalID, r.ProducerID, r.ProducerEpoch)
		}
		return of(facts.OpAbort, r.TransactionalID, r.ProducerID, r.ProducerEpoch)
	case *kmsg.InitProducerIDRequest:
		if r.TransactionalID != nil {
			return of(facts.OpInit, *r.TransactionalID, -1, -1)
		}
	}
	return facts.TxnRequest{}
}

// txnOffsets are the offsets that a producer has added to its open transaction.
type txnOffsets struct {
	facts.Producer
	positions []facts.Position
	ending    bool // EndTxn has arrived
}

// transact handles a request that changes a transaction. It is in flight until it is recorded.
func (j *Journal) transact(ctx context.Context, req *wire.Request, fact facts.TxnRequest) wire.Reply {
	d := deliveries{journal: j, request: j.arrive(req, j.arrivalOf(req))}
	defer d.leave()
	var offsets *txnOffsets
	if fact.Op >= facts.OpOffsets && fact.Op != facts.OpInit {
		j.withLock(func() {
			if d.state == j.state {
				offsets = j.offsetsLocked(&fact, req)
			}
		})
	}
	finish := func(d *deliveries, ctx context.Context, reply *wire.Reply) {
		j.recordRequest(d.request, reply)
		j.recordDenial(reply.Result)
		d.setResponse(ctx, 1, reply)
		code := wire.FirstError(reply.Response)
		fact.Exchange = d.exchange(&ClientResponse{Status: d.status, Code: code}, cmp.Or(firedRules(reply.Fired), d.slowRule))
		fact.Done = reply.Result != nil && (reply.Result == reply.Response && code == 0 || wire.FirstError(reply.Result) == 0)
		if done, ok := reply.Result.(*kmsg.InitProducerIDResponse); ok {
			fact.Producer = facts.Producer{ID: done.ProducerID, Epoch: done.ProducerEpoch}
		}
		j.mu.Lock()
		defer j.mu.Unlock()
		if d.recorded = true; d.state == j.state {
			j.recordTxnLocked(&fact, offsets)
		}
	}
	reply := j.next.Handle(ctx, req)
	if reply.Later != nil {
		return d.finishLater(ctx, reply.Later, finish)
	}
	finish(&d, ctx, &reply)
	return reply
}

// offsetsLocked returns the offsets of the transaction that a request has arrived in, nil for none. It does not wait for the response,
// because a fault rule may delay that until the next transaction.
func (j *Journal) offsetsLocked(fact *facts.TxnRequest, req *wire.Request) *txnOffsets {
	all := j.state.txnOffsets
	x := all[fact.TxnID]
	r, adds := req.Body.(*kmsg.TxnOffsetCommitRequest)
	if !adds {
		if x == nil || x.Producer != fact.Producer {
			return nil
		}
		x.ending = true
		return x
	}
	for _, c := range wire.Commits(r, nil, nil) {
		if in, ok := j.inputLocked(c.Group, c.Topic, c.Partition); ok {
			fact.Offsets = append(fact.Offsets, facts.Position{Input: in, Offset: c.Offset})
		}
	}
	if x == nil || x.ending || x.Producer != fact.Producer {
		if x = (&txnOffsets{Producer: fact.Producer}); len(all) < maxProducers || all[fact.TxnID] != nil {
			all[fact.TxnID] = x
		}
	}
	return x
}

func (j *Journal) recordTxnLocked(r *facts.TxnRequest, offsets *txnOffsets) {
	h := &j.state.history
	ends := r.Op == facts.OpCommit || r.Op == facts.OpAbort
	routine := r.Response == facts.Success && !check.Late(&r.Exchange) || r.Retriable() && !ends // such as CONCURRENT_TRANSACTIONS
	h.disturbed, j.changed = h.disturbed || !routine, true
	if r.Op == facts.OpInit && r.Done {
		for l := range j.state.openLedgers {
			for _, x := range l.open {
				h.disturbed = h.disturbed || x.id == r.TxnID
			}
		}
	}
	if r.Done && (ends || r.Op == facts.OpInit) && !j.options.SeesMarkers {
		j.inferMarkersLocked(r)
	}
	j.addTxnRequestLocked(r)
	switch {
	case !r.Done || offsets == nil:
	case r.Op == facts.OpOffsets:
		replaced := func(old facts.Position) bool {
			return slices.ContainsFunc(r.Offsets, func(p facts.Position) bool { return p.Input == old.Input })
		}
		offsets.positions = append(slices.DeleteFunc(offsets.positions, replaced), r.Offsets...)
	case r.Op == facts.OpCommit:
		for _, p := range offsets.positions {
			j.addGroupEventLocked(facts.GroupEvent{Input: p.Input, Kind: facts.Committed, At: r.Arrived, To: p.Offset})
		}
		fallthrough
	default:
		offsets.positions = nil
	}
}

// maxManualAborts is the number of aborts by hand that the history has.
const maxManualAborts = 1000

// AbortedByHand records that a user has aborted a transaction. To the journal, that looks like a timeout otherwise.
func (j *Journal) AbortedByHand(transactionalID string, asked time.Time) {
	j.withLock(func() {
		if h := &j.state.history; len(h.ManualAborts) < maxManualAborts {
			h.ManualAborts = append(h.ManualAborts, facts.ManualAbort{TxnID: transactionalID, Asked: asked})
		}
	})
}
