package compare

import "slices"

// Carried returns the input records of which a record has a word that no other has. numbers are those of which it has only a short number
// that is not their name, such as an amount. A record may have that by chance.
func (x *Index) Carried(r *Record) (inputs, numbers []int) {
	s := scanner{index: x}
	var named []int // by a number
	for _, seen := range s.matches(r) {
		switch w := &x.words[seen.word]; {
		case w.tier == distinct:
			inputs = append(inputs, int(w.input))
		case w.tier == numeric && x.names[w.input] == seen.word:
			named = append(named, int(w.input))
		case w.tier == numeric:
			numbers = append(numbers, int(w.input))
		}
	}
	named = slices.Compact(named)
	if len(inputs) == 0 && len(named) == 1 {
		return named, nil
	}
	return slices.Compact(inputs), slices.Compact(append(numbers, named...))
}

// Shared returns the first input record for each word of a record that several input records have in place of a word of their own.
func (x *Index) Shared(r *Record) (firsts []int) {
	s := scanner{index: x}
	for _, seen := range s.matches(r) {
		if w := &x.words[seen.word]; w.tier == shared {
			firsts = append(firsts, int(w.input))
		}
	}
	return slices.Compact(firsts)
}

// SharesWord reports whether an input record has any word of a text.
func (x *Index) SharesWord(input int, text string) (found bool) {
	eachWord([]byte(text), func(word []byte) { found = found || x.Mentions(input, string(word)) })
	return found
}

// Mentions reports whether an input record has a word.
func (x *Index) Mentions(input int, word string) (found bool) {
	eachField(&x.input[input].Record, func(_ int, field []byte) { found = found || hasWord(field, word) })
	return found
}
