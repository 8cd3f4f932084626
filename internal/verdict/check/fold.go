package check

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// Fold returns h without the deliveries and transactions that arrived before a request and are settled: their records are
// visible, their client knows it, and they repeat no record that is not settled. Only the guess "one record" and the doubt about
// equal records could still use them. A delivery without records is kept or dropped with its transaction.
func Fold(h *facts.History, log facts.Log, before uint64) (deliveries []facts.Delivery, requests []facts.TxnRequest) {
	c := newChecker(h, log, Truth{})
	all := batchesOf(h.Deliveries)
	c.findTransactions(all)
	keep := c.unsettled(all, before)
	keptTxns, keptRequests := map[*Transaction]bool{}, map[*facts.TxnRequest]bool{}
	for _, x := range c.txns {
		newer := func(r *facts.TxnRequest) bool { return r.Request >= before }
		kept := func(b *batch) bool { return keep[b] }
		if keptTxns[x] = !x.settled() || slices.ContainsFunc(x.requests, newer) || slices.ContainsFunc(x.batches, kept); keptTxns[x] {
			for _, r := range x.requests {
				keptRequests[r] = true
			}
		}
	}
	for _, b := range all {
		if keep[b] || keptTxns[b.txn] {
			deliveries = append(deliveries, *b.Delivery)
		}
	}
	for i := range h.TxnRequests {
		if r := &h.TxnRequests[i]; keptRequests[r] || r.Request >= before {
			requests = append(requests, *r)
		}
	}
	return deliveries, requests
}

// settled reports whether the client learned in time that the transaction was committed, or aborted it without a reason and got its way.
func (x *Transaction) settled() bool {
	return x.State == Committed && !Late(x.Commit) || x.State == Aborted && !x.troubled() && x.fate == facts.Aborted
}

// unsettled returns the batches that Fold has to keep.
func (c *checker) unsettled(all []*batch, before uint64) map[*batch]bool {
	type numbered struct {
		facts.Partition
		facts.Producer
		sequence int32
	}
	attempts := map[numbered][]*batch{}
	for _, b := range all {
		if b.ID >= 0 {
			key := numbered{b.Partition, b.Producer, b.Sequence}
			attempts[key] = append(attempts[key], b)
		}
	}
	keep := map[*batch]bool{}
	wanted := map[uint64]int{} // by hash: how many of the next equal records are kept, because they may be repeats
	for _, b := range all {
		last := b
		if same := attempts[numbered{b.Partition, b.Producer, b.Sequence}]; len(same) > 0 {
			if last = same[len(same)-1]; slices.ContainsFunc(same, func(o *batch) bool { return !haveSameRecords(o, b) }) {
				last = nil
			}
		}
		fate := facts.Visible
		if b.txn != nil && b.txn.State == Aborted {
			fate = facts.Aborted
		}
		open := last == nil || c.fateOf(last) != fate || last.Response != facts.Success && last.Response != facts.NotRequested ||
			Late(&last.Exchange) || b.txn != nil && !b.txn.settled()
		repeats := false
		for i := 0; i < len(b.Records) && (open || len(wanted) > 0); i++ {
			if hash := b.Records[i].Hash; open {
				wanted[hash] += maxCopies + 1
			} else if wanted[hash] > 0 {
				wanted[hash], repeats = wanted[hash]-1, true
			}
		}
		if open || repeats || last.Request >= before {
			keep[b] = true
			for _, o := range attempts[numbered{b.Partition, b.Producer, b.Sequence}] {
				keep[o] = true
			}
		}
	}
	c.keepTwins(all, keep)
	return keep
}

// keepTwins also keeps one stored copy of each record that failed with the same timestamp. Without it, that record would be missing.
func (c *checker) keepTwins(all []*batch, keep map[*batch]bool) {
	type stamped struct {
		hash uint64
		time int64
	}
	failed := map[stamped]bool{}
	for b := range keep {
		for i := 0; c.fateOf(b) != facts.Visible && i < len(b.Records); i++ {
			failed[stamped{b.Records[i].Hash, b.Records[i].Time}] = true
		}
	}
	for _, b := range all {
		for i := 0; len(failed) > 0 && Clean(b.Delivery) && i < len(b.Records); i++ {
			if r := (stamped{b.Records[i].Hash, b.Records[i].Time}); failed[r] {
				keep[b] = true
				delete(failed, r)
			}
		}
	}
}
