package compare

import "slices"

// Carried returns the input records of which a record has a word that no other has. numbers are those of which it has only a short number
// that is not their name, such as an amount. A record may have that by chance.
func (x *Index) Carried(r *Record) (inputs, numbers []int) {
	s := scanner{index: x}
	var named []int // by a number
	for _, seen := range s.sightings(r) {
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

// Mentions reports whether an input record has a word.
func (x *Index) Mentions(input int, word string) (found bool) {
	eachField(&x.input[input].Record, func(_ int, field []byte) { found = found || hasWord(field, word) })
	return found
}
