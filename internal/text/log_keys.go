package text

import (
	"net/url"
	"slices"
	"strings"
)

// This file finds the keys in a program's log. They may come from a file or a vault that we never see, so only their shape gives them away.
// A generated id has the same shape, but it also occurs in a record.

const uuidPattern = `[[:xdigit:]]{8}(?:-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}`

// neverKey matches a UUID, and an address in memory as in a stack trace.
var neverKey = Regexp(uuidPattern + `|\b0x[[:xdigit:]]{1,16}\b`)

// isWordBreak reports whether a character ends a run of ASCII letters and digits.
func isWordBreak(r rune) bool {
	isLetter := 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z'
	isDigit := '0' <= r && r <= '9'
	return !isLetter && !isDigit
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

// AddKeysIn adds what looks like a key in some logs. It leaves out UUIDs, the ids of AddRecord, and those for which isID reports true.
func (s *SecretSet) AddKeysIn(logs []string, isID func(string) bool) {
	for _, key := range keysInLogs(logs) {
		key = strings.TrimRight(key, ".") // of a sentence
		plain, err := url.PathUnescape(key)
		if err != nil {
			plain = key
		}
		if !s.isInRecord(plain) && !isID(plain) {
			s.Add(key)
		}
	}
}

// keysInLogs looks at each long word once, because a log may have megabytes and repeats most of its words.
func keysInLogs(logs []string) (keys []string) {
	isSeen := map[string]bool{}
	for _, log := range logs {
		label := "" // the word before, as in: commit HASH
		for word := range strings.FieldsSeq(log) {
			if len(word) >= inValue.length && !isSeen[word] {
				isSeen[word] = true
				keys = append(keys, KeysIn(label+" "+neverKey().ReplaceAllString(word, "{id}"))...)
			}
			label = word[max(0, len(word)-inValue.length+1):] // too short to be a key itself
		}
	}
	return keys
}

// isInRecord reports whether a word looks like a key only because it contains an id, as in invoice-ID or orders/ID.
func (s *SecretSet) isInRecord(key string) bool {
	if s == nil {
		return false
	}
	words := strings.FieldsFunc(key, isWordBreak)
	s.mu.Lock()
	others := slices.DeleteFunc(slices.Clone(words), func(word string) bool { return s.inRecords[word] })
	s.mu.Unlock()
	return len(others) < len(words) && KeysIn(strings.Join(others, "-")) == nil
}
