package lists

// An Index has a set of values for each key, so that a change for one key does not visit all values.
// It counts: a value that was added twice stays until it has been removed twice.
type Index[K, V comparable] map[K]map[V]int

// Add adds a value for a key.
func (x Index[K, V]) Add(key K, value V) {
	if x[key] == nil {
		x[key] = map[V]int{}
	}
	x[key][value]++
}

// Remove undoes one Add.
func (x Index[K, V]) Remove(key K, value V) {
	values := x[key]
	if values[value] > 1 {
		values[value]--
		return
	}
	delete(values, value)
	if len(values) == 0 {
		delete(x, key)
	}
}
