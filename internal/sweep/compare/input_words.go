package compare

import (
	"slices"
	"strings"
)

// inputWords has the input records of each word, in lower case. Unlike an Index it has all words, and each number also as format writes it.
type inputWords map[string][]int

func wordsOf(input []Input) inputWords {
	all := inputWords{}
	for i := range input {
		eachField(&input[i].Record, func(_ int, field []byte) { all.add(i, field) })
	}
	return all
}

// add adds the words of a text. The input records have to come in their order.
func (w inputWords) add(input int, text []byte) {
	addWord := func(word string) {
		if with := w[word]; len(with) == 0 || with[len(with)-1] != input {
			w[word] = append(with, input)
		}
	}
	eachWord(text, func(word []byte) {
		addWord(strings.ToLower(string(word)))
		if n, ok := parseNumber(string(word)); ok {
			addWord(format(n))
		}
	})
}

// having returns the input records that have all of some words.
func (w inputWords) having(words []string) (inputs []int) {
	for n, word := range words {
		with := w[strings.ToLower(word)]
		if n == 0 {
			inputs = slices.Clone(with)
		}
		inputs = slices.DeleteFunc(inputs, func(i int) bool { _, found := slices.BinarySearch(with, i); return !found })
	}
	return inputs
}

// havingText returns the input records that have all words of a text.
func (w inputWords) havingText(text string) []int {
	var words []string
	eachWord([]byte(text), func(word []byte) { words = append(words, strings.ToLower(string(word))) })
	slices.SortFunc(words, func(a, b string) int { return len(w[a]) - len(w[b]) }) // having copies the records of the first
	return w.having(words)
}

// hasText is havingText for one input record.
func (w inputWords) hasText(input int, text string) bool {
	hasAll := true
	eachWord([]byte(text), func(word []byte) {
		_, found := slices.BinarySearch(w[strings.ToLower(string(word))], input)
		hasAll = hasAll && found
	})
	return hasAll
}
