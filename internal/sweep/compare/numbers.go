package compare

import "slices"

// A column is one field in the records of an input topic.
type column struct {
	topic string
	field uint32
}

// findNumberedIDs names the records whose id is a number that other records have, too: order 2, and a quantity of 2. The ids
// of a topic are in its field with the most different numbers, unless words tell more records apart.
func (x *Index) findNumberedIDs() {
	var repeated []int32          // numbers in several records
	named := make(map[string]int) // how many records of a topic words tell apart
	for id, w := range x.words {
		namesOneRecord := w.tier == distinct && x.bestWords[w.input] == int32(id)
		if w.tier == shared || namesOneRecord {
			named[x.input[w.input].Topic]++
		} else if w.records > 1 && isNumeric(w.text) {
			repeated = append(repeated, int32(id))
		}
	}
	if len(repeated) == 0 || !slices.ContainsFunc(x.bestWords, x.isWeakName) {
		return
	}
	for _, id := range repeated {
		x.words[id].tier = numeric // so that the scanner finds them
	}
	isID := x.nameByFields(x.idFields(named))
	for _, id := range repeated {
		if !isID[id] {
			x.words[id].tier = unused
		}
	}
}

// nameByFields names each record that lacks a distinct word by the number in the id field of its topic. It returns all numbers in those fields.
func (x *Index) nameByFields(idFields map[string]uint32) (isID map[int32]bool) {
	isID = make(map[int32]bool)
	x.eachNumber(func(input int, seen wordMatch) {
		if field, ok := idFields[x.input[input].Topic]; !ok || field != seen.field {
			return
		}
		if x.isWeakName(x.bestWords[input]) {
			x.bestWords[input] = seen.word
		}
		if !isID[seen.word] {
			isID[seen.word] = true
			x.words[seen.word].input = int32(input) // and not an earlier record with that quantity
		}
	})
	return isID
}

func (x *Index) isWeakName(id int32) bool { return id == noWord || x.words[id].tier != distinct }

// idFields returns the field of each topic with the most different numbers. It must have at least two, and more than least[topic].
func (x *Index) idFields(least map[string]int) map[string]uint32 {
	var columns []column // in the order of the input
	numbers := make(map[column]map[int32]bool)
	x.eachNumber(func(input int, seen wordMatch) {
		c := column{x.input[input].Topic, seen.field}
		if numbers[c] == nil {
			columns, numbers[c] = append(columns, c), make(map[int32]bool)
		}
		numbers[c][seen.word] = true
	})
	fields, most := make(map[string]uint32), make(map[string]int)
	for _, c := range columns {
		if n := len(numbers[c]); n > max(most[c.topic], least[c.topic], 1) {
			fields[c.topic], most[c.topic] = c.field, n
		}
	}
	return fields
}

// eachNumber calls f for the numeric words of each input record.
func (x *Index) eachNumber(f func(input int, seen wordMatch)) {
	s := scanner{index: x}
	for i := range x.input {
		for _, seen := range s.matches(&x.input[i].Record) {
			if x.words[seen.word].tier == numeric {
				f(i, seen)
			}
		}
	}
}
