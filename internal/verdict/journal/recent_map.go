package journal

// A recentMap has 1<<bucketBits buckets: about one for each entry at maxProducers or maxNonidempotent.
const bucketBits = 15

// A recentMap is a map with the keys that were added last, up to a limit. Its entries are in a ring, and each has the number of
// the previous entry of its bucket. So forgetting the oldest entry costs nothing, while a deletion from Go's map is slow.
type recentMap[V any] struct {
	newest    *[1 << bucketBits]uint64 // for each bucket the number of its newest entry; entries count from 1
	ring      []entry[V]
	oldest    int    // position in ring
	forgotten uint64 // the entries up to this number
}

type entry[V any] struct {
	key      uint64
	previous uint64
	value    *V
}

// bucketOf spreads the keys by Fibonacci hashing. A client cannot choose the bucket, because keys have a random part.
func bucketOf(key uint64) uint64 { return key * 0x9e3779b97f4a7c15 >> (64 - bucketBits) }

// find returns the value of a key, nil for none.
func (r *recentMap[V]) find(key uint64) *V {
	if r.newest == nil {
		return nil
	}
	for n := r.newest[bucketOf(key)]; n > r.forgotten; {
		i := r.oldest + int(n-r.forgotten-1)
		if i >= len(r.ring) {
			i -= len(r.ring)
		}
		if r.ring[i].key == key {
			return r.ring[i].value
		}
		n = r.ring[i].previous
	}
	return nil
}

// findOrAdd is like find, but adds a new key with the zero value. It forgets the oldest one if there are too many. The limit
// must always be the same.
func (r *recentMap[V]) findOrAdd(key uint64, limit int) (v *V, added bool) {
	if v := r.find(key); v != nil {
		return v, false
	}
	if r.newest == nil {
		r.newest = new([1 << bucketBits]uint64)
	}
	newest := &r.newest[bucketOf(key)]
	if len(r.ring) < limit {
		v = new(V)
		r.ring = append(r.ring, entry[V]{key, *newest, v})
	} else {
		v = r.ring[r.oldest].value
		*v, r.ring[r.oldest] = *new(V), entry[V]{key, *newest, v}
		r.oldest = (r.oldest + 1) % limit
		r.forgotten++
	}
	*newest = r.forgotten + uint64(len(r.ring))
	return v, true
}
