package verdict

import (
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/twmb/franz-go/pkg/kerr"
)

// Times that decide what a client may have done.
const (
	// Patience is the shortest time after which a client may give up waiting for a
	// response. Request timeouts are 100 ms and longer.
	Patience = 90 * time.Millisecond

	// PatienceWithoutFault is the same if no fault rule has slowed the client down. A real cluster often takes longer than Patience,
	// and the timeouts of users who do not inject faults are seconds.
	PatienceWithoutFault = time.Second

	// lateTime is how long a topic is pending after a late response: a client that
	// gave up may be about to send the record again.
	lateTime = time.Second

	// copyTime is how long a stored record is remembered after its client got a success, because a
	// late copy may still arrive.
	copyTime = 35 * time.Second

	// networkTime is how far requests on two connections may overtake each other.
	networkTime = 10 * time.Millisecond

	// repeatTime is how long after an error a client may still repeat other batches because of it, even if
	// they succeeded. A busy machine takes so long to read the error.
	repeatTime = time.Second

	// MaxEqual is the number of copies of equal records that are compared.
	MaxEqual = 64

	// largeGroup is the number of copies from which on equal records are judged less often.
	largeGroup = 16
)

// A batch is what all records of one delivery have in common.
type batch struct {
	Delivery
	labels []byte
	txn    *Transaction // nil for none
	sender *sender

	// repeatedWithOthers means that the client may send the batch again although it got a success: some
	// clients repeat everything after a batch that failed, with the same timestamps.
	repeatedWithOthers bool

	// earlierRule did not fire on this delivery. It made the client send it.
	earlierRule string

	// assumed means that only a retry showed this delivery, see Tracker.AddEarlier.
	assumed bool

	// maybeUnread means that the client may not have read the response, see Tracker.AddUnread.
	maybeUnread bool

	// abortedEarly is set if a delayed EndTxn request aborted the batch, see Tracker.AddInDoubt.
	abortedEarly bool

	// onItsWay is how long after its error another batch may arrive that was on its way by then, see sender.confirmEarlier.
	onItsWay time.Duration

	// waited means that the batch had to wait in its client, see client.checkWait.
	waited bool

	// mayHaveOlderCopy is set while requests on other connections take long: one of them may
	// have an older copy.
	mayHaveOlderCopy bool
}

// A recordCopy is a record in one delivery. It takes 32 bytes.
type recordCopy struct {
	*batch
	timestamp int64
	index     int32 // in the batch
	label     uint32
	replaced  bool  // see Record
	leftOut   int32 // stored copies of the record that were left out, see group.shrink
}

// offset is where this copy is stored, -1 if it is not.
func (c *recordCopy) offset() int64 {
	if c.replaced {
		return -1
	}
	return c.acknowledgedOffset()
}

// sequence returns the sequence number of the record, or its position in the batch if there is no
// producer id.
func (c *recordCopy) sequence() int32 { return producer.LastSequence(max(c.Sequence, 0), c.index+1) }

// acknowledgedOffset is the offset in the response, which may be that of another record.
func (c *recordCopy) acknowledgedOffset() int64 {
	if c.Offset < 0 {
		return -1
	}
	return c.Offset + int64(c.index)
}

// Late reports whether the client may have given up before the response came.
func (d *Delivery) Late() bool { return !d.Responded.Before(d.GiveUp) }

// justInTime reports whether the response came just when the client may have given up. That is unlikely, so nothing is pending.
func (d *Delivery) justInTime() bool { return d.Responded.Equal(d.GiveUp) }

// decisive returns the delivery whose response tells the client whether the records are stored. In a transaction that
// is the commit, unless the batch itself failed.
func (b *batch) decisive() *Delivery {
	if b.txn != nil && b.Response == Success {
		return &b.txn.commit
	}
	return &b.Delivery
}

// assumesStored reports whether the client believes that the delivery is stored, rightly or not. With acks=0 it gets no
// response, so the result is whether the delivery is stored.
func (b *batch) assumesStored() bool {
	d := b.decisive()
	return d.Response == Success || d.Response == NotRequested && b.Offset >= 0 || d != &b.Delivery && b.txn.confirmedByOffsets
}

func (b *batch) mayRepeat() bool {
	from, _ := b.resendWindow()
	return !from.IsZero()
}

// A match is how certain it is that one recordCopy is a copy of another.
type match uint8

const (
	noMatch       match = iota
	sameContent         // equal content, and the client had a reason to send it again
	sameTimestamp       // the same timestamp, too

	sameSequence // the same sequence number of the same producer
)

// failedForGood reports whether the client got an error after which it does not send
// the batch again itself. The application may.
func (d *Delivery) failedForGood() bool { return d.Response == Failure && !d.retriable() }

func (d *Delivery) retriable() bool { return IsRetriable(d.Code) }

// IsRetriable reports whether clients try again after an error. After CONCURRENT_TRANSACTIONS they do, because the last transaction is still
// being completed.
func IsRetriable(code int16) bool {
	return kerr.IsRetriable(kerr.ErrorForCode(code)) || code == kerr.ConcurrentTransactions.Code
}

// compare returns how surely b, which has equal content and arrived after a, is a copy of a.
func compare(a, b *recordCopy) match {
	m := follows(a, b)
	switch {
	case m == noMatch && b.wasReadLate(a):
		return sameTimestamp
	case m == noMatch && a.Connection != b.Connection && b.Arrived.Sub(a.Arrived) < networkTime:
		return follows(b, a) // they may have overtaken each other
	}
	return m
}

// wasReadLate reports whether b was sent before a, which arrived first: if a client has sent very many requests and left the connection,
// the broker may read them after the next attempt was confirmed.
func (b *recordCopy) wasReadLate(a *recordCopy) bool {
	return b.Connection < a.Connection && b.Client == a.Client && b.Partition == a.Partition && b.timestamp == a.timestamp &&
		b.ProducerID < 0 && b.Response != Success && a.assumesStored() && !a.Late()
}

// follows is compare for deliveries that arrived in the order in which they were sent.
func follows(a, b *recordCopy) match {
	sameProducer := a.sameProducer(b.batch)
	if sameProducer {
		switch {
		case a.Partition == b.Partition && a.sequence() == b.sequence():
			return sameSequence
		case a.txn == b.txn && !a.failedForGood() && !a.OthersFailed && !a.sender.reusesSequences && !a.mayMoveTo(b):
			return noMatch // it would have come again under its own sequence number
		}
	}
	if !a.hasKey() && (a.ProducerID < 0) != (b.ProducerID < 0) {
		return noMatch // a program does not turn idempotence on or off, and records without a key are often equal
	}
	if a.txn != nil && a.txn != b.txn && a.Response == Success && !a.txn.endedEarly && a.txn.confirmedFor(b.txn) {
		return noMatch // the client knew that it was committed
	}
	if a.txn != nil && a.txn != b.txn && a.txn.confirmedByOffsets && b.Offset < 0 && !a.hasKey() {
		return noMatch // the client knew about the commit of a, so the failed record is probably equal on purpose
	}
	if a.txn != nil && b.txn != nil && a.txn != b.txn && b.txn.hasOnlyNewInput(a.txn) {
		return noMatch // it is the output for another record
	}
	if !a.sameApplication(b.batch) || a.Connection == b.Connection && !b.Arrived.After(a.Arrived) && !(a.Response == Failure && b.Arrived.Equal(a.Arrived)) {
		return noMatch
	}

	if d := a.decisive(); a.timestamp != b.timestamp && a.txn == nil && d.Response == Success && d.Responded.Sub(d.Arrived) < impatience && !a.OthersFailed && !a.repeatedWithOthers {
		return noMatch // no application gives up so soon
	}
	from, until := a.resendWindow()
	if d := a.decisive(); a.Connection != b.Connection && d.Response == Dropped {
		from = d.Arrived // the connection may have ended at any time since
	}
	switch {
	case from.IsZero() || b.Arrived.Before(from), a.maybeUnread && a.timestamp == b.timestamp: // kafkajs uses a new one
		return noMatch

	case a.timestamp == b.timestamp && a.Client == b.Client && !(sameProducer && a.mayMoveTo(b)):
		return sameTimestamp
	case b.Arrived.After(until) && !a.replaced: // if it is replaced, the client had every reason to send it again
		return noMatch
	}
	return sameContent
}

// mayMoveTo reports whether b may be a retry of a in another partition: kafkajs chooses a new one for each attempt to send records
// without a key.
func (a *recordCopy) mayMoveTo(b *recordCopy) bool {
	return a.Partition != b.Partition && a.Response != Success && !a.hasKey()
}

// never is later than every delivery.
var never = time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)

// resendWindow returns the time in which the client may send a record of the batch again. from is zero if it has no
// reason to. After until, a record counts as a copy only if its timestamp is the same.
func (b *batch) resendWindow() (from, until time.Time) {
	d := b.decisive()
	success := d.Response == Success && b.Offset >= 0 && !b.OthersFailed // some clients take one without an offset for a failure
	switch {
	case d.Response == NotRequested || success && !d.Late() && !b.repeatedWithOthers:
		return time.Time{}, time.Time{}
	case success && !d.Late():
		until = d.Arrived
	case b.maybeUnread:
		until = d.Responded.Add(ReconnectTime)
	case success:
		until = d.Responded.Add(lateTime)
	default:
		until = never
	}
	switch {
	case d.Response == Dropped || d.Late():
		return d.GiveUp, until
	case b.repeatedWithOthers || b.OthersFailed: // because of another response, which may have come before this one
		return d.Arrived, until
	}
	return d.Responded, until
}

// An intent is a record that the application wanted to write once, with all its
// copies in the order in which they were sent.
type intent struct {
	copies   []*recordCopy
	probable bool // one of them may be another record
	settled  bool // the client has no reason to send it again
}

// isGivenUp reports whether the record failed in a transaction that its client gave up, and nothing shows that it will be written again.
func (c *recordCopy) isGivenUp() bool {
	return c.txn != nil && (c.txn.givenUp || c.txn.WantsAbort()) && c.Response != Success && c.Offset < 0 &&
		!c.txn.wentBack() && len(c.txn.lostInput()) == 0 // lost input has a finding
}

// repeatsAborted reports whether the broker took the record for a retry of one in an earlier transaction that was aborted.
// The client does not know, and wanted to commit it.
func (c *recordCopy) repeatsAborted() bool {
	if !c.replaced || !c.txn.wantsCommit {
		return false
	}
	r := c.txn.rangeIn(c.Topic, c.Partition)
	return r == nil || c.Offset < r.First
}

// intents assigns the copies to the records that the application wanted to write, without those in aborted
// transactions. The surest matches come first; what is left over is joined to the oldest record that was open.
func (g *group) intents() []intent {
	list, copies := make([]intent, 0, len(g.copies)), make([]*recordCopy, len(g.copies))
	for i := range g.copies {
		if c := &g.copies[i]; c.txn == nil || c.repeatsAborted() || !c.txn.Aborted && (!c.txn.Abandoned || c.offset() >= 0) {
			copies[i] = c
			list = append(list, intent{copies: copies[i : i+1 : i+1], settled: !c.mayRepeat()})
		}
	}
	wanted := g.wanted || g.stored == 0 && g.many() || g.onPurpose()
	for _, level := range []match{sameSequence, sameTimestamp, sameContent} {
		list = join(list, level, wanted)
	}
	if wanted {
		return list
	}
	return joinRewritten(list, g.stored)
}

// many reports whether so many copies are stored that the application probably writes equal records on purpose.
func (g *group) many() bool {
	n := 0
	for i := range g.copies {
		if g.copies[i].offset() >= 0 {
			n++
		}
	}
	return n > maxRewritten
}

// add adds the copies of y, which turned out to be the same record.
func (x *intent) add(y *intent) {
	x.copies = append(x.copies, y.copies...)
	slices.SortStableFunc(x.copies, func(a, b *recordCopy) int { return a.Arrived.Compare(b.Arrived) })
	x.settled = !x.last().mayRepeat()
}

// join merges the intents of which one is a copy of the other, with a match of at least level. wanted means that the application
// writes equal records on purpose. Then equal content is not enough if the client got a success for the first record.
func join(list []intent, level match, wanted bool) []intent {
	for i := 1; i < len(list); i++ {
		y := &list[i]
		to, best := -1, 3
		if wanted && level == sameContent {
			best = 2
		}
		for k := range list[:i] {
			if x := &list[k]; x.certainty() < best && !(x.settled && y.settled) && x.matches(y) >= level {
				to, best = k, x.certainty()
			}
		}
		if to < 0 {
			continue
		}
		x := &list[to]
		x.add(y)
		x.probable = x.probable || level == sameContent
		list = slices.Delete(list, i, i+1)
		i--
	}
	return list
}

// certainty is 2 if the client takes the record for stored, else 1 if it is stored, else 0. Of
// several equal records, the first one with the lowest certainty was sent again.
func (x *intent) certainty() int {
	switch {
	case x.last().assumesStored():
		return 2
	case len(stored(x.copies)) > 0:
		return 1
	}
	return 0
}

// matches compares the last copy of x with the first one of y.
func (x *intent) matches(y *intent) match {
	for _, c := range x.copies {
		if slices.ContainsFunc(y.copies, func(o *recordCopy) bool { return o.batch == c.batch }) {
			return noMatch // a batch has each record once
		}
	}
	last, first := x.last(), y.copies[0]
	if last.Arrived.Sub(first.Arrived) >= networkTime {
		return noMatch // the client sent x again itself after y
	}
	return compare(last, first)
}

func (x *intent) last() *recordCopy { return x.copies[len(x.copies)-1] }

// A moment is when a verdict is drawn.
type moment struct {
	now          time.Time
	retryTimeout time.Duration // how long a client may take to send a record again
	final        bool          // no client sends anything any more
	pause        func()        // see Tracker.Report
	asked        time.Time     // records that arrived later are not pending; zero for none
}

// A recordState is the verdict on one record.
type recordState struct {
	kind      Kind // "" for none
	pending   bool // the client may still send it again
	retention retention
	extra     int // stored copies besides the first one
}

// countStored returns the number of stored copies without those in open transactions, and the transaction of the last one, nil for
// none. uncommitted means that an open transaction has a copy.
func (x *intent) countStored() (copies int, committed *Transaction, uncommitted bool) {
	for _, c := range x.copies {
		copies += int(c.leftOut)
	}
	for _, c := range stored(x.copies) {
		if c.txn != nil && !c.txn.Ended {
			uncommitted = true
		} else {
			copies, committed = copies+1, c.txn
		}
	}
	return copies, committed, uncommitted
}

func (x *intent) judge(at moment) recordState {
	olderCopy, open, unreadable := false, false, false
	for _, c := range x.copies {
		olderCopy = olderCopy || c.mayHaveOlderCopy
		open = open || c.txn != nil && !c.txn.Ended
		unreadable = unreadable || c.txn != nil && !c.txn.Ended && c.txn.unreadable && c.txn.NeedsRecords() // so it may have timed out
	}
	copies, committed, uncommitted := x.countStored()
	last := x.last()
	knows, age := x.isKnown(), at.now.Sub(last.decisive().Responded)
	state := recordState{retention: keep}
	if last.txn != nil && !last.txn.Ended && last.Offset >= 0 {
		state.retention = judgeLater
	}
	switch {
	case !at.final && age < at.retryTimeout && x.mayBeSeveral():
		state.retention, state.pending = judgeLater, true
	case copies > 1:
		state.kind, state.extra = x.duplicated(), copies-1
	case uncommitted && (copies == 0 || !at.final || x.probable || unreadable || !last.hasKey() && x.copies[0].assumesStored()): // reported for the transaction
		state.pending = !at.final
	case !knows && !at.final && (age < at.retryTimeout || last.txn != nil && !last.txn.Ended):
		state.pending = true
	case copies == 0 && knows:
		state.kind = FalselyAcknowledged
	case copies == 0:
		state.kind = Missing
	case !knows && committed != nil && last.txn != nil:
		state.kind = CommitUnconfirmed
	case !knows:
		state.kind = Unconfirmed
	case open && !at.final: // a copy failed in an open transaction: its client may still send it again
		state.retention, state.pending = judgeLater, true
	case !last.mayRepeat() && !olderCopy && !x.slow() || age >= copyTime:
		state.retention = forget
	default:
		state.retention, state.pending = forgetLater, last.mayRepeat() && !at.final && age < lateTime && !last.decisive().justInTime()
	}
	return state
}

// isKnown reports whether the client believes that the record is stored.
func (x *intent) isKnown() bool {
	last := x.last()
	return last.assumesStored() || slices.ContainsFunc(x.copies, last.wasReadLate)
}

// mayBeSeveral reports whether the copies may be different records. That is known when the producer sends an earlier one again under
// its sequence number.
func (x *intent) mayBeSeveral() bool {
	if !x.probable {
		return false
	}
	for i, c := range x.copies {
		if slices.ContainsFunc(x.copies[:i], func(o *recordCopy) bool { return o.sameProducer(c.batch) && o.mayMoveTo(c) }) {
			return true
		}
	}
	return false
}

func (x *intent) duplicated() Kind {
	all, equal := stored(x.copies), 0
	if first, last := all[0], all[len(all)-1]; first.txn != last.txn && first.txn != nil && last.txn != nil && first.hasKey() {
		return CommittedTwice
	}
	// Two stored copies of one client with the same timestamp are certain if they have a key.
	// Without one, an application may write equal records on purpose.
	for i, c := range all {
		if slices.ContainsFunc(all[:i], func(o *recordCopy) bool { return o.timestamp == c.timestamp && o.Client == c.Client }) {
			equal++
		}
	}
	nonidempotent := !slices.ContainsFunc(all, func(c *recordCopy) bool { return c.ProducerID >= 0 })
	if !x.probable && !all[0].maybeUnread && equal > 0 && (all[0].hasKey() || nonidempotent && equal == len(all)-1) {
		return Duplicated
	}
	return ProbablyDuplicated
}
