package check

import (
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/producer"
	"github.com/fencepostmq/fencepost/internal/verdict/facts"
)

// A belief is what a client was informed about a record.
type belief uint8

const (
	unacked   belief = iota // an error or nothing
	maybe                   // a success that it may have missed
	acked                   // a success in time
	withdrawn               // it aborted the transaction, or started again
)

// A Send is a record with the retries that carry its sequence number. Without idempotence each delivery is a send of its own.
type Send struct {
	*facts.Record
	Copies  []Copy
	Txn     *Transaction    // nil for none
	Fate    facts.Fate      // in the log
	Outcome *facts.Exchange // that informed the client: the last delivery, or the commit
	Reason  Reason          // why the program may have written it again after a success
	Rule    string          // the fault rule behind Reason

	slot       slot // where the log has it
	belief     belief
	next, prev *Send // next repeats it
}

// A Copy is one record of a delivery.
type Copy struct {
	*facts.Delivery
	Index int
	There bool       // the log has this record at the offset that the broker returned
	Fate  facts.Fate // of the record at that offset
	batch *batch
}

// Sequence returns the sequence number of the record, or its position in the batch if there is no producer id.
func (c *Copy) Sequence() int32 {
	return producer.LastSequence(max(c.Delivery.Sequence, 0), int32(c.Index)+1)
}

type slot struct {
	partition int32
	offset    int64
}

// First returns the first delivery.
func (s *Send) First() *facts.Delivery { return s.Copies[0].Delivery }

// Stored reports whether readers see the record.
func (s *Send) Stored() bool { return s.Fate == facts.Visible }

// storedElsewhere reports whether a retry was appended again, because the broker had forgotten its producer.
func (s *Send) storedElsewhere(retry *Copy) bool {
	return s.Stored() && retry.There && s.slot != slot{retry.Number, retry.Offset + int64(retry.Index)}
}

func (s *Send) knows() bool { return s.belief == acked || s.belief == maybe }

// findInLog sets what the log holds at the offset of each batch.
func (c *topicChecker) findInLog() {
	appended := map[slot][]facts.Record{}
	for _, b := range c.batches {
		if b.Recognized {
			appended[slot{b.Number, b.Offset}] = b.Records // unless more is known
		}
	}
	for _, b := range c.batches {
		b.fate, b.holds = c.fateOf(b), b.Records
		if at := (slot{b.Number, b.Offset}); !b.Recognized && appended[at] != nil {
			appended[at] = b.Records
		}
	}
	rules := map[slot]string{}
	for _, b := range c.batches {
		at := slot{b.Number, b.Offset}
		if b.Recognized {
			b.holds, b.rule = appended[at], rules[at]
		}
		if b.Rule != "" && appended[at] != nil {
			rules[at] = b.Rule
		}
		if log := c.log.Partitions[b.Partition]; log != nil && b.Recognized && log.Batches[b.Offset] != nil {
			b.holds = log.Batches[b.Offset]
		}
	}
}

func (c *checker) fateOf(b *batch) facts.Fate {
	log := c.log.Partitions[b.Partition]
	fate := log.Fate(b.Offset)
	if fate == facts.Undecided && log.Deleted && b.txn != nil {
		return b.txn.fate
	}
	return fate
}

// classes returns the sends in classes of equal records, in the order of arrival. It leaves out the records that no rule
// can object to: those that arrived once, were acknowledged at once, and equal no other.
func (c *topicChecker) classes() (all [][]*Send) {
	type numbered struct {
		partition int32
		sequence  int32
		producer  facts.Producer
		hash      uint64
	}
	repeated := c.repeatedHashes()
	classOf, bySequence := make(map[uint64]int, len(repeated)), make(map[numbered]*Send, len(repeated))
	all = make([][]*Send, 0, len(repeated))
	for _, b := range c.batches {
		clean := Clean(b.Delivery) && b.fate == facts.Visible && (b.txn == nil || b.txn.State == Committed && !Late(b.txn.Commit))
		for n := range b.Records {
			r := &b.Records[n]
			c.identified, c.anonymous = c.identified || r.Identified, c.anonymous || !r.Identified
			if clean && !repeated[r.Hash] && !c.waited(r, b.Delivery, b.Responded) {
				c.addLone(b, n)
				continue
			}
			this := Copy{Delivery: b.Delivery, Index: n, Fate: b.fate, batch: b}
			this.There = b.fate != facts.Absent && n < len(b.holds) && b.holds[n].Hash == r.Hash
			key := numbered{b.Number, this.Sequence(), b.Producer, r.Hash}
			s := bySequence[key]
			if s == nil || s.Txn != b.txn && s.Txn != nil && s.Txn.State != Committed || s.storedElsewhere(&this) {
				if s = (&Send{Record: r, Txn: b.txn}); b.ID >= 0 && repeated[r.Hash] {
					bySequence[key] = s
				}
				class, known := classOf[r.Hash]
				if !known {
					class, classOf[r.Hash], all = len(all), len(all), append(all, nil)
				}
				all[class] = append(all[class], s)
			}
			if this.There && !s.Stored() {
				s.slot, s.Fate = slot{b.Number, b.Offset + int64(n)}, b.fate
			}
			s.Copies = append(s.Copies, this)
		}
	}
	return all
}

// repeatedHashes returns the hashes that arrived more than once.
func (c *topicChecker) repeatedHashes() map[uint64]bool {
	n := 0
	for _, b := range c.batches {
		n += len(b.Records)
	}
	all := make([]uint64, 0, n)
	for _, b := range c.batches {
		for i := range b.Records {
			all = append(all, b.Records[i].Hash)
		}
	}
	slices.Sort(all)
	repeated := map[uint64]bool{}
	for i := 1; i < len(all); i++ {
		if all[i] == all[i-1] {
			repeated[all[i]] = true
		}
	}
	return repeated
}

// believe sets what the client was informed. The delivery that it sent last decides, or in a transaction the commit.
func (c *topicChecker) believe(s *Send) {
	last := s.First()
	for _, d := range s.Copies[1:] {
		if overtaken := d.Lost() && d.Connection < last.Connection && last.Response == facts.Success; !overtaken {
			last = d.Delivery
		}
	}
	s.Outcome = &last.Exchange
	x := s.Txn
	if x != nil && x.Commit != nil && last.Response == facts.Success {
		s.Outcome = x.Commit
	}
	switch {
	case x != nil && (x.State == Aborted || x.State == Fenced) && s.Fate != facts.Undecided:
		s.belief = withdrawn
	case x != nil && x.readBack && last.Response == facts.Success && s.Stored():
		s.belief = acked
	case x != nil && x.State != Committed:
		s.belief = unacked
	case s.Outcome.Response == facts.Success && Late(s.Outcome), s.Stored() && last.Retriable() && c.laterAcknowledged(last):
		s.belief = maybe
	case s.Outcome.Response == facts.Success, last.Response == facts.NotRequested && s.Stored():
		s.belief = acked
	}
}

type writer struct {
	partition int32
	facts.Producer
}

// laterAcknowledged reports whether a later sequence number of the same epoch got a success. A client may conclude
// from it that d is stored.
func (c *topicChecker) laterAcknowledged(d *facts.Delivery) bool {
	if c.acknowledged == nil {
		c.acknowledged = map[writer]int32{}
		for _, b := range c.batches {
			if w := (writer{b.Number, b.Producer}); b.ID >= 0 && b.Response == facts.Success {
				c.acknowledged[w] = max(c.acknowledged[w], b.Sequence)
			}
		}
	}
	return d.ID >= 0 && int64(c.acknowledged[writer{d.Number, d.Producer}]) >= int64(d.Sequence)+int64(len(d.Records))
}

// needsRepeat reports whether something is wrong with s, unless its client sends it again.
func (s *Send) needsRepeat() bool {
	return s.Outcome.Response != facts.NotRequested &&
		(s.belief == unacked || s.belief == withdrawn && (s.Txn.troubled() || s.Stored()) || s.belief == maybe && !s.Stored())
}

// keyAgain reports whether a visible record with the key of s arrived after a time.
func (c *topicChecker) keyAgain(s *Send, after time.Time) bool {
	if c.lastVisible == nil {
		c.lastVisible = map[uint64]time.Time{}
		for _, b := range c.batches {
			for i := 0; b.fate == facts.Visible && !b.Recognized && i < len(b.Records); i++ {
				c.lastVisible[b.Records[i].Key] = b.Arrived
			}
		}
	}
	return s.Key != 0 && c.lastVisible[s.Key].After(after)
}
