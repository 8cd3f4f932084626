package cluster

import "math/bits"

const (
	// FirstNode is the default id of the first broker. The others follow without gaps.
	FirstNode = 1
	// MaxFirstNode is the highest id of the first broker. A Set has room for all that follow it.
	MaxFirstNode = 50
	// MaxBrokers is the most brokers of a cluster.
	MaxBrokers = 9
)

// A Set is a set of broker ids from 0 to 63.
type Set uint64

// All has every id.
const All = ^Set(0)

// FirstBrokers returns the ids 1 to n.
func FirstBrokers(n int) Set { return BrokersFrom(FirstNode, n) }

// BrokersFrom returns n ids in a row.
func BrokersFrom(first int32, n int) Set { return (1<<n - 1) << first }

func setOf(ids []int32) (s Set) {
	for _, id := range ids {
		s = s.With(id)
	}
	return s
}

// Has reports whether the set contains a broker.
func (s Set) Has(id int32) bool { return id >= 0 && s&(1<<id) != 0 }

// With returns the set with one more broker.
func (s Set) With(id int32) Set { return s | 1<<id }

// Without returns the set without a broker.
func (s Set) Without(id int32) Set { return s &^ (1 << id) }

// Len returns the number of brokers.
func (s Set) Len() int { return bits.OnesCount64(uint64(s)) }

// First returns the lowest id, or NoLeader if the set is empty.
func (s Set) First() int32 {
	if s == 0 {
		return NoLeader
	}
	return int32(bits.TrailingZeros64(uint64(s)))
}

// IDs returns the ids, sorted.
func (s Set) IDs() (ids []int32) {
	for ; s != 0; s = s.Without(s.First()) {
		ids = append(ids, s.First())
	}
	return ids
}

// Filter returns the ids of a list that the set contains, in the order of the list. It is never nil.
func (s Set) Filter(ids []int32) []int32 {
	kept := make([]int32, 0, len(ids))
	for _, id := range ids {
		if s.Has(id) {
			kept = append(kept, id)
		}
	}
	return kept
}
