package compare

import (
	"maps"
	"slices"
	"strings"
)

// MinIDLength tells an id such as 1007 from a quantity such as 2, which many unrelated records have.
const MinIDLength = 3

// SharedIDs returns the values by which each input record may be related to others. It errs towards too many.
func (x *Index) SharedIDs() [][]string {
	all, counts := make([][]string, len(x.input)), map[string]int{}
	for i := range x.input {
		all[i] = slices.Compact(slices.Sorted(maps.Values(FieldsOf(TopicSink, &x.input[i].Record, Clock{}))))
		for _, value := range all[i] {
			counts[value]++
		}
	}
	isNoID := func(value string) bool {
		if counts[value] < 2 || 2*counts[value] > len(x.input) {
			return true // such as the version of a schema, which most records have
		}
		return len(value) < MinIDLength || !strings.ContainsAny(value, "0123456789") // such as the type of an event
	}
	for i := range all {
		all[i] = slices.DeleteFunc(all[i], isNoID)
		if len(all[i]) == 0 {
			all[i] = x.sharedWordsOf(i) // such as the account "ada", or an id in a line of text
		}
	}
	return all
}

func (x *Index) sharedWordsOf(input int) (texts []string) {
	s := scanner{index: x}
	for _, seen := range s.matches(&x.input[input].Record) {
		if w := &x.words[seen.word]; w.tier == shared {
			texts = append(texts, w.text)
		}
	}
	return texts
}
