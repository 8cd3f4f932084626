package verdict

import (
	"cmp"
	"hash/maphash"
	"math"
	"slices"

	"github.com/fencepostmq/fencepost/internal/recordbatch"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Rewrites finds out whether the records of a transaction that was not committed were written again. It gets
// the batches of the log one by one.
type Rewrites struct {
	identity func(topic string) Identity
	txn      *Transaction
	inDoubt  []*Transaction               // earlier transactions that were committed without their client knowing it for certain
	missing  map[uint64][]int64           // by hash: the sorted timestamps of equal records that were not written again yet
	open     map[openTransaction][]copied // records that were written again in open transactions
	lost     map[string]lostRecords       // by topic, see AddLost

	withoutKey bool // a record of the transaction has no key
}

// copied is a record that may have been written again. It is not older than the first one.
type copied struct {
	hash      uint64
	timestamp int64
}

// lostRecords are records of one topic that were not written again.
type lostRecords struct {
	number      int
	first, last string // names
}

// An openTransaction is what a producer has written to a partition since its last transaction ended.
type openTransaction struct {
	topic     string
	partition int32
	producer  int64
}

// hashIn adds the topic to the hash of a record, because an equal record in another topic does not replace it.
func hashIn(topic string, hash uint64) uint64 { return mix(hash, maphash.String(seed, topic)) }

// NewRewrites returns a search for the records of a transaction, which have to be added.
func (t *Tracker) NewRewrites(x *Transaction, id func(topic string) Identity) *Rewrites {
	s := &Rewrites{
		identity: id, txn: x.Clone(), missing: make(map[uint64][]int64),
		open: make(map[openTransaction][]copied), lost: make(map[string]lostRecords),
	}
	for _, o := range t.ended {
		if o.ID == x.ID && !o.Aborted && !o.confirmed() && !o.confirmedByOffsets && o.records() <= x.records() {
			s.inDoubt = append(s.inDoubt, o.Clone())
		}
	}
	return s
}

// Complete reports whether all records were written again and committed. After an aborted transaction, a later attempt is
// enough: if that fails, it has a finding of its own. Records without a key count as written again if the transaction is MaybeReprocessed.
func (s *Rewrites) Complete() bool {
	return len(s.missing) == 0 || s.txn.MaybeReprocessed && s.withoutKey
}

// LacksFew reports whether at most a quarter of the records were not written again. All of them must have keys: a program that processes its
// input again writes the same keys, maybe with other values. If a few are missing, it did not go back far enough.
func (s *Rewrites) LacksFew() bool {
	if s.withoutKey {
		return false
	}
	lacking := 0
	for _, times := range s.missing {
		lacking += len(times)
	}
	return 4*lacking <= s.txn.records()
}

// Add adds records of the transaction.
func (s *Rewrites) Add(topic string, records Records) {
	for i := range records.list {
		r := &records.list[i]
		hash := hashIn(topic, r.hash)
		s.withoutKey = s.withoutKey || s.identity(topic) == IdentityKey && !isKeyAt(records.labels, r.label)
		times := s.missing[hash]
		at, _ := slices.BinarySearch(times, r.timestamp+1)
		s.missing[hash] = slices.Insert(times, at, r.timestamp)
	}
}

// Remove removes records that a later transaction has committed.
func (s *Rewrites) Remove(topic string, records Records) {
	for _, r := range records.list {
		s.remove([]copied{{hashIn(topic, r.hash), r.timestamp}})
	}
}

// AddLost remembers which records were not written again. The caller passes the same records as to Add, after it has
// read the log.
func (s *Rewrites) AddLost(topic string, records Records) {
	for i := range records.list {
		r := &records.list[i]
		hash := hashIn(topic, r.hash)
		if _, missing := slices.BinarySearch(s.missing[hash], r.timestamp); !missing {
			continue
		}
		s.remove([]copied{{hash, r.timestamp}})
		l, name := s.lost[topic], labelAt(records.labels, r.label)
		if l.number == 0 {
			l.first = name
		}
		l.number, l.last = l.number+1, name
		s.lost[topic] = l
	}
}

// Read searches a batch of the log for the records. The caller passes the batches of a partition in their order.
func (s *Rewrites) Read(topic string, partition int32, b *kmsg.RecordBatch, raw []byte) {
	in := openTransaction{topic, partition, b.ProducerID}
	if recordbatch.IsControl(b.Attributes) {
		if recordbatch.IsCommit(raw) {
			s.remove(s.open[in])
		}
		delete(s.open, in)
		return
	}
	order := s.txn.compare(topic, partition, b)
	var repeated *Transaction
	if order < 0 {
		repeated = s.repeated(topic, partition, b)
	}
	own := order < 0 && b.ProducerID == s.txn.ProducerID() // an earlier transaction of the same program
	if order == 0 || own && repeated == nil {
		return
	}
	var found []copied
	recordbatch.Each(raw, recordbatch.MaxDecompressed, func(r recordbatch.Record) error { //nolint:errcheck // the broker has checked it
		hash, at := hashIn(topic, s.identity(topic).hash(&r)), r.CreateTime
		if repeated != nil {
			if len(r.Key) == 0 && s.identity(topic) == IdentityNone && repeated.commit.Response == Success {
				return nil // a late success is too little evidence, because records without a key are often equal
			}
			at = math.MaxInt64 - 1 // the transaction is the repetition, so its timestamps are newer
		}
		if times := s.missing[hash]; len(times) > 0 && at >= times[0] {
			found = append(found, copied{hash, at})
		}
		return nil
	})
	if recordbatch.IsTransactional(b.Attributes) && !(s.txn.Aborted && order > 0) {
		s.open[in] = append(s.open[in], found...)
	} else {
		s.remove(found)
	}
}

// repeated returns the earlier transaction of a batch if the client may have written it again, because it did not know that it was
// committed. Otherwise it returns nil.
func (s *Rewrites) repeated(topic string, partition int32, b *kmsg.RecordBatch) *Transaction {
	for _, o := range s.inDoubt {
		if o.compare(topic, partition, b) == 0 {
			return o
		}
	}
	return nil
}

// Clone returns a copy for reading the log while the transaction may change.
func (x *Transaction) Clone() *Transaction {
	c := *x
	c.Ranges = slices.Clone(x.Ranges)
	return &c
}

func (x *Transaction) records() (n int) {
	for i := range x.Ranges {
		n += x.Ranges[i].Records
	}
	return n
}

// compare returns 0 for a batch of the transaction, a positive number for a batch that its transactional id wrote
// later, and a negative number for any other. Without an offset to compare, a batch of the same producer and epoch
// counts as later: Rewrites ignores records that are older than the transaction.
func (x *Transaction) compare(topic string, partition int32, b *kmsg.RecordBatch) int {
	if order := cmp.Or(cmp.Compare(b.ProducerID, x.ProducerID()), cmp.Compare(b.ProducerEpoch, x.Epoch())); order != 0 {
		return order
	}
	switch r := x.rangeIn(topic, partition); {
	case r == nil || b.FirstOffset > r.Last:
		return 1
	case b.FirstOffset >= r.First:
		return 0
	}
	return -1
}

// remove removes one record for each copy: the latest that is not newer.
func (s *Rewrites) remove(copies []copied) {
	for _, c := range copies {
		times := s.missing[c.hash]
		notNewer, _ := slices.BinarySearch(times, c.timestamp+1)
		if notNewer == 0 {
			continue
		}
		if s.missing[c.hash] = slices.Delete(times, notNewer-1, notNewer); len(times) == 1 {
			delete(s.missing, c.hash)
		}
	}
}
