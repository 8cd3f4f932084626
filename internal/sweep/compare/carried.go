package compare

import (
	"slices"
	"strings"
)

// Carried returns the input records that an output refers to.
// inputs are certain: the output has a word that only this input record has, such as o-01.
// numbers may be chance: the output has only a short number of the input record, such as its amount.
func (x *Index) Carried(r *Record) (inputs, numbers []int) {
	s := scanner{index: x}
	var named []int // the records whose id is a number in the output
	for _, seen := range s.matches(r) {
		switch w := &x.words[seen.word]; {
		case w.tier == distinct:
			inputs = append(inputs, int(w.input))
		case w.tier == numeric && x.bestWords[w.input] == seen.word:
			named = append(named, int(w.input))
		case w.tier == numeric:
			numbers = append(numbers, int(w.input))
		}
	}
	named = slices.Compact(named)
	if len(inputs) == 0 && len(named) == 1 {
		return named, nil // a short id such as 7 is certain only if no other record is named
	}
	return slices.Compact(inputs), slices.Compact(append(numbers, named...))
}

// AmongFirst corrects the results of Carried for a program that can know only the first n input records.
// For example, an order and its payment have the same amount, which names the payment. But before any payment is fed, it means the order.
func (x *Index) AmongFirst(n int, inputs, numbers []int) (certain, byChance []int) {
	byChance = slices.Clip(numbers)
	for _, input := range inputs {
		if input < n {
			certain = append(certain, input)
			continue
		}
		holders := x.searched()[strings.ToLower(x.Name(input))]
		if known, _ := slices.BinarySearch(holders, n); known == 1 {
			certain = append(certain, holders[0])
		} else {
			byChance = append(byChance, input)
		}
	}
	return certain, byChance
}

// Shared finds the shared words in an output, such as the id of an order with two events. It returns the first input record of each.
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
func (x *Index) Mentions(input int, word string) bool { return Mentions(&x.input[input].Record, word) }

// Mentions reports whether a record or a row has a word.
func Mentions(r *Record, word string) (found bool) {
	eachField(r, func(_ int, field []byte) { found = found || hasWord(field, word) })
	return found
}
