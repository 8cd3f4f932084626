package acl

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// MaxBindings is the most bindings that a Store holds.
const MaxBindings = 10_000

// ErrTooMany is returned by Create if the bindings do not fit.
var ErrTooMany = fmt.Errorf("this broker holds at most %d ACLs", MaxBindings)

// A Store has the bindings of a cluster. The zero value has none. Its methods are safe for concurrent use.
type Store struct {
	// OnChange is called with the lock held, before a request can see the change. It may be nil.
	OnChange func(created, deleted []Binding)

	mu      sync.Mutex // orders the changes, and guards set
	set     map[Binding]bool
	sorted  atomic.Pointer[[]Binding] // nil after a change, until All needs it
	changes atomic.Uint64

	indexMu sync.RWMutex           // guards index; it is not held during OnChange
	index   map[Resource][]Binding // by indexKey
}

// anyPrefix is the name under which the index has all prefixed bindings of a type. No literal binding has an empty name.
const anyPrefix = ""

func indexKey(b Binding) Resource {
	if b.Pattern == kmsg.ACLResourcePatternTypePrefixed {
		return Resource{b.Type, anyPrefix}
	}
	return b.Resource
}

// covering returns the bindings whose patterns include a resource. The loop must not call the store.
func (s *Store) covering(r Resource) iter.Seq[*Binding] {
	return func(yield func(*Binding) bool) {
		s.indexMu.RLock()
		defer s.indexMu.RUnlock()
		for _, name := range []string{r.Name, Wildcard, anyPrefix} {
			list := s.index[Resource{r.Type, name}]
			for i := range list {
				if b := &list[i]; b.covers(r.Name) && !yield(b) {
					return
				}
			}
		}
	}
}

// All returns the bindings, those of one pattern together. The caller must not change them.
func (s *Store) All() []Binding {
	if all := s.sorted.Load(); all != nil {
		return *all
	}
	s.indexMu.RLock()
	defer s.indexMu.RUnlock()
	all := sortedSet(slices.Concat(slices.Collect(maps.Values(s.index))...))
	s.sorted.Store(&all)
	return all
}

// Settled is All, but waits for a change that OnChange has already got.
func (s *Store) Settled() []Binding {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.All()
}

// Changes returns how often the bindings have changed.
func (s *Store) Changes() uint64 { return s.changes.Load() }

// Create adds valid bindings, or none of them. One that exists is no error.
func (s *Store) Create(bindings []Binding) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	created := s.newOfLocked(bindings)
	if len(s.set)+len(created) > MaxBindings {
		return ErrTooMany
	}
	s.changeLocked(created, nil)
	return nil
}

// Delete removes the bindings that match, and returns them.
func (s *Store) Delete(match func(Binding) bool) (deleted []Binding) {
	s.mu.Lock()
	defer s.mu.Unlock()
	deleted = s.matchingLocked(match)
	s.changeLocked(nil, deleted)
	return deleted
}

// Replace sets all bindings.
func (s *Store) Replace(bindings []Binding) {
	s.mu.Lock()
	defer s.mu.Unlock()
	kept := sortedSet(bindings)
	isGone := func(b Binding) bool {
		_, found := slices.BinarySearchFunc(kept, b, compare)
		return !found
	}
	s.changeLocked(s.newOfLocked(kept), s.matchingLocked(isGone))
}

func (s *Store) newOfLocked(bindings []Binding) []Binding {
	return slices.DeleteFunc(sortedSet(bindings), func(b Binding) bool { return s.set[b] })
}

func (s *Store) matchingLocked(match func(Binding) bool) (all []Binding) {
	for b := range s.set {
		if match(b) {
			all = append(all, b)
		}
	}
	return sortedSet(all)
}

func (s *Store) changeLocked(created, deleted []Binding) {
	if len(created)+len(deleted) == 0 {
		return
	}
	if s.OnChange != nil {
		s.OnChange(created, deleted)
	}
	s.indexMu.Lock()
	defer s.indexMu.Unlock()
	if s.set == nil {
		s.set, s.index = map[Binding]bool{}, map[Resource][]Binding{}
	}
	thinned := map[Resource]bool{}
	for _, b := range deleted {
		delete(s.set, b)
		thinned[indexKey(b)] = true
	}
	for key := range thinned {
		s.index[key] = slices.DeleteFunc(s.index[key], func(b Binding) bool { return !s.set[b] })
		if len(s.index[key]) == 0 {
			delete(s.index, key)
		}
	}
	for _, b := range created {
		s.set[b], s.index[indexKey(b)] = true, append(s.index[indexKey(b)], b)
	}
	s.sorted.Store(nil)
	s.changes.Add(1)
}

func sortedSet(bindings []Binding) []Binding {
	return slices.Compact(slices.SortedFunc(slices.Values(bindings), compare))
}
