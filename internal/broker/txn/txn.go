// Package txn has the state of transactional IDs: the current producer of each, whether a
// transaction is open, and its partitions.
//
// Each partition of a transaction gets exactly one marker, and a producer with an older epoch
// cannot change anything.
//
// The caller holds a lock during each call, and writes the markers that a method returns before
// it makes the next call. The package has no clock and knows neither logs nor Kafka's error
// codes.
package txn

import (
	"errors"
	"maps"
	"slices"
)

// MaxEpoch is the last epoch of a producer ID. The next one is reserved for the marker that ends
// its transaction.
const MaxEpoch = 32766

// A Producer is a producer ID with its epoch.
type Producer struct {
	ID    int64
	Epoch int16
}

var noProducer = Producer{-1, -1}

// State is the state of a transactional ID (TransactionState in Kafka). Kafka's states for a
// transaction that is about to end do not exist here, because markers are written at once.
type State uint8

const (
	Empty          State = iota // no transaction since the last InitProducerId
	Ongoing                     // a transaction is open
	CompleteCommit              // the last transaction was committed
	CompleteAbort               // the last transaction was aborted
)

// String returns the name of the state in DescribeTransactions and ListTransactions (KIP-664).
func (s State) String() string {
	return [...]string{"Empty", "Ongoing", "CompleteCommit", "CompleteAbort"}[s]
}

func (s State) isComplete() bool { return s == CompleteCommit || s == CompleteAbort }

// completeState returns the state after a commit or an abort.
func completeState(commit bool) State {
	if commit {
		return CompleteCommit
	}
	return CompleteAbort
}

// Errors of the methods of Table.
var (
	ErrUnknown  = errors.New("the transactional id is unknown or has another producer id")
	ErrFenced   = errors.New("the transactional id has another epoch")
	ErrState    = errors.New("the state of the transactional id does not allow this")
	ErrNotAdded = errors.New("the partition is not in an open transaction of this producer")
)

// A TxnEnd lists the markers that the caller has to write.
type TxnEnd[P comparable] struct {
	Producer   Producer // for the markers; its epoch may be newer than the epoch of the batches
	Commit     bool
	Partitions []P // in the order of their addition
}

// A Transaction is the state of a transactional ID, with its open transaction if there is one.
type Transaction[P comparable] struct {
	Producer   Producer
	State      State
	Timeout    int32 // maximum duration in milliseconds
	Started    int64 // as passed to Add; -1 in state Empty
	Partitions []P   // of the open transaction, in the order of their addition

	partitionSet map[P]struct{} // for fast lookups, because a request may add thousands
	previous     Producer       // before the last new epoch; its requests may be retried
}

// A Table has all transactional IDs. P identifies a partition.
type Table[P comparable] struct {
	transactions map[string]*Transaction[P] // by transactional ID
	newID        func() int64
}

// NewTable returns an empty table. newID returns new producer IDs.
func NewTable[P comparable](newID func() int64) *Table[P] {
	return &Table[P]{transactions: map[string]*Transaction[P]{}, newID: newID}
}

// Lookup returns the state of a transactional ID, or nil if it is unknown. It is valid until the next call.
func (t *Table[P]) Lookup(id string) *Transaction[P] { return t.transactions[id] }

// IDs returns the transactional IDs, sorted.
func (t *Table[P]) IDs() []string { return slices.Sorted(maps.Keys(t.transactions)) }

// Init returns the producer for a transactional ID (InitProducerId), and aborts an open
// transaction.
//
// current is the producer that the client already has, or nil after a start. A client that starts
// gets a new epoch, which fences earlier clients with the same ID (KIP-98). A client with the
// current producer gets the next epoch. A client that sends its previous producer did not get the
// last response, and gets the current producer again (KIP-360). Any other producer is ErrFenced.
func (t *Table[P]) Init(id string, current *Producer, timeout int32) (Producer, *TxnEnd[P], error) {
	x := t.transactions[id]
	if x == nil {
		x = &Transaction[P]{Producer: Producer{ID: t.newID()}, previous: noProducer}
		t.transactions[id] = x
		x.reset(timeout)
		return x.Producer, nil, nil
	}
	retry := current != nil && *current == x.previous && x.State != Ongoing
	if current != nil && *current != x.Producer && !retry {
		return noProducer, nil, ErrFenced
	}
	var end *TxnEnd[P]
	if x.State == Ongoing {
		end = t.complete(x, false, true)
	}
	if current == nil || end == nil && !retry {
		t.bumpEpoch(x)
	}
	if current == nil {
		x.previous = noProducer
	}
	x.reset(timeout)
	return x.Producer, end, nil
}

// reset sets the state after InitProducerId.
func (x *Transaction[P]) reset(timeout int32) {
	x.State, x.Timeout, x.Started = Empty, timeout, -1
	x.Partitions, x.partitionSet = nil, nil
}

// bumpEpoch sets the next epoch, or a new producer ID after MaxEpoch. It returns the producer for
// markers of the transaction before.
func (t *Table[P]) bumpEpoch(x *Transaction[P]) (marker Producer) {
	x.previous = x.Producer
	marker = Producer{x.Producer.ID, x.Producer.Epoch + 1}
	x.Producer = marker
	if marker.Epoch > MaxEpoch {
		x.Producer = Producer{ID: t.newID()}
	}
	return marker
}

// checkProducer returns the transaction of id if p is its current producer.
func (t *Table[P]) checkProducer(id string, p Producer) (*Transaction[P], error) {
	x := t.transactions[id]
	switch {
	case x == nil || x.Producer.ID != p.ID:
		return nil, ErrUnknown
	case x.Producer.Epoch != p.Epoch:
		return nil, ErrFenced
	}
	return x, nil
}

// NotAdded returns the partitions that Add would add to the transaction, without duplicates. It
// returns the same errors as Add.
func (t *Table[P]) NotAdded(id string, p Producer, partitions ...P) (missing []P, err error) {
	x, err := t.checkProducer(id, p)
	if err != nil {
		return nil, err
	}
	seen := make(map[P]struct{}, len(partitions))
	for _, q := range partitions {
		_, duplicate := seen[q]
		if !duplicate && !x.has(q) {
			missing = append(missing, q)
		}
		seen[q] = struct{}{}
	}
	return missing, nil
}

// has reports whether the open transaction has a partition.
func (x *Transaction[P]) has(partition P) bool {
	_, ok := x.partitionSet[partition]
	return ok
}

// Add adds partitions to the open transaction. If there is none, it starts one at the time now.
func (t *Table[P]) Add(id string, p Producer, now int64, partitions ...P) error {
	x, err := t.checkProducer(id, p)
	if err != nil {
		return err
	}
	if x.State != Ongoing {
		x.State, x.Started = Ongoing, now
	}
	if x.partitionSet == nil {
		x.partitionSet = make(map[P]struct{}, len(partitions))
	}
	for _, q := range partitions {
		if !x.has(q) {
			x.Partitions = append(x.Partitions, q)
			x.partitionSet[q] = struct{}{}
		}
	}
	return nil
}

// Verify returns an error unless the partition is in an open transaction of the producer.
func (t *Table[P]) Verify(id string, p Producer, partition P) error {
	x, err := t.checkProducer(id, p)
	if err != nil {
		return err
	}
	if x.State != Ongoing || !x.has(partition) {
		return ErrNotAdded
	}
	return nil
}

// End commits or aborts the open transaction (EndTxn). It returns the producer for the next
// transaction, and no TxnEnd if there are no markers to write.
//
// With bump, for EndTxn from version 5 on (KIP-890), each end gives the producer a new epoch,
// which the markers have as well. An abort is then allowed without an open transaction, and a
// retry has the previous epoch. Without bump, a retry has the current epoch.
func (t *Table[P]) End(id string, p Producer, commit, bump bool) (Producer, *TxnEnd[P], error) {
	if x := t.transactions[id]; x != nil && bump && p == x.previous && x.State.isComplete() {
		return x.retryEnd(commit)
	}
	x, err := t.checkProducer(id, p)
	switch {
	case err != nil:
		return noProducer, nil, err
	case x.State == Ongoing:
		end := t.complete(x, commit, bump)
		return x.Producer, end, nil
	case bump && commit:
		return noProducer, nil, ErrState
	case bump:
		t.complete(x, false, true)
		return x.Producer, nil, nil
	}
	return x.retryEnd(commit)
}

// retryEnd returns the result of an end that is already complete.
func (x *Transaction[P]) retryEnd(commit bool) (Producer, *TxnEnd[P], error) {
	if x.State != completeState(commit) {
		return noProducer, nil, ErrState
	}
	return x.Producer, nil, nil
}

// complete ends the open transaction, and returns the markers for it. With bump the producer gets a new epoch.
func (t *Table[P]) complete(x *Transaction[P], commit, bump bool) *TxnEnd[P] {
	end := &TxnEnd[P]{Producer: x.Producer, Commit: commit, Partitions: x.Partitions}
	if bump {
		end.Producer = t.bumpEpoch(x)
	}
	x.State, x.Partitions, x.partitionSet = completeState(commit), nil, nil
	return end
}

// Expire aborts a transaction that exceeded its timeout, and fences its producer. It returns nil
// if the transaction that p started at the given time is no longer open.
func (t *Table[P]) Expire(id string, p Producer, started int64) *TxnEnd[P] {
	x, err := t.checkProducer(id, p)
	if err != nil || x.State != Ongoing || x.Started != started {
		return nil
	}
	return t.complete(x, false, true)
}
