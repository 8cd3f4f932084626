// Package verdict decides whether every record was written exactly once.
//
// A Tracker gets deliveries: record batches that arrived in Produce requests,
// whether they are stored, and what the client learned. Most are stored and confirmed
// at once, and leave nothing but counts. Of a record whose outcome the client does not
// know for certain, the tracker remembers a hash. Later deliveries with the same hash
// are compared with it: they are the same record, sent again, or an equal one. What
// follows from the copies of a record is a pure function of them, see judge.go.
//
// The steps from a batch to the report have these types:
//   - Delivery: a batch in one Produce request, as the journal saw it.
//   - batch: a Delivery with what the tracker knows about its producer.
//   - recordCopy: one record of a batch.
//   - group: all copies with the same hash.
//   - intent: the copies of one record that the application wanted to write.
//   - problem: adjacent records with the same wrong result.
//   - Finding: the description of a problem.
//
// The package imports neither the broker nor the journal. It works on what the journal passes.
package verdict

import (
	"maps"
	"slices"
	"time"
)

const (
	// MaxRecords is the number of copies of records that are remembered because their
	// outcome is in doubt. Each takes about 150 bytes in large batches and 470 in batches of
	// one record, so all take less than 500 MB.
	MaxRecords = 1_000_000

	// maxDeleted is the number of deleted topics whose verdict is kept.
	maxDeleted = 1000

	// maxEnded is the number of transactions that are remembered after their end.
	maxEnded = 1000

	// maxProducers is the number of producers that are counted for each topic.
	maxProducers = 32_768
)

// DefaultRetryTimeout is how long a client may take to send a record again, more than any
// stock client's request timeout. After that an open question is a finding.
const DefaultRetryTimeout = 65 * time.Second

// A Tracker judges deliveries. It is not safe for concurrent use.
type Tracker struct {
	seed         uint64
	retryTimeout time.Duration
	topics       map[string]*Tracked
	deleted      []*Tracked
	txns         map[string]*Transaction         // the newest transaction of each transactional id
	replaced     []*Transaction                  // older transactions that did not end as the client wanted
	committed    map[GroupPartition]*Transaction // the transaction that committed the current offset
	groupOffsets Offsets                         // the committed offsets, as far as they are known
	farthest     Offsets                         // the highest offsets that transactions have committed
	positions    map[consumerPartition]fetchPosition
	lastNumber   uint64                   // of the newest transaction
	groupClients map[groupClient]struct{} // see readsFor
	began        map[string]time.Time     // by transactional id, see Transaction.began
	fenced       map[string]*Transaction  // by transactional id: the last transaction that a new producer aborted
	ended        []*Transaction           // the newest maxEnded transactions that have ended, see endedAfter
	lastEnd      time.Time                // the latest endedAt in ended
	takenOver    time.Time                // when a consumer last began at input that had been read and not committed
	crash        Delivery                 // see BrokerCrashed
	oldest       time.Time                // see Add
	records      int                      // copies in all groups
	expiring     []expiry                 // stored records that can be forgotten soon, in order of time
	open         []expiry                 // the same for records that a client may still change
	forgotten    int                      // records that were forgotten early because of MaxRecords
	expected     map[string]uint64
	wasReset     bool // after batches had arrived
}

// Tracked is what is remembered of one topic.
type Tracked struct {
	Name   string
	Counts Counts

	// groups has the copies of records in doubt by the hash of their content, sorted
	// by arrival.
	groups            map[uint64]group
	lastStored        map[uint64]time.Time // by hash, for records that are more than maxAlike times in a batch: when one was stored last
	senders           map[senderKey]*sender
	producers         map[int64]struct{}
	clients           map[string]*client // by client id
	deleted           bool
	severalPartitions bool // there are batches for more than one partition

	counted     uint64        // Counts.Records at the last call of SetEqual
	complete    uint64        // Counts.Records at the last call of SetComplete
	reordered   []recordCopy  // records that are after records that were sent later, the first MaxFindings
	replaced    int           // records that failed, and that an equal one replaced later
	sameInput   int           // records of transactions that did not advance a consumer group
	hasInput    bool          // transactions with its records have committed offsets of a consumer group
	truncated   []Range       // that a new leader did not have
	uncommitted []*problem    // the NeverCommitted findings, saved by Delete
	late        int           // successful responses after which the client may have given up
	slowest     time.Duration // the longest response time among late

	// What was left out, for Topic.Limits.
	skipped    int            // records that were not remembered because of MaxRecords
	unreadable []*Transaction // see SetUnreadable
}

// New returns a Tracker. Reports name the seed. A retryTimeout of 0 means DefaultRetryTimeout.
func New(seed uint64, retryTimeout time.Duration) *Tracker {
	if retryTimeout <= 0 {
		retryTimeout = DefaultRetryTimeout
	}
	return &Tracker{
		seed: seed, retryTimeout: retryTimeout, topics: make(map[string]*Tracked),
		txns: make(map[string]*Transaction), fenced: make(map[string]*Transaction), committed: make(map[GroupPartition]*Transaction), expected: make(map[string]uint64),
		groupOffsets: make(Offsets), farthest: make(Offsets), positions: make(map[consumerPartition]fetchPosition),
		groupClients: make(map[groupClient]struct{}), began: make(map[string]time.Time),
	}
}

// Reset forgets everything but the expected numbers of records and the committed offsets of consumer groups.
func (t *Tracker) Reset() {
	expected, offsets, wasReset := t.expected, t.groupOffsets, t.wasReset || len(t.Topics()) > 0
	*t = *New(t.seed, t.retryTimeout)
	t.expected, t.groupOffsets, t.wasReset = expected, offsets, wasReset
}

// Expect states how many records will be written to a topic.
func (t *Tracker) Expect(topic string, records uint64) { t.expected[topic] = records }

// ResetAll forgets everything, because all topics were deleted.
func (t *Tracker) ResetAll() {
	t.Reset()
	clear(t.expected)
	clear(t.groupOffsets)
}

// AddTopic returns what is remembered of a topic, and begins to track it.
func (t *Tracker) AddTopic(name string) *Tracked {
	topic := t.topics[name]
	if topic == nil {
		topic = &Tracked{Name: name, groups: make(map[uint64]group), lastStored: make(map[uint64]time.Time), senders: make(map[senderKey]*sender), clients: make(map[string]*client), producers: make(map[int64]struct{})}
		t.topics[name] = topic
	}
	return topic
}

// Topic returns what is remembered of a topic, nil for nothing.
func (t *Tracker) Topic(name string) *Tracked { return t.topics[name] }

// Counts returns the counts of all topics that were not deleted.
func (t *Tracker) Counts() map[string]Counts {
	all := make(map[string]Counts)
	for name, topic := range t.topics {
		all[name] = topic.Counts
	}
	return all
}

// CountProducer counts a producer that writes to the topic, unless it is counted already.
func (t *Tracked) CountProducer(id int64) {
	if len(t.producers) < maxProducers {
		t.producers[id] = struct{}{}
		t.Counts.Producers = len(t.producers)
	}
}

// InDoubt reports whether the outcome of any record of the topic is in doubt: then every
// further delivery to it has to be added.
func (t *Tracked) InDoubt() bool { return len(t.groups) > 0 }

// Add judges a delivery whose outcome is in doubt, or that may be a copy of an earlier one. x is
// the transaction that was open when it arrived, nil for none. If a slow request is in flight,
// copies may arrive in any order. Then oldest is the arrival of the oldest request in flight, and
// every delivery is remembered. Otherwise oldest is zero.
func (t *Tracker) Add(d Delivery, x *Transaction, records Records, oldest time.Time) {
	t.oldest = oldest
	if d.Response == Success && d.Late() {
		t.AddTopic(d.Topic).countLate(d.Responded.Sub(d.Arrived))
	}
	t.add(&batch{Delivery: d, txn: x, labels: records.labels, mayHaveOlderCopy: !oldest.IsZero()}, records)
}

// AddEarlier adds an earlier delivery of a batch that is about to be added: its response was
// not read. It is left out if the reason for the new one is known already, and replaced if Add follows for the same delivery.
func (t *Tracker) AddEarlier(d Delivery, x *Transaction, records Records) {
	known := func(c recordCopy) bool {
		return c.Partition == d.Partition && c.Offset == d.Offset && !c.maybeUnread && (c.Response != Success || c.Late() || c.Arrived.After(d.Arrived))
	}
	if len(records.list) > 0 && !slices.ContainsFunc(t.copiesOf(d.Topic, records), known) {
		t.oldest = time.Time{}
		t.add(&batch{Delivery: d, txn: x, labels: records.labels, assumed: true}, records)
	}
}

// AddUnread adds a delivery that was acknowledged just before its connection was closed. The client may not have read that.
// Responded is when the connection was closed.
func (t *Tracker) AddUnread(d Delivery, records Records) {
	if len(records.list) > 0 && len(t.copiesOf(d.Topic, records)) <= 1 { // else more is known about them
		t.add(&batch{Delivery: d, labels: records.labels, repeatedWithOthers: true, maybeUnread: true}, records)
	}
}

// RemembersRetry reports whether the tracker remembers another delivery of a batch with the same sequence number.
func (t *Tracker) RemembersRetry(d *Delivery, records Records) bool {
	same := func(c recordCopy) bool {
		return c.Partition == d.Partition && c.ProducerID == d.ProducerID && c.Epoch == d.Epoch && c.Sequence == d.Sequence
	}
	return slices.ContainsFunc(t.copiesOf(d.Topic, records), same)
}

// copiesOf returns what the tracker remembers of the first record of a batch.
func (t *Tracker) copiesOf(topic string, records Records) []recordCopy {
	if len(records.list) == 0 {
		return nil
	}
	return t.AddTopic(topic).groups[records.list[0].hash].copies
}

// AddInDoubt adds a batch of a transaction whose commit is in doubt, or that SettleEarly returned. It was read back from the log.
func (t *Tracker) AddInDoubt(x *Transaction, d Delivery, records Records) {
	known := func(c recordCopy) bool { return c.txn == x && c.Partition == d.Partition && c.Offset == d.Offset }
	if !x.Aborted && slices.ContainsFunc(t.copiesOf(d.Topic, records), known) {
		return
	}
	c := &x.commit
	d.ProducerID, d.Epoch, d.Client, d.Connection, d.Arrived, d.GiveUp, d.Responded = c.ProducerID, c.Epoch, c.Client, c.Connection, c.Arrived, c.GiveUp, c.Arrived
	b := &batch{Delivery: d, labels: records.labels, txn: x}
	if x.Aborted {
		b.Offset, b.Rule, b.txn, b.abortedEarly = -1, c.Rule, nil, true
	}
	t.add(b, records)
}

// add remembers the records of a batch if their outcome is in doubt, or if the tracker has equal ones.
func (t *Tracker) add(b *batch, records Records) {
	topic := t.AddTopic(b.Topic)
	topic.severalPartitions = topic.severalPartitions || b.Partition > 0

	topic.checkSender(b, records, t.crash)
	if b.txn != nil {
		t.addToTransaction(b, records)
	}
	t.expire(b.Arrived)
	doubt := b.Offset < 0 || b.mayRepeat() || b.mayHaveOlderCopy
	alike := records.findAlike()
	for i, r := range records.list {
		content := r.hash
		if alike[content] { // then it is only compared with the record at the same position in another delivery
			r.hash = mix(content, uint64(max(b.Sequence, 0))+uint64(i))
			if _, known := topic.lastStored[content]; !known && len(topic.lastStored) < maxSenders {
				topic.lastStored[content] = time.Time{}
			}
		}
		if last, known := topic.lastStored[content]; known && b.Offset >= 0 && b.Arrived.After(last) {
			topic.lastStored[content] = b.Arrived
		}
		g, known := topic.groups[r.hash]
		g.content = content
		if !known && !doubt && !r.replaced || g.incomplete { // an incomplete group cannot be judged any more
			continue
		}
		c := recordCopy{batch: b, timestamp: r.timestamp, index: int32(i), label: r.label, replaced: r.replaced}
		if b.RetryConfirmed && !slices.ContainsFunc(g.copies, c.isConfirmedBy) {
			continue // the tracker no longer has the successful retry, so this copy would look unconfirmed
		}
		if g.repeats(&c) {
			g.copies[len(g.copies)-1] = c
			continue
		}
		if t.records >= MaxRecords && len(t.expiring) == 0 {
			topic.skipped++
			continue
		}
		t.records -= len(g.copies)
		g.copies = append(slices.DeleteFunc(slices.Clone(g.copies), c.replaces), c) // a report may use the old ones
		slices.SortStableFunc(g.copies, byArrival)
		if len(g.copies) > MaxEqual {
			g.shrink(moment{now: b.Responded, retryTimeout: t.retryTimeout})
		}
		// To judge many equal records takes long, and the client may write very many.
		t.put(topic, r.hash, g, b.Responded, len(g.copies) <= largeGroup)
	}
}

// countLate counts a success that came so long after the first attempt that the application may have given up, for a note.
func (t *Tracked) countLate(took time.Duration) {
	t.late++
	t.slowest = max(t.slowest, took)
}

// put stores a group, unless it is judged and nothing about it is in doubt any more.
func (t *Tracker) put(topic *Tracked, hash uint64, g group, now time.Time, judge bool) {
	retention, replaced := forgetLater, 0
	if g.incomplete {
		retention = keep // what is missing in it may be stored
	} else if judge {
		retention, replaced = g.judge(moment{now: now, retryTimeout: t.retryTimeout})
	}
	if retention == forget {
		topic.replaced += replaced
		delete(topic.groups, hash)
		return
	}
	if again := (expiry{topic, hash, now.Add(copyTime)}); g.expiring || retention == keep {
		// it is in a list, or stays for good
	} else if g.expiring = true; retention == judgeLater {
		t.open = append(t.open, again)
	} else {
		t.expiring = append(t.expiring, again)
	}
	topic.groups[hash] = g
	t.records += len(g.copies)
}

// An expiry is when a group is judged again, and forgotten if nothing is open.
type expiry struct {
	topic *Tracked
	hash  uint64
	at    time.Time
}

// expire forgets the groups whose time has come, unless a copy that arrived before may still
// be in flight. If too many records are remembered, it forgets the oldest groups early.
func (t *Tracker) expire(now time.Time) {
	if !t.oldest.IsZero() && t.oldest.Before(now) {
		now = t.oldest
	}
	for len(t.open) > 0 && !t.open[0].at.After(now) {
		e := t.open[0]
		t.open = t.open[1:]
		t.judgeAgain(e, now)
	}
	for len(t.expiring) > 0 && (t.records >= MaxRecords || !t.expiring[0].at.After(now)) {
		e, before := t.expiring[0], t.records
		t.expiring = t.expiring[1:]
		if !e.at.After(now) {
			t.judgeAgain(e, now)
			continue
		}
		t.judgeAgain(e, e.at)
		t.forgotten += before - t.records
	}
}

func (t *Tracker) judgeAgain(e expiry, now time.Time) {
	if g, ok := e.topic.groups[e.hash]; ok {
		t.records -= len(g.copies)
		g.expiring = false
		t.put(e.topic, e.hash, g, now, true)
	}
}

// A retention is whether a group has to be remembered.
type retention uint8

const (
	forget      retention = iota // nothing about it can change
	forgetLater                  // only if a copy arrives soon
	judgeLater                   // a client may still change it, and it is judged again
	keep                         // it has an open question, or a finding
)

// judge returns how long equal records have to be remembered, and how many of them failed
// and were probably replaced by an equal one.
func (g *group) judge(at moment) (worst retention, replaced int) {
	for _, x := range g.intents() {
		worst = max(worst, x.judge(at).retention)
		if x.probable {
			replaced++
		}
	}
	return worst, replaced
}

// Delete ends the judgement of a topic that was deleted, and keeps its verdict.
func (t *Tracker) Delete(name string) {
	t.deleteInput(name)
	topic := t.topics[name]
	if topic == nil {
		return
	}
	for _, f := range t.uncommitted(topic, &Topic{}) {
		if x := f.transaction; x.lost == nil && len(f.ranges) > 0 { // the log was not searched for its records
			t.SetUnreadable(x, f.ranges)
		} else {
			topic.uncommitted, x.inDeleted = append(topic.uncommitted, f), true
		}
	}
	for _, x := range topic.unreadable {
		x.inDeleted = true
	}
	t.replaced = slices.DeleteFunc(t.replaced, func(x *Transaction) bool { return x.output == name && len(x.lostInput()) > 0 })
	for _, x := range append(t.Uncommitted(), t.ended...) {
		onlyHere := len(x.Ranges) > 0 && !slices.ContainsFunc(x.Ranges, func(r Range) bool { return r.Topic != name })
		if onlyHere && !x.Ended && x.lost != nil && !x.inDeleted { // its records were written again
			t.Forget(x)
		}
		delete(x.lost, name)
		x.Ranges = slices.DeleteFunc(x.Ranges, func(r Range) bool {
			if r.Topic == name && !x.Ended {
				topic.Counts.Aborted += uint64(r.Records)
			}
			return r.Topic == name
		})
	}
	delete(t.topics, name)
	topic.deleted = true
	if len(t.deleted) == maxDeleted {
		for _, g := range t.deleted[0].groups {
			t.records -= len(g.copies)
		}
		t.deleted = t.deleted[1:]
	}
	t.deleted = append(t.deleted, topic)
}

// Topics lists the names of all topics that a batch arrived for, deleted ones
// included.
func (t *Tracker) Topics() []string {
	names := slices.Collect(maps.Keys(t.topics))
	for _, topic := range t.deleted {
		names = append(names, topic.Name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}
