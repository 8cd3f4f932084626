package verdict

import (
	"cmp"
	"slices"
	"time"
)

// A Transaction is what a transactional id wrote between two EndTxn requests.
type Transaction struct {
	ID       string  // the transactional id
	Ranges   []Range // what it wrote
	Ended    bool
	Aborted  bool // readers of committed records do not see its records
	TimedOut bool // the broker aborted it, because the client did not end it

	offsets   map[GroupPartition]*inputOffset // that are committed with it
	hasOutput bool                            // another transaction has the output for its input, as far as that was assumed
	number    uint64                          // counts from 1, in the order in which transactions begin
	began     time.Time                       // when its producer began, or the transaction before ended; zero if that is unknown

	// MaybeReprocessed means that a later transaction committed offsets past the input, and its number of records does not show
	// whether it includes the output of this one. The keys then decide.
	MaybeReprocessed bool

	// Abandoned means that the client aborted it, but the broker rejected that: nothing had been written,
	// or an earlier EndTxn request had ended it. Records that are not stored are then not missing.
	Abandoned bool

	// commit is the last EndTxn request, with the client and the producer of the batches. Its
	// Response is Dropped while the transaction is open: a client that starts again does not
	// know about it.
	commit Delivery

	ending             int  // EndTxn requests that are being handled
	requests           int  // EndTxn requests so far
	wantsCommit        bool // the client has sent a request to commit it
	abortRejected      bool // the broker has rejected a request to abort it, as after a timeout
	endedAt            time.Time
	endedEarly         bool // see End.Early
	early              *End // see NextOpen
	unaware            bool // InitProducerId or an abort followed, so the next transaction does not show that the client knows the result
	confirmedByOffsets bool // the client learned from committed offsets that it succeeded

	failures
	assumption
	givenUp    bool                   // the client aborted it after an error: a note instead of a finding
	output     string                 // the topic that its group wrote to when it went past the input, or ""
	lost       map[string]lostRecords // by topic; nil before SetLost
	unreadable bool                   // see SetUnreadable
	searched   bool                   // see FailedBefore
	inDeleted  bool                   // the verdict on a deleted topic depends on how it ends

	notStored int    // records that the broker took for retries of aborted ones
	retriedBy uint64 // number of the last transaction whose batch the broker took for a retry from this one; one finding covers both

	// previous is the transaction before this one, until its first batch arrives.
	previous *Transaction

	// origin is the transaction in which the client sent the batches of a Leftover.
	origin *Transaction
}

// A Writer is a producer with a transactional id.
type Writer struct {
	Transactional string
	ProducerID    int64
	Epoch         int16
}

// openFor returns the transaction of a producer that was open when a request arrived, or that a new producer has aborted. It may
// have ended since, because the request waited on its connection.
func (t *Tracker) openFor(by Writer, arrived time.Time) *Transaction {
	if x := t.fencedBy(by); x != nil {
		return x
	}
	x := t.endedAfter(by.Transactional, arrived)
	if x == nil {
		x = t.Current(by.Transactional)
	}
	if len(x.Ranges) == 0 {
		x.commit.ProducerID, x.commit.Epoch = by.ProducerID, by.Epoch
	}
	return x
}

// A Range is a row of records that a transaction wrote to a partition. Other producers may
// have written between them.
type Range struct {
	Topic       string
	Partition   int32
	First, Last int64 // offsets
	Records     int
	connection  int64 // over which the first batch came
	arrived     time.Time
}

func (x *Transaction) writer() Writer { return Writer{x.ID, x.ProducerID(), x.Epoch()} }

// ProducerID is the producer that wrote the records.
func (x *Transaction) ProducerID() int64 { return x.commit.ProducerID }

// Epoch is the epoch of that producer.
func (x *Transaction) Epoch() int16 { return x.commit.Epoch }

// Write returns the transaction that a batch is part of. The batch may be a retry from the last transaction.
func (t *Tracker) Write(by Writer, arrived time.Time, retry bool) *Transaction {
	x := t.openFor(by, arrived)
	if !retry { // a producer begins a transaction only after it got the response to the last commit
		last := x.previous
		if last != nil && last.ProducerID() == by.ProducerID && last.commit.Response != Failure && !last.endedEarly && !last.Abandoned && !last.unaware {
			last.commit.Response, last.commit.GiveUp = Success, never
		}
		x.previous = nil
	}
	return x
}

// fencedBy returns the transaction of a producer that a new one aborted, nil for none.
func (t *Tracker) fencedBy(by Writer) *Transaction {
	if x := t.fenced[by.Transactional]; x != nil && x.writer() == by {
		return x
	}
	return nil
}

// Fenced reports whether a transaction was aborted because a new producer began.
func (t *Tracker) Fenced(x *Transaction) bool { return x.Aborted && t.fenced[x.ID] == x }

// endedBy returns the newest transaction of a producer that has ended and had begun when a request arrived, nil for none.
func (t *Tracker) endedBy(by Writer, arrived time.Time) *Transaction {
	for _, x := range slices.Backward(t.ended) {
		if x.writer() == by && !x.writtenAfter(arrived) {
			return x
		}
	}
	return nil
}

// writtenAfter reports whether the first record arrived after a request. Then the client sent the request for an earlier transaction.
func (x *Transaction) writtenAfter(arrived time.Time) bool {
	return len(x.Ranges) > 0 && arrived.Before(x.Ranges[0].arrived)
}

// confirmed reports whether the client got a success for the commit in time.
func (x *Transaction) confirmed() bool { return x.commit.Response == Success && !x.commit.Late() }

// WantsAbort reports whether the client tried to abort the transaction, and did not skip its input after an error.
func (x *Transaction) WantsAbort() bool {
	return (x.Abandoned || x.abortFailed()) && !x.skippedAfterError()
}

// abortFailed reports whether the broker rejected an abort and the client never sent a commit. The client may not have received the
// rejection.
func (x *Transaction) abortFailed() bool { return x.abortRejected && !x.wantsCommit }

// skippedAfterError reports whether a request of the transaction failed, and the consumer group went past its input.
func (x *Transaction) skippedAfterError() bool { return len(x.failed) > 0 && len(x.skippedInput()) > 0 }

// mayBeLost reports whether the records of a transaction that is not committed are a finding unless they were written again.
func (x *Transaction) mayBeLost() bool { return !x.givenUp || len(x.skippedInput()) > 0 }

// confirmedFor reports whether the client knew about the commit when it wrote next. A response at the moment when the client
// may have given up counts as read, unless next has the same transactional id.
func (x *Transaction) confirmedFor(next *Transaction) bool {
	return x.confirmed() || x.commit.Response == Success && x.commit.justInTime() && (next == nil || next.ID != x.ID)
}

// Appended counts a batch that was appended.
func (x *Transaction) Appended(d *Delivery, records int) {
	c := &x.commit
	c.ProducerID, c.Epoch, c.Client, c.Connection, c.GiveUp = d.ProducerID, d.Epoch, d.Client, d.Connection, d.Responded
	x.lost, x.unreadable = nil, false
	last := d.Offset + int64(records) - 1
	r := x.rangeIn(d.Topic, d.Partition)
	if r == nil {
		x.Ranges = append(x.Ranges, Range{
			Topic: d.Topic, Partition: d.Partition, First: d.Offset, Last: last, Records: records, connection: d.Connection, arrived: d.Arrived,
		})
		return
	}
	r.First, r.Last, r.Records = min(r.First, d.Offset), max(r.Last, last), r.Records+records
}

// rangeIn returns what the transaction wrote to a partition, or nil.
func (x *Transaction) rangeIn(topic string, partition int32) *Range {
	i := slices.IndexFunc(x.Ranges, func(r Range) bool { return r.Partition == partition && r.Topic == topic })
	if i < 0 {
		return nil
	}
	return &x.Ranges[i]
}

// An End is an EndTxn request with its result.
type End struct {
	Commit    bool
	Done      bool // the broker carried it out
	Rejected  bool // the broker rejected it
	Early     bool // the client had sent it for an earlier transaction, see NextOpen
	Response  Response
	Arrived   time.Time
	GiveUp    time.Time
	Responded time.Time
	Rule      string

	// LastFault is when a fault rule fired last on a request of the client. It may have used up the time that the application waits
	// for the commit.
	LastFault time.Time
}

// Current returns the open transaction of a transactional id, and begins one if there is none.
func (t *Tracker) Current(transactional string) *Transaction {
	x := t.txns[transactional]
	if x != nil && !x.Ended {
		return x
	}
	previous := x
	if x != nil && x.previous != nil { // no batch arrived for x
		previous = x.previous
	}
	x = newTransaction(transactional)
	t.lastNumber++
	x.previous, x.began, x.number = previous, t.began[transactional], t.lastNumber
	t.txns[transactional] = x
	return x
}

func newTransaction(id string) *Transaction {
	return &Transaction{
		ID: id, commit: Delivery{Response: Dropped}, offsets: make(map[GroupPartition]*inputOffset),
		failures: failures{failed: make(map[failedBatch]struct{})},
	}
}

// Leftover returns a new transaction for batches that were found in the log after their own transaction had
// ended. The EndTxn request of a later transaction may have committed or aborted them, so the log has to be read.
func (t *Tracker) Leftover(origin *Transaction) *Transaction {
	x := newTransaction(origin.ID)
	x.Abandoned, x.origin = true, origin
	t.replaced = append(t.replaced, x)
	return x
}

// Ending returns the transaction that an EndTxn request of a producer is about to end, nil for none.
func (t *Tracker) Ending(by Writer, commit bool, arrived time.Time) *Transaction {
	x := t.endedAfter(by.Transactional, arrived)
	if x == nil || x.writer() != by {
		x = cmp.Or(t.fencedBy(by), x, t.txns[by.Transactional])
	}
	if x != nil && x.ProducerID() == by.ProducerID && x.Epoch() > by.Epoch { // of a successor
		x = t.endedBy(by, arrived)
	} else if x != nil && x.writtenAfter(arrived) {
		x = cmp.Or(t.endedBy(by, arrived), x)
	}
	if x == nil {
		return nil
	}
	if next := t.txns[by.Transactional]; next != nil && x.Ended {
		next.early = &End{Commit: commit, Done: true, Early: true, Response: Closed}
	}
	x.ending++
	x.requests++
	x.wantsCommit = x.wantsCommit || commit
	return x
}

// EndTransaction records the result of an EndTxn request. inDoubt means that the transaction was
// committed and that the client may not know it. Then the records have to be added with AddInDoubt.
func (t *Tracker) EndTransaction(x *Transaction, e End) (inDoubt bool) {
	x.ending = max(0, x.ending-1)
	if t.Fenced(x) && e.Commit && !e.Done {
		delete(t.fenced, x.ID)
		x.givenUp = false // its client wanted to commit it
	}
	if x.Ended && !x.Aborted && e.Commit && x.commit.Response == Success && e.Arrived.After(x.commit.Responded) {
		x.commit.Response = Closed // else the client would not have sent it again
	}
	if x.Ended && !e.Commit && x.commit.Response != Success && e.Arrived.After(x.commit.Arrived) {
		x.unaware = true
	}
	if x.Aborted && e.Commit { // a delayed request
		x.commit.Rule = cmp.Or(x.commit.Rule, e.Rule)
	}
	switch {
	case x.Ended && (x.Aborted || !e.Commit || !x.endedEarly && e.Arrived.Before(x.commit.Arrived)):
		return false // the client goes by the last request that it sent
	case !e.Done:
		x.commit.Rule = cmp.Or(e.Rule, x.commit.Rule)
		x.abortRejected = x.abortRejected || e.Rejected && !e.Commit
		x.Abandoned = x.Abandoned || e.Rejected && e.Response == Failure && !e.Commit && !x.wantsCommit
		if x.Abandoned && len(x.Ranges) == 0 {
			x.givenUp = !x.wantsCommit && len(x.failed) > 0
			x.commit.Responded = e.Responded
			t.end(x, true)
			if x.givenUp && len(t.replaced) < maxEnded { // its input may be skipped
				t.replaced = append(t.replaced, x)
			}
		}
		return false
	}
	if x.Abandoned && len(x.Ranges) > 0 && e.Response == Dropped { // found in the log
		e.Arrived = x.Ranges[0].arrived
		e.GiveUp, e.Responded = e.Arrived, e.Arrived
	}
	if e.Early { // just after its last record, because the next one may have arrived since
		e.Arrived, e.GiveUp, e.Responded = x.commit.GiveUp, x.commit.GiveUp, x.commit.GiveUp
	}
	if !x.Ended && !x.endedAt.IsZero() && x.endedAt.Before(e.GiveUp) {
		e.GiveUp = x.endedAt // its client did not wait for the response
	}
	late := !e.Early && !e.Responded.Before(e.GiveUp)
	if slow := e.LastFault.After(x.began) && e.Responded.Sub(x.began) >= Patience; (x.requests > 1 || slow) && !late {
		e.GiveUp = e.Responded // it may have given up just before
	}
	repeated := x.Ended
	c := &x.commit
	c.Response, c.Arrived, c.GiveUp, c.Responded, c.Rule = e.Response, e.Arrived, e.GiveUp, e.Responded, cmp.Or(e.Rule, c.Rule)
	x.endedEarly = e.Early
	t.end(x, !e.Commit)
	x.givenUp = !e.Commit && !x.wantsCommit && (len(x.failed) > 0 || t.fenced[x.ID] == x)
	if !e.Commit && x.wantsCommit || x.givenUp && len(t.replaced) < maxEnded {
		t.replaced = append(t.replaced, x)
	}
	if e.Commit && late && c.Response == Success {
		counted := make(map[*Tracked]bool)
		for i := range x.Ranges {
			if topic := t.topics[x.Ranges[i].Topic]; topic != nil && !counted[topic] {
				topic.countLate(c.Responded.Sub(c.Arrived))
				counted[topic] = true
			}
		}
	}
	return !repeated && !x.Aborted && !x.confirmed()
}

// Unknown reports whether the transaction has ended although no request shows whether it was
// committed. The caller then reads the log and calls EndTransaction.
func (t *Tracker) Unknown(x *Transaction) bool { return t.txns[x.ID] != x && !x.Ended && x.ending == 0 }

// NextOpen returns the open transaction if a delayed EndTxn request may have ended it by mistake, with that request. The client sent the
// request for an earlier transaction, which has ended. Before EndTxn version 5 (KIP-890), a broker cannot see that, and ends the transaction
// that is open now. The caller asks when it has the result e, and with nil before each request that belongs to the open transaction: what
// the client writes later is not part of what was ended.
func (t *Tracker) NextOpen(transactional string, e *End) (*Transaction, *End) {
	x := t.txns[transactional]
	if x == nil || x.Ended || x.ending > 0 {
		return nil, nil
	}
	if x.early = cmp.Or(e, x.early); x.early == nil || len(x.Ranges) == 0 {
		return nil, nil
	}
	return x, x.early
}

// SettleEarly gives the verdict on transactions that a delayed EndTxn request had ended by mistake, see
// NextOpen. The client believes that e ends them. If e is a successful commit, the client is right about
// the transactions that the delayed request committed. It returns the others, which were aborted. Their
// records have to be added with AddInDoubt.
//
// x is the transaction of e, nil for none. If the client has ended x by another request since, it did not mean what was
// ended early after e had arrived.
func (t *Tracker) SettleEarly(transactional string, x *Transaction, e *End) (lost []*Transaction) {
	again := x != nil && x.Ended && !x.endedEarly && e.Arrived.Before(x.endedAt)
	for _, earlier := range t.ended {
		switch {
		case !earlier.endedEarly || earlier.ID != transactional || again && earlier.endedAt.After(e.Arrived):
		case !e.Commit:
			earlier.endedEarly, earlier.Abandoned = false, true
		case e.Rejected:
			if earlier.Aborted {
				earlier.endedEarly, earlier.wantsCommit = false, true
				t.replaced = append(t.replaced, earlier)
			}
		case e.Response == Success:
			earlier.endedEarly, earlier.wantsCommit, earlier.commit.Response = false, true, Success
			if earlier.Aborted {
				lost = append(lost, earlier)
			}
		}
	}
	return lost
}

// end records that a transaction was committed or aborted. A delayed EndTxn request may end it a second time.
func (t *Tracker) end(x *Transaction, abort bool) {
	if abort && !x.Ended {
		for _, r := range x.Ranges {
			if topic := t.topics[r.Topic]; topic != nil {
				topic.Counts.Aborted += uint64(r.Records)
			}
		}
	}
	if !x.Ended { // else a delayed request ends it again
		if len(t.ended) == maxEnded {
			t.ended = slices.Delete(t.ended, 0, maxEnded/2)
		}
		t.ended = append(t.ended, x)
		if x.endedAt.IsZero() {
			x.endedAt = x.commit.Responded
		}
		if x.endedAt.After(t.lastEnd) {
			t.lastEnd = x.endedAt
		}
		t.setBegan(x.ID, x.endedAt)
		if !abort {
			x.forgetAssumed()
			if x.origin != nil && len(x.origin.Ranges) == 0 { // its input has output, and that has a finding
				x.origin.forgetAssumed()
			}
			t.commitOffsets(x)
		}
	}
	x.Ended, x.Aborted = true, abort
	t.replaced = slices.DeleteFunc(t.replaced, func(o *Transaction) bool { return o == x })
	if t.txns[x.ID] == x && (abort || x.confirmed()) {
		delete(t.txns, x.ID)
	}
}

// endedAfter returns the transaction that was open when a request arrived if it has ended since, else nil.
func (t *Tracker) endedAfter(transactional string, arrived time.Time) *Transaction {
	if !arrived.Before(t.lastEnd) {
		return nil // so nearly always, and there may be many
	}
	var first *Transaction
	for _, all := range [][]*Transaction{t.ended, t.replaced} {
		for _, x := range all {
			if x.ID == transactional && arrived.Before(x.endedAt) && (first == nil || x.endedAt.Before(first.endedAt)) {
				first = x
			}
		}
	}
	return first
}

// Replaced returns the transaction that an InitProducerId request has ended, or nil. producerID and epoch are
// those of the response. The caller has to call EndTransaction. Replaced also returns nil while an EndTxn request
// for the transaction is being handled, because then its result decides.
func (t *Tracker) Replaced(transactional string, producerID int64, epoch int16, now time.Time) *Transaction {
	t.SettleEarly(transactional, nil, &End{})
	t.setBegan(transactional, now)
	x := t.txns[transactional]
	switch {
	case x == nil || x.commit.ProducerID == producerID && x.commit.Epoch >= epoch:
	case x.Ended:
		x.unaware = true
	case x.ending > 0:
		x.endedAt, t.lastEnd = now, now
		t.replaced = append(t.replaced, x)
		delete(t.txns, transactional)
	default:
		x.unaware = true
		x.ending++
		t.fenced[transactional] = x
		return x
	}
	return nil
}

// setBegan records the earliest time at which the next transaction of a transactional id can begin.
func (t *Tracker) setBegan(transactional string, at time.Time) {
	if _, known := t.began[transactional]; known || len(t.began) < maxPositions {
		t.began[transactional] = at
	}
}
