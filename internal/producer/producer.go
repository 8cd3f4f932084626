// Package producer makes the sequence check of idempotent producers (KIP-98) for one partition.
// The check tells new batches from retries, so that a record is stored once even if the producer
// did not get the first response.
//
// Check only decides. After the log has stored an accepted batch, the caller calls Update. A
// rejected batch therefore changes nothing.
//
// The caller holds the lock that also protects the partition's log, because the two must agree.
// The package has no clock and knows neither the log nor Kafka's error codes. It trusts the
// header of a batch.
package producer

import (
	"fmt"
	"iter"
	"maps"
	"slices"
)

// Window is how many batches are remembered for each producer and partition. It equals the
// maximum number of requests that an idempotent producer has in flight on a connection
// (KAFKA-5494; ProducerStateEntry.NUM_BATCHES_TO_RETAIN).
const Window = 5

// A Policy decides about the first batch of an unknown producer if it does not begin at
// sequence 0.
type Policy uint8

const (
	// Reject returns OutOfOrder, because the records before it are missing.
	Reject Policy = iota
	// Accept accepts the batch, as Apache Kafka 2.5 to 4.4 does (KIP-360), unless it has TransactionV2.
	Accept
)

// ParsePolicy parses "reject" or "accept".
func ParsePolicy(s string) (Policy, error) {
	for _, p := range []Policy{Reject, Accept} {
		if s == p.String() {
			return p, nil
		}
	}
	return Reject, fmt.Errorf("unknown producer policy %q: want %s or %s", s, Reject, Accept)
}

func (p Policy) String() string {
	switch p {
	case Reject:
		return "reject"
	case Accept:
		return "accept"
	}
	return fmt.Sprintf("policy %d", uint8(p))
}

// A Batch has the fields of a batch header that the check needs. The caller rejects batches with
// a negative field or without records: for those, only Fenced says something.
type Batch struct {
	ProducerID    int64
	Epoch         int16
	FirstSequence int32 // sequence of the first record
	RecordCount   int32 // each record takes one sequence and one offset

	// TransactionV2 is set for a batch of a transaction in version 2 of the protocol (KIP-890). Each of
	// those transactions has its own epoch, so its sequences begin at 0.
	TransactionV2 bool
}

// LastSequence returns the sequence of the last record.
func (b Batch) LastSequence() int32 { return LastSequence(b.FirstSequence, b.RecordCount) }

// A Table has the state of all producers of one partition.
type Table struct {
	policy    Policy
	producers map[int64]*state // by producer ID
	positions Positions        // of producers that are not known yet
	expired   map[int64]bool   // producers that Expire has removed
}

// Positions has the epoch and the next sequence of producers by their id.
type Positions map[int64]position

type position struct {
	epoch int16
	next  int32
}

// maxPositions is the number of producers from before that a new topic remembers. If there are more, it forgets those that
// have written nothing since.
const maxPositions = 10_000

// Positions returns the position of each producer, also of those from Continue that have written nothing since.
func (t *Table) Positions() Positions {
	if len(t.producers) == 0 {
		return t.positions // nobody changes it
	}
	all := make(Positions, len(t.producers))
	if len(t.positions) < maxPositions {
		maps.Copy(all, t.positions)
	}
	for id, s := range t.producers {
		all[id] = position{s.epoch, s.expected()}
	}
	return all
}

// Continue sets the positions of producers that have not written to this partition yet. Clients do not restart at sequence 0
// if a topic is deleted and created again.
func (t *Table) Continue(p Positions) { t.positions = p }

// New returns the table of a partition without producers.
func New(p Policy) *Table {
	return &Table{policy: p, producers: make(map[int64]*state)}
}

// Check decides about a batch, by the first rule that applies:
//
//  1. An unknown producer begins at sequence 0, else the batch is OutOfOrder. firstSequence has the exceptions.
//  2. A batch with an older epoch is Fenced, even if it is a retry.
//  3. A newer epoch begins at sequence 0, else the batch is OutOfOrder.
//  4. In the same epoch, a batch is a Duplicate if a remembered batch has the same first and
//     last sequence. Else it has to continue after the newest batch, or it is OutOfOrder.
//
// The rules are those of Kafka's ProducerStateEntry.findDuplicateBatch and
// ProducerAppendInfo.checkProducerEpoch and checkSequence.
func (t *Table) Check(b Batch) Outcome {
	expected := int32(0)
	switch s := t.producers[b.ProducerID]; {
	case s == nil: // rule 1
		expected = t.firstSequence(b)
	case b.Epoch < s.epoch: // rule 2
		return Outcome{Kind: Fenced, Epoch: s.epoch}
	case b.Epoch == s.epoch: // rule 4. A newer epoch (rule 3) matches no case, so expected stays 0
		if i := s.find(b); i >= 0 {
			return Outcome{Kind: Duplicate, BaseOffset: s.stored[i].baseOffset, Timestamp: s.stored[i].timestamp}
		}
		expected = s.expected()
	}
	if b.FirstSequence != expected {
		return Outcome{Kind: OutOfOrder, Expected: expected, Got: b.FirstSequence}
	}
	return Outcome{Kind: Accepted}
}

// firstSequence returns the sequence at which a batch of an unknown producer has to begin.
func (t *Table) firstSequence(b Batch) int32 {
	if b.TransactionV2 {
		return 0 // without exceptions, as in Kafka (KAFKA-18202)
	}
	if t.policy == Accept || t.expired[b.ProducerID] {
		return b.FirstSequence
	}
	if t.positions[b.ProducerID] == (position{b.Epoch, b.FirstSequence}) {
		return b.FirstSequence // the topic was created again, see Continue
	}
	return 0
}

// Update remembers a batch that Check accepted and the log stored at baseOffset. The package does
// not interpret the timestamp, but returns it for a Duplicate and in Info. The first batch of a
// newer epoch replaces all remembered batches.
func (t *Table) Update(b Batch, baseOffset, timestamp int64) {
	s := t.producers[b.ProducerID]
	if s == nil {
		s = &state{epoch: b.Epoch}
		t.producers[b.ProducerID] = s
	}
	if s.epoch != b.Epoch {
		*s = state{epoch: b.Epoch}
	}
	s.add(sequenceRange{b.FirstSequence, b.RecordCount}, storedBatch{baseOffset, timestamp})
}

// EndTxn records the epoch of a transaction marker, which must not be older than the epoch of the
// producer. A newer epoch removes all remembered batches, so the next batch begins at sequence 0
// (KIP-890).
func (t *Table) EndTxn(producerID int64, epoch int16) {
	if s := t.producers[producerID]; s == nil || s.epoch != epoch {
		t.producers[producerID] = &state{epoch: epoch}
	}
}

// Expire removes a producer, as Kafka does after producer.id.expiration.ms. Its next batch is checked as with Accept,
// even if it is a retry or has an older epoch.
func (t *Table) Expire(id int64) {
	if t.expired == nil {
		t.expired = map[int64]bool{}
	}
	t.expired[id] = true
	delete(t.producers, id)
}

// Clone returns a table that does not change with t.
func (t *Table) Clone() *Table {
	c := &Table{policy: t.policy, producers: make(map[int64]*state, len(t.producers)), positions: t.positions, expired: maps.Clone(t.expired)}
	for id, s := range t.producers {
		c.producers[id] = new(*s)
	}
	return c
}

// HasEpoch reports whether the table has a producer with this epoch.
func (t *Table) HasEpoch(id int64, epoch int16) bool {
	s := t.producers[id]
	return s != nil && s.epoch == epoch
}

// Has reports whether the table has a producer.
func (t *Table) Has(id int64) bool { return t.producers[id] != nil }

// Len returns the number of producers.
func (t *Table) Len() int { return len(t.producers) }

// Info is the state of a producer, as in the response to DescribeProducers (KIP-664).
type Info struct {
	ProducerID int64
	Epoch      int16

	// The newest batch. LastSequence is -1 if there is none.
	LastSequence  int32
	LastTimestamp int64 // as passed to Update
	BaseOffset    int64
	LastOffset    int64
}

// All returns the producers ordered by ID. The table must not change during the iteration.
func (t *Table) All() iter.Seq[Info] {
	return func(yield func(Info) bool) {
		for _, id := range slices.Sorted(maps.Keys(t.producers)) {
			if !yield(t.producers[id].info(id)) {
				return
			}
		}
	}
}

// A Memory is all that is remembered of a producer.
type Memory struct {
	ProducerID   int64    `json:"producer_id"`
	Epoch        int16    `json:"epoch"`
	NextSequence int32    `json:"next_sequence"` // of the next new batch
	Batches      []Stored `json:"batches"`       // at most Window, the oldest first
}

// A Stored is a batch that was stored.
type Stored struct {
	FirstSequence int32 `json:"first_sequence"`
	LastSequence  int32 `json:"last_sequence"`
	BaseOffset    int64 `json:"base_offset"`
}

// Memories returns what is remembered of each producer, ordered by ID.
func (t *Table) Memories() []Memory {
	all := make([]Memory, 0, len(t.producers))
	for _, id := range slices.Sorted(maps.Keys(t.producers)) {
		s := t.producers[id]
		m := Memory{ProducerID: id, Epoch: s.epoch, NextSequence: s.expected(), Batches: []Stored{}}
		for r, stored := range s.batches() {
			m.Batches = append(m.Batches, Stored{r.first, r.last(), stored.baseOffset})
		}
		all = append(all, m)
	}
	return all
}

// state has the newest batches of one producer in its current epoch, in two ring buffers. The
// part that every Check reads is in one cache line.
type state struct {
	epoch     int16
	next      uint8                 // index of the next batch
	sequences [Window]sequenceRange // zero for unused entries
	stored    [Window]storedBatch
}

// A sequenceRange has the sequences of a batch.
type sequenceRange struct{ first, records int32 }

func (r sequenceRange) last() int32 { return LastSequence(r.first, r.records) }

type storedBatch struct{ baseOffset, timestamp int64 }

// find returns the index of a batch, or -1.
func (s *state) find(b Batch) int {
	return slices.Index(s.sequences[:], sequenceRange{b.FirstSequence, b.RecordCount})
}

// batches returns the remembered batches, the oldest first.
func (s *state) batches() iter.Seq2[sequenceRange, storedBatch] {
	return func(yield func(sequenceRange, storedBatch) bool) {
		for i := range Window {
			at := (int(s.next) + i) % Window
			if s.sequences[at].records > 0 && !yield(s.sequences[at], s.stored[at]) {
				return
			}
		}
	}
}

// expected returns the first sequence of the next batch.
func (s *state) expected() int32 {
	newest := s.sequences[s.newest()]
	if newest.records == 0 {
		return 0
	}
	return NextSequence(newest.last())
}

// newest returns the index of the newest batch.
func (s *state) newest() int { return int(s.next+Window-1) % Window }

func (s *state) add(sequences sequenceRange, stored storedBatch) {
	s.sequences[s.next], s.stored[s.next] = sequences, stored
	s.next = (s.next + 1) % Window
}

func (s *state) info(id int64) Info {
	sequences, stored := s.sequences[s.newest()], s.stored[s.newest()]
	if sequences.records == 0 {
		return Info{ProducerID: id, Epoch: s.epoch, LastSequence: -1}
	}
	return Info{
		ProducerID:    id,
		Epoch:         s.epoch,
		LastSequence:  sequences.last(),
		LastTimestamp: stored.timestamp,
		BaseOffset:    stored.baseOffset,
		LastOffset:    stored.baseOffset + int64(sequences.records) - 1,
	}
}
