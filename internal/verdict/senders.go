package verdict

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/twmb/franz-go/pkg/kerr"
)

// maxSenders is the number of senders that are remembered of a topic.
const maxSenders = 10_000

type senderKey struct {
	client     string
	producerID int64
	partition  int32
}

// A sender is a client, or one of its producers, that wrote to a partition while the outcome of some batches was in
// doubt. It remembers what the client may send again.
type sender struct {
	recent [16]sentBatch // the newest first
	latest sentBatch     // the stored batch with the latest time of sending

	reusesSequences bool         // the client uses a sequence number again for another record
	failure         Delivery     // the last batch that failed, as far as the client knows
	doubtful        []*batch     // the last batches that are stored, but got an error, see confirmEarlier
	failed          []uint64     // hashes of the first records of batches that failed and were not sent again yet
	txn             *Transaction // of the last batch, nil for none
	client          *client
}

// A client is what the producers with the same client id have in common.
type client struct {
	lag     time.Duration // the shortest time from a record's timestamp to its arrival: the clocks may differ
	trouble Delivery      // the last delivery whose response was late or lost
}

// A sentBatch is what a sender remembers of a batch.
type sentBatch struct {
	epoch             int16
	sequence, records int32
	hash              uint64    // of the first record
	sent              time.Time // when that was first sent
	offset            int64     // -1 if the batch is not stored
	rule              string    // see Delivery
	connection        int64     // over which it came
	txn               *Transaction
}

// checkSender sets the sender of a batch. Its earlier batches decide whether this one may be repeated or is reordered.
func (t *Tracked) checkSender(b *batch, records Records, crash Delivery) {
	if len(records.list) == 0 {
		return
	}
	key := senderKey{b.Client, b.ProducerID, b.Partition}
	s := t.senders[key]
	if s == nil {
		c := t.clients[b.Client]
		if c == nil {
			c = &client{lag: math.MaxInt64}
			if len(t.clients) < maxSenders {
				t.clients[b.Client] = c
			}
		}
		s = &sender{client: c}
		if len(t.senders) < maxSenders {
			t.senders[key] = s
		}
	}
	if s.txn != b.txn { // the client has ended the last one, so it repeats nothing of it
		s.txn, s.failure, s.failed = b.txn, Delivery{Responded: s.failure.Responded}, nil
	}
	if s.failure.Responded.Before(crash.Responded) {
		s.failure, s.failed = crash, []uint64{0} // what got lost is unknown
	}
	b.sender = s
	s.client.checkWait(b, records, crash)
	s.checkFailure(b, records)
	this := sentBatch{b.Epoch, b.Sequence, int32(len(records.list)), records.list[0].hash, b.Arrived, b.Offset, b.Rule, b.Connection, b.txn}
	if b.ProducerID >= 0 {
		t.checkSequence(b, &this)
	}
	if b.Offset >= 0 {
		t.checkOrder(b, &this, records)
	}
	s.confirmEarlier(b)
	copy(s.recent[1:], s.recent[:])
	if s.recent[0] = this; this.offset >= 0 && this.sent.After(s.latest.sent) {
		s.latest = this
	}
}

// ReconnectTime is how long after the end of a connection a client may still write again what it had
// sent.
const ReconnectTime = 10 * time.Second

// BrokerCrashed records that the connections of a broker were reset. Requests on them may be lost without a trace.
// cause is the fault rule or the command that crashed the broker.
func (t *Tracker) BrokerCrashed(at time.Time, cause string) {
	t.crash = Delivery{Response: Closed, Responded: at, Rule: cause}
}

// checkWait notices if a batch had to wait in its client, because an earlier request was slow or a broker had crashed.
func (c *client) checkWait(b *batch, records Records, crash Delivery) {
	waited := b.Arrived.Sub(time.UnixMilli(records.list[0].timestamp))
	c.lag = min(c.lag, waited)
	rule, until := c.trouble.Rule, c.trouble.Responded.Add(repeatTime)
	if reconnected := crash.Responded.Add(ReconnectTime); b.Arrived.Before(reconnected) {
		rule, until = crash.Rule, reconnected
	}
	if b.waited = waited-c.lag >= impatience && b.Arrived.Before(until); b.waited {
		b.earlierRule = rule
	}
	if b.Response == Dropped || b.Responded.Sub(b.Arrived) >= impatience {
		c.trouble = b.Delivery
	}
}

// checkFailure notices if the client may repeat a batch because an earlier one failed:
//   - Some clients send everything again that was in flight. Without idempotence they may do so twice, also over the
//     next connection. That is not assumed for records without a key, because they are often equal on purpose.
//   - An idempotent client begins a new epoch after an error that is not retriable. It may send again what it sent with the old one,
//     also what was written after the error had left the broker. A client that uses the sequence number again has read the error, and
//     goes on with the old epoch, as Java does when it splits a batch that was too large.
func (s *sender) checkFailure(b *batch, records Records) {
	f, first := &s.failure, records.list[0].hash
	written := time.UnixMilli(records.list[0].timestamp)
	writtenSince := written.After(f.Responded)
	oldEpoch := b.ProducerID >= 0 && f.Epoch == b.Epoch && f.failedForGood() && !written.After(f.Responded.Add(repeatTime))
	if oldEpoch && f.Sequence == b.Sequence && (writtenSince || slices.Contains(s.failed, first)) {
		*f, oldEpoch = Delivery{}, false
	}
	var until time.Time
	switch {
	case f.Connection == b.Connection:
		until = f.Responded.Add(repeatTime)
	case f.Response == Closed && b.ProducerID < 0 && records.haveKey():
		until = f.Responded.Add(ReconnectTime)
	}
	if b.OthersFailed = b.OthersFailed || oldEpoch; oldEpoch || b.Arrived.Before(until) && !writtenSince {
		b.repeatedWithOthers, b.earlierRule = true, f.Rule
	}
	switch {
	case !oldEpoch && (b.Response == Failure || b.Response == Closed):
		if s.failure = b.Delivery; len(s.failed) < len(s.recent) && !slices.Contains(s.failed, first) {
			s.failed = append(s.failed, first)
		}
		s.failure.Rule = cmp.Or(b.Rule, b.earlierRule)
	case b.Response == Success && len(s.failed) > 0 && b.Arrived.After(f.Responded):
		s.failed = slices.DeleteFunc(s.failed, func(hash uint64) bool { return hash == first })
		if len(s.failed) == 0 && (f.Response != Closed || b.ProducerID >= 0) {
			s.failure = Delivery{}
		}
	}
}

// checkSequence notices if the client uses a sequence number for a second record. The cause is the
// rule that fired on the batch with the first record. A delayed response to that may come later.
func (t *Tracked) checkSequence(b *batch, this *sentBatch) {
	s, rule := b.sender, ""
	for _, o := range s.recent {
		overlaps := o.records > 0 && (producer.InRange(o.sequence, o.records, b.Sequence) || producer.InRange(b.Sequence, this.records, o.sequence))
		if !overlaps || o.epoch != b.Epoch || o.sequence == b.Sequence && o.hash == this.hash && o.txn == b.txn {
			continue
		}
		s.reusesSequences = s.reusesSequences || o.sequence == b.Sequence
		if o.sent.Before(b.Arrived) {
			rule = cmp.Or(rule, o.rule)
			continue
		}
		for _, c := range t.groups[o.hash].copies {
			if c.sender == s {
				c.earlierRule = cmp.Or(b.Rule, c.earlierRule)
			}
		}
	}
	b.earlierRule = cmp.Or(rule, b.earlierRule)
}

const (
	// retryBackoff is how long librdkafka waits at least before it sends a batch again, or gives it up after the first attempt.
	retryBackoff = 100 * time.Millisecond
	// readTime is how long a client needs at least to read an error, tell the application, and send the next batch.
	readTime = 500 * time.Microsecond
)

// confirmEarlier notices if b tells the client that earlier batches are stored although they got errors. A batch counts only if it was on its
// way when the error came: what is sent later shows that the client has given the earlier one up.
func (s *sender) confirmEarlier(b *batch) {
	switch {
	case b.ProducerID < 0 || !b.ConfirmsEarlier:
	case b.Response == Success:
		for _, o := range s.doubtful {
			if o.Epoch == b.Epoch && producer.IsAfter(b.Sequence, o.Sequence) && b.Arrived.Before(o.Responded.Add(o.onItsWay)) {
				o.Response = Success
			}
		}
	case b.Offset >= 0 && b.Response == Failure && b.retriable() && !slices.Contains(permanentErrors, b.Code):
		b.onItsWay = retryBackoff
		if slices.ContainsFunc(s.recent[:], func(o sentBatch) bool { return o.epoch == b.Epoch && o.sequence == b.Sequence && o.records > 0 }) {
			b.onItsWay = readTime
		}
		s.doubtful = append(s.doubtful[max(0, len(s.doubtful)-len(s.recent)+1):], b)
	}
}

// permanentErrors are errors after which librdkafka does not send a batch again, or did not in earlier versions, although others do.
var permanentErrors = []int16{kerr.CorruptMessage.Code, kerr.NetworkException.Code, kerr.ThrottlingQuotaExceeded.Code}

// checkOrder reports a batch as reordered if the client sent another batch later, and that is stored before it.
// Two producers may have the same client id. So both batches need a connection in common, unless the
// connection of this one has ended.
func (t *Tracked) checkOrder(b *batch, this *sentBatch, records Records) {
	copies := t.groups[this.hash].copies
	isCopy := func(c *recordCopy) bool {
		return c.Partition == b.Partition && c.txn == b.txn && c.sameApplication(b) // an application may write a transaction again later
	}
	var first *recordCopy // that the client did not get a success for
	for i := range copies {
		if c := &copies[i]; isCopy(c) && c.Arrived.Before(b.Arrived) {
			if c.Response == Success && (!c.Late() || c.timestamp != records.list[0].timestamp) {
				first = nil
			} else if first == nil {
				first = c
			}
		}
	}
	resent := false // by the application, with a new sequence number
	if first != nil {
		this.sent, b.earlierRule = first.Arrived, cmp.Or(b.earlierRule, first.Rule, first.earlierRule)
		resent = first.Sequence != b.Sequence && first.Offset < 0
		took, again := b.Responded.Sub(first.Arrived), first.timestamp == records.list[0].timestamp
		if again && b.Response == Success && took >= 2*lateTime && !b.Late() { // clients may wait for a second before they connect again
			t.countLate(took)
		}
	}
	sameConnection := func(o sentBatch) bool {
		return b.Response == Closed || b.Response == Dropped || o.connection == b.Connection ||
			slices.ContainsFunc(copies, func(c recordCopy) bool { return isCopy(&c) && c.Connection == o.connection })
	}
	later := func(o sentBatch) bool {
		numbered := b.ProducerID >= 0 && o.epoch == b.Epoch && !resent // the broker keeps their order
		return !numbered && o.offset >= 0 && o.offset < b.Offset && o.hash != this.hash && o.sent.After(this.sent) && sameConnection(o)
	}
	if later(b.sender.latest) || slices.ContainsFunc(b.sender.recent[:], later) {
		for i, r := range records.list[:min(len(records.list), MaxFindings-len(t.reordered))] {
			t.reordered = append(t.reordered, recordCopy{batch: b, timestamp: r.timestamp, index: int32(i), label: r.label})
		}
	}
}
