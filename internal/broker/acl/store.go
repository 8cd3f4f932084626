package acl

import (
	"fmt"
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

	mu      sync.Mutex // orders the changes
	current atomic.Pointer[table]
}

// A table is never changed, only replaced.
type table struct {
	all      []Binding // sorted
	literal  map[Resource][]Binding
	prefixed []Binding
	changes  uint64 // so far
}

func newTable(all []Binding, changes uint64) *table {
	t := &table{all: all, changes: changes, literal: map[Resource][]Binding{}}
	for _, b := range all {
		if b.Pattern == kmsg.ACLResourcePatternTypePrefixed {
			t.prefixed = append(t.prefixed, b)
		} else {
			t.literal[b.Resource] = append(t.literal[b.Resource], b)
		}
	}
	return t
}

func (s *Store) table() *table {
	if t := s.current.Load(); t != nil {
		return t
	}
	return &emptyTable
}

var emptyTable table

// All returns the bindings, those of one pattern together. The caller must not change them.
func (s *Store) All() []Binding { return s.table().all }

// Settled is All, but waits for a change that OnChange has already got.
func (s *Store) Settled() []Binding {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.All()
}

// Changes returns how often the bindings have changed.
func (s *Store) Changes() uint64 { return s.table().changes }

// Create adds valid bindings, or none of them. One that exists is no error.
func (s *Store) Create(bindings []Binding) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := sortedSet(s.All(), bindings)
	if len(all) > MaxBindings {
		return ErrTooMany
	}
	s.replaceLocked(all)
	return nil
}

// Delete removes the bindings that match, and returns them.
func (s *Store) Delete(match func(Binding) bool) (deleted []Binding) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.replaceLocked(slices.DeleteFunc(slices.Clone(s.All()), match))
}

// Replace sets all bindings.
func (s *Store) Replace(bindings []Binding) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.replaceLocked(sortedSet(bindings))
}

func (s *Store) replaceLocked(all []Binding) (deleted []Binding) {
	created, deleted := without(all, s.All()), without(s.All(), all)
	if created == nil && deleted == nil {
		return nil
	}
	if s.OnChange != nil {
		s.OnChange(created, deleted)
	}
	s.current.Store(newTable(all, s.Changes()+1))
	return deleted
}

func sortedSet(lists ...[]Binding) []Binding {
	all := slices.Concat(lists...)
	slices.SortFunc(all, compare)
	return slices.Compact(all)
}

// without returns the bindings of all that are not in the sorted list others.
func without(all, others []Binding) (rest []Binding) {
	for _, b := range all {
		if _, found := slices.BinarySearchFunc(others, b, compare); !found {
			rest = append(rest, b)
		}
	}
	return rest
}
