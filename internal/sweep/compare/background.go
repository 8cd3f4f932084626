package compare

import (
	"bytes"
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/lists"
)

// A Background is what a program writes without any input, as on a timer. In those sinks only a record with a word of the input counts.
// It does not change. A nil one has no sinks.
type Background struct {
	Sinks []string
	words Words // that the input has, and nothing that the program writes on its own
}

// Words are the words of some records, in lower case. A word without a letter is left out, because a counter or a time may have it by chance.
type Words map[string]bool

// Add adds the words of a record.
func (w Words) Add(r *Record) {
	eachLettered(r, func(word []byte) { w[string(word)] = true })
}

// eachLettered calls f for each word of a record that has a letter and at least two bytes, in lower case: for o-17, but not for 17.
// A date or a time is one word.
func eachLettered(r *Record, f func(folded []byte)) {
	var folded []byte
	hasLetter := func(word []byte) bool {
		return slices.ContainsFunc(word, func(c byte) bool { return isLetter(c, false) && !isDigit(c) })
	}
	eachField(r, func(_ int, field []byte) {
		rest, times := field, appendTimes(nil, field, isBinary(field))
		if times != nil {
			rest = slices.Clone(field)
		}
		for _, t := range times {
			if hasLetter(field[t.start:t.end]) {
				f(appendFolded(nil, []byte(t.key())))
			}
			copy(rest[t.start:t.end], bytes.Repeat([]byte(" "), t.end-t.start))
		}
		eachWord(rest, func(word []byte) {
			folded = appendFolded(folded[:0], word)
			if len(word) > 1 && hasLetter(word) {
				f(folded)
			}
		})
	})
}

// NewBackground returns the background in some sinks. own has the words that the program writes without input.
func NewBackground(sinks []string, input, own Words) *Background {
	b := &Background{Sinks: sinks, words: maps.Clone(input)}
	maps.DeleteFunc(b.words, func(word string, _ bool) bool { return own[word] })
	return b
}

// Exists reports whether the program writes to any sink without input.
func (b *Background) Exists() bool { return b != nil && len(b.Sinks) > 0 }

// Has reports whether the program writes to a sink without input.
func (b *Background) Has(sink string) bool { return b != nil && slices.Contains(b.Sinks, sink) }

// IsOfInput reports whether an output has a word that only the input has, which a heartbeat has not. Without a background it reports false.
func (b *Background) IsOfInput(r *Record) (found bool) {
	if b.Exists() {
		eachLettered(r, func(word []byte) { found = found || b.words[string(word)] })
	}
	return found
}

// RemoveFrom removes the background from some outputs.
func (b *Background) RemoveFrom(outputs Run) {
	for sink, records := range outputs {
		if b.Has(sink) {
			outputs[sink] = lists.Filter(records, func(r Record) bool { return b.IsOfInput(&r) })
		}
	}
}
