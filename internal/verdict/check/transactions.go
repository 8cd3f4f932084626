package check

import (
	"cmp"
	"hash/maphash"
	"maps"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// A TxnState is what a client did with a transaction, and what it was informed. The log may say otherwise.
type TxnState uint8

// The states of a transaction.
const (
	Open         TxnState = iota // it sent no EndTxn
	Fenced                       // no EndTxn, and the transactional id was initialized again
	Aborted                      // it asked to abort, and never to commit
	CommitFailed                 // it asked to commit, and got no success
	Committed
)

// A Transaction is a transaction as its client sees it: the requests of one producer epoch up to EndTxn.
type Transaction struct {
	ID      string
	State   TxnState
	Began   time.Time
	Commit  *facts.Exchange // the last request to commit, nil for none
	Abort   *facts.Exchange // the last request to abort, nil for none
	Delayed *facts.Exchange // an EndTxn request of an earlier transaction that was still in flight, nil for none
	Rule    string          // the first fault rule on a request that got no success in time

	AbortedByHand bool // see facts.ManualAbort

	batches  []*batch
	requests []*facts.TxnRequest
	offsets  map[facts.Input]int64
	failing  map[step]bool // requests whose last attempt got no success in time
	fate     facts.Fate    // as far as the requests show it
	disowned bool          // after the request to commit, the client asked to abort or started again
	readBack bool          // OffsetFetch showed the client its offsets
	resumed  bool          // it may have begun before the broker's start, and have records that the history lacks
	redone   bool          // a later transaction asked to commit the same offsets
}

// A step is a request of a transaction with its retries.
type step struct {
	op        facts.TxnOp
	partition facts.Partition // of a batch
	sequence  int32
}

// troubled reports whether the client had a reason to give the transaction up.
func (x *Transaction) troubled() bool { return len(x.failing) > 0 || x.State == Fenced }

func (x *Transaction) attempt(s step, e *facts.Exchange) {
	if e.Response == facts.Success && e.Took() < AppTimeout {
		delete(x.failing, s)
		return
	}
	if x.failing == nil {
		x.failing = map[step]bool{}
	}
	x.failing[s], x.Rule = true, cmp.Or(x.Rule, e.Rule)
}

// A coordinator follows the requests of one transactional id.
type coordinator struct {
	current map[facts.Producer]*Transaction
	active  []*Transaction                     // the last ones of each producer since the last InitProducerId
	slowEnd map[facts.Producer]*facts.Exchange // the EndTxn request that was answered last
	seen    bool                               // the history has an earlier transaction or InitProducerId
}

// findTransactions groups the batches and the requests of each transactional id.
func (c *checker) findTransactions(batches []*batch) {
	ids := map[string]*coordinator{}
	of := func(id string) *coordinator {
		if ids[id] == nil {
			ids[id] = &coordinator{current: map[facts.Producer]*Transaction{}, slowEnd: map[facts.Producer]*facts.Exchange{}}
		}
		return ids[id]
	}
	produceUntil := func(e *facts.Exchange) {
		for ; len(batches) > 0 && (e == nil || batches[0].Compare(e) < 0); batches = batches[1:] {
			if b := batches[0]; b.TxnID != "" {
				b.txn = c.join(of(b.TxnID), b.TxnID, b.Producer, &b.Exchange, false)
				b.txn.batches = append(b.txn.batches, b)
				b.txn.attempt(step{partition: b.Partition, sequence: b.Sequence}, &b.Exchange)
			}
		}
	}
	requests := make([]*facts.TxnRequest, len(c.TxnRequests))
	for i := range requests {
		requests[i] = &c.TxnRequests[i]
	}
	slices.SortFunc(requests, func(a, b *facts.TxnRequest) int { return a.Compare(&b.Exchange) })
	for _, r := range requests {
		produceUntil(&r.Exchange)
		k := of(r.TxnID)
		if r.Op == facts.OpInit {
			k.initialize(r)
			continue
		}
		ends := r.Op == facts.OpCommit || r.Op == facts.OpAbort
		c.join(k, r.TxnID, r.Producer, &r.Exchange, ends).add(r)
		if slow := k.slowEnd[r.Producer]; ends && r.Done && (slow == nil || r.Responded.After(slow.Responded)) {
			k.slowEnd[r.Producer] = &r.Exchange
		}
		for _, at := range r.Offsets {
			if c.groupsOf[r.TxnID] == nil {
				c.groupsOf[r.TxnID] = map[string]bool{}
			}
			c.groupsOf[r.TxnID][at.Group] = true
		}
	}
	produceUntil(nil)
	c.findManualAborts()
}

// findManualAborts marks the last transaction that had begun before each abort by hand.
func (c *checker) findManualAborts() {
	for _, abort := range c.ManualAborts {
		for _, x := range slices.Backward(c.txns) {
			if x.ID == abort.TxnID && !x.Began.After(abort.Asked) {
				x.AbortedByHand = true
				break
			}
		}
	}
}

// join returns the transaction that a request belongs to, which may be a new one.
func (c *checker) join(k *coordinator, id string, p facts.Producer, e *facts.Exchange, ends bool) *Transaction {
	x := k.current[p]
	if x != nil && (ends || x.State == Open || x.State == Fenced) {
		return x
	}
	x = &Transaction{ID: id, Began: e.Arrived, fate: facts.Undecided, resumed: c.Resumed && !k.seen}
	k.seen = true
	if slow := k.slowEnd[p]; slow != nil && slow.Responded.After(e.Arrived) {
		x.Delayed = slow
	}
	k.active = append(slices.DeleteFunc(k.active, func(y *Transaction) bool { return y.State != Open }), x)
	k.current[p], c.txns = x, append(c.txns, x)
	return x
}

func (k *coordinator) initialize(r *facts.TxnRequest) {
	for _, x := range k.active {
		if x.requests = append(x.requests, r); x.State != Open {
			x.disowned = true
		} else if r.Done {
			x.State = Fenced
		}
		if r.Done && x.fate == facts.Undecided {
			x.fate = facts.Aborted
		}
	}
	if r.Done {
		k.active, k.seen = nil, true
	}
}

func (x *Transaction) add(r *facts.TxnRequest) {
	x.requests = append(x.requests, r)
	if r.Op == facts.OpAbort {
		x.Abort = &r.Exchange
	} else {
		x.attempt(step{op: r.Op}, &r.Exchange)
	}
	for _, at := range r.Offsets {
		if x.offsets == nil {
			x.offsets = map[facts.Input]int64{}
		}
		x.offsets[at.Input] = at.Offset
	}
	switch {
	case r.Op == facts.OpCommit && r.Response == facts.Success:
		x.State, x.Commit = Committed, &r.Exchange
	case r.Op == facts.OpCommit && (x.State != Committed || Late(x.Commit)):
		x.State, x.Commit = CommitFailed, &r.Exchange
	case r.Op == facts.OpAbort && x.Commit == nil:
		x.State = Aborted
	case r.Op == facts.OpAbort:
		x.disowned = true
	}
	switch {
	case !r.Done || x.fate != facts.Undecided:
	case r.Op == facts.OpCommit:
		x.fate = facts.Visible
	case r.Op == facts.OpAbort:
		x.fate = facts.Aborted
	}
}

// findReadBack finds the transactions that were done again, and those whose client learned from the offsets of its group that they were committed.
func (c *checker) findReadBack() {
	seed, later := maphash.MakeSeed(), map[uint64]bool{}
	for _, x := range slices.Backward(c.txns) {
		var sum uint64
		for in, offset := range x.offsets {
			at := facts.Position{Input: in, Offset: offset}
			sum += maphash.Comparable(seed, at)
			x.readBack = x.readBack || x.Commit != nil && c.offsetRead[at].After(x.Commit.Arrived)
		}
		if x.redone = len(x.offsets) > 0 && later[sum]; x.redone {
			x.readBack = false
		}
		later[sum] = later[sum] || x.Commit != nil
	}
}

// wentOn reports whether a consumer group of the transactional id committed offsets after x began.
func (c *checker) wentOn(x *Transaction) bool {
	for group := range c.groupsOf[x.ID] {
		if c.committedAt[group].After(x.Began) {
			return true
		}
	}
	return false
}

// uncommitted judges a record whose last transaction was not committed, and of which no equal one was sent later.
// The guess "same key": it is lost if the group went on, the input was not read again, and the key never came again. With an identity that
// is a fact.
func (c *topicChecker) uncommitted(s *Send) (kind string, guess bool, doubt string) {
	x := s.Txn
	groups, wentOn, keyAgain := c.groupsOf[x.ID], c.wentOn(x), c.keyAgain(s, x.Began)
	switch {
	case (wentOn || groups == nil && (x.troubled() || s.belief != withdrawn)) && c.readAgain(x.Began, groups) || x.redone:
		if keyAgain && !s.Identified {
			return "", false, ""
		}
	case x.State == CommitFailed && wentOn && !s.Identified && (keyAgain || s.Key == 0): // the program may have kept its input in memory
	case s.belief != withdrawn && s.Fate == facts.Absent:
		return Missing, false, ""
	case s.belief != withdrawn:
		return NeverCommitted, false, ""
	case x.troubled() && wentOn && (s.Identified || s.Key != 0 && !keyAgain):
		return NeverCommitted, !s.Identified, ""
	case !x.troubled() && (!wentOn || c.FirstFault.IsZero()): // under a fault, a request may have failed before it arrived
		return "", false, ""
	}
	return "", false, DoubtAborted
}

// mayHaveDroppedInput reports whether a transaction without batches has failed, and its group went on without it.
func (c *checker) mayHaveDroppedInput(x *Transaction) bool {
	if len(x.batches) > 0 {
		return false // uncommitted judges its records
	}
	if !x.troubled() || x.State == Committed {
		return false // it has not failed
	}
	return c.wentOn(x) && !c.isInputSentAgain(x)
}

// checkTransactions adds the doubts that no record shows: a transaction that failed before its first record while its group went on, and
// one that committed records for input that had been committed before.
func (c *checker) checkTransactions() {
	written := map[string]map[facts.Topic]bool{} // by transactional id
	for _, x := range c.txns {
		for _, b := range x.batches {
			if written[x.ID] == nil {
				written[x.ID] = map[facts.Topic]bool{}
			}
			written[x.ID][b.Topic] = true
		}
	}
	farthest := map[facts.Input]int64{}
	for _, x := range c.txns {
		if c.mayHaveDroppedInput(x) {
			for name := range written[x.ID] {
				d := c.topic(name).doubt(DoubtAborted, 0, nil)
				d.Resumed = d.Resumed || x.resumed
			}
		}
		if x.fate != facts.Visible {
			continue
		}
		stale := len(x.offsets) > 0 && len(x.batches) > 0
		for in, offset := range x.offsets {
			stale, farthest[in] = stale && offset <= farthest[in], max(offset, farthest[in])
		}
		for _, g := range c.result.Groups {
			if stale && g.ReadAgain > 0 && slices.ContainsFunc(slices.Collect(maps.Keys(x.offsets)), g.reads) {
				c.doubtReadAgain(g)
			}
		}
	}
}
