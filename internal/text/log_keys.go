package text

import (
	"slices"
	"strings"
)

// This file finds the keys in a program's log. They may come from a file or a vault that we never see, so only their shape gives them away.
// A generated id has the same shape, but it also occurs in a record.

var anyUUID = Regexp(`[[:xdigit:]]{8}(?:-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}`)

// isWordBreak reports whether a character ends a run of ASCII letters and digits.
func isWordBreak(r rune) bool {
	isLetter := 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z'
	return !isLetter && (r < '0' || r > '9')
}

// AddRecord notes the words in a field of a record or a row, so that AddKeysIn does not take an id for a key.
func (s *SecretSet) AddRecord(field []byte) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.inRecords == nil {
		s.inRecords = map[string]bool{}
	}
	for word := range strings.FieldsFuncSeq(string(field), isWordBreak) {
		if !IsShort(word) && !s.inRecords[word] && len(s.inRecords) < maxInSet {
			s.inRecords[strings.Clone(word)] = true
		}
	}
}

// AddKeysIn adds the words of a log that look like a key. It leaves out UUIDs, the ids of AddRecord, and those for which isID reports true.
func (s *SecretSet) AddKeysIn(log string, isID func(string) bool) {
	for line := range strings.Lines(log) {
		for _, key := range KeysIn(anyUUID().ReplaceAllString(line, "{uuid}")) {
			key = strings.TrimRight(key, ".") // of a sentence
			if !s.isInRecord(key) && !isID(key) {
				s.Add(key)
			}
		}
	}
}

// isInRecord goes by the longest word of a key, because a log may put an id into a path or after a prefix, as in invoice-ID.
func (s *SecretSet) isInRecord(key string) bool {
	words := strings.FieldsFunc(key, isWordBreak)
	if s == nil || len(words) == 0 {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.inRecords[slices.MaxFunc(words, func(a, b string) int { return len(a) - len(b) })]
}
