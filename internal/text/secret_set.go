package text

import (
	"maps"
	"slices"
	"strings"
	"sync"
)

// maxInSet is the number of values, and of names, that a SecretSet keeps.
const maxInSet = 1_000_000

// A SecretSet has secrets that are too many to search a text for each, such as the API keys of a table. It is safe for concurrent use.
// It also has the names that a Redactor leaves as they are. A nil one has nothing.
type SecretSet struct {
	mu        sync.Mutex
	has       map[string]bool
	byStart   map[string][]string // by the first minDistinct bytes
	names     map[string]bool
	inRecords map[string]bool // see AddRecord
}

// Add adds a value, unless it is an ordinary word.
func (s *SecretSet) Add(value string) {
	if s == nil || IsOrdinary(value) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.has == nil {
		s.has, s.byStart = map[string]bool{}, map[string][]string{}
	}
	if !s.has[value] && len(s.has) < maxInSet {
		s.has[value] = true
		s.byStart[value[:minDistinct]] = append(s.byStart[value[:minDistinct]], value)
	}
}

// AddNames adds names, see Redactor.Names.
func (s *SecretSet) AddNames(names ...string) {
	if s == nil {
		return
	}
	s.AddRecord([]byte(strings.Join(names, " "))) // a log may add to a name, as in TOPIC-0
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.names == nil {
		s.names = map[string]bool{}
	}
	for _, name := range names[:min(len(names), maxInSet-len(s.names))] {
		s.names[name] = true
	}
}

// Names returns those of AddNames.
func (s *SecretSet) Names() []string {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Keys(s.names))
}

// shownIn returns the values that a text has, whole or shortened.
func (s *SecretSet) shownIn(text string) (shown []string) {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := 0; s.has != nil && i+minDistinct <= len(text); i++ {
		shown = append(shown, valuesAt(text[i:], s.byStart[text[i:i+minDistinct]])...)
	}
	slices.Sort(shown)
	return slices.Compact(shown)
}

// valuesAt returns the values with which a text begins, and the value of which it has the longest part.
func valuesAt(text string, values []string) (found []string) {
	shortened, longest := "", minPart-1
	for _, value := range values {
		n := 0
		for n < min(len(text), len(value)) && text[n] == value[n] {
			n++
		}
		if n == len(value) {
			found = append(found, value)
		} else if n > longest {
			shortened, longest = value, n
		}
	}
	if shortened != "" {
		found = append(found, shortened)
	}
	return found
}
