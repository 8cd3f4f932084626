package compare

import (
	"cmp"
	"maps"
	"slices"
)

// This file names the outputs that the words of a sink's tier do not name. For example, a payment mentions the order o-07, and none
// mentions o-04. Then o-07 is a shared word and o-04 a distinct one. A sink goes by one of these tiers, but each id names its output.

// ids expects each id in as many unnamed outputs as without faults. The id of an output is its rarest word in the sink.
type ids struct {
	index   *Index
	outputs int             // of the sink
	tier    tier            // of the sink
	usual   map[int32]int32 // how many outputs have each word that may be an id
	// names has the words that name an output, if the tier is shared. The customer beside the id of an order is shared, but no name.
	names map[int32]bool
	want  map[int32]int // the unnamed outputs by their ids, which may be noWord
}

// expectIDs learns the ids in the outputs of two runs without faults. The tier of the sink is distinct or shared.
func (w *words) expectIDs(a, b []Record, ta, tb tally) *ids {
	x := &ids{index: w.index, outputs: len(a), tier: w.tier, usual: map[int32]int32{}}
	for seen, n := range ta.counts {
		if x.mayBeID(seen.word, n) {
			x.usual[seen.word] = n
		}
	}
	x.names = x.namesIn(a)
	x.want = x.count(a, ta)
	if !maps.Equal(x.want, x.count(b, tb)) { // chance decides the ids, so the unnamed outputs are only counted
		x.usual = nil
		x.names = x.namesIn(a)
		x.want = x.count(a, ta)
	}
	return x
}

// namesIn returns ids.names: the id of each output if that is a shared word, and all words of the outputs without an id.
func (x *ids) namesIn(outputs []Record) map[int32]bool {
	if x.tier != shared {
		return nil
	}
	names, s := map[int32]bool{}, scanner{index: x.index}
	for i := range outputs {
		matches := s.matches(&outputs[i])
		id := x.idOf(matches)
		for _, seen := range matches {
			if x.index.words[seen.word].tier == shared && (id == noWord || id == seen.word) {
				names[seen.word] = true
			}
		}
	}
	return names
}

// mayBeID reports whether a word may be an id, if n outputs have it.
func (x *ids) mayBeID(word, n int32) bool {
	if 2*int(n) > x.outputs {
		return false // such as the name of a field that only the records of one topic have
	}
	tier := x.index.words[word].tier
	return tier == shared || tier == distinct && x.tier == shared
}

// idOf returns the id of an output with some matches, or noWord.
func (x *ids) idOf(matches []wordMatch) int32 {
	id := int32(noWord)
	for _, seen := range matches {
		if x.usual[seen.word] > 0 && (id == noWord || x.isRarer(seen.word, id)) {
			id = seen.word
		}
	}
	return id
}

// isRarer reports whether a word is in fewer outputs than another, or else in fewer input records.
func (x *ids) isRarer(a, b int32) bool {
	return cmp.Or(cmp.Compare(x.usual[a], x.usual[b]), cmp.Compare(x.index.words[a].records, x.index.words[b].records)) < 0
}

// count returns the number of unnamed outputs with each id. t is the tally of the outputs.
func (x *ids) count(outputs []Record, t tally) map[int32]int {
	counts := map[int32]int{}
	if x.tier == distinct && t.traced[distinct] == len(outputs) {
		return counts // as in most sinks, which so need no second scan
	}
	isOfTier := func(seen wordMatch) bool { return x.index.words[seen.word].tier == x.tier }
	isName := func(seen wordMatch) bool { return x.names[seen.word] }
	s := scanner{index: x.index}
	for i := range outputs {
		matches := s.matches(&outputs[i])
		id := x.idOf(matches)
		switch {
		case !slices.ContainsFunc(matches, isOfTier):
			counts[id]++
		case x.tier == shared && id != noWord && !slices.ContainsFunc(matches, isName): // such as o-04 beside its customer
			counts[id]++
		}
	}
	return counts
}

// compare names the ids that are in fewer or more unnamed outputs than without faults. The outputs without an id are only counted.
func (x *ids) compare(outputs []Record, t tally, d differences) {
	got := x.count(outputs, t)
	all := slices.AppendSeq(slices.Collect(maps.Keys(x.want)), maps.Keys(got))
	slices.Sort(all)
	for _, id := range slices.Compact(all) {
		switch {
		case id == noWord && got[id] > x.want[id] && len(outputs) <= x.outputs: // no output is extra, so one has only lost its word
		case id == noWord:
			d.count(x.want[id], got[id])
		case got[id] < x.want[id]:
			d.name(Lost, x.subjectOf(id))
		case t.counts[wordMatch{word: id}] <= x.usual[id]: // the same for one id: the row of o-07 may only lack its payment
		case got[id] > x.want[id]:
			d.name(Duplicated, x.subjectOf(id))
		}
	}
}

// subjectOf returns the subject for an id. It is Shared also for a distinct word, like all subjects of a sink that goes by shared words.
func (x *ids) subjectOf(id int32) Subject {
	s := x.index.subjectOf(x.index.words[id])
	s.Shared = true
	return s
}

// isVague reports whether a word of the sink's tier names no output, because each output with it has a rarer word.
func (x *ids) isVague(word int32) bool { return x.tier == shared && !x.names[word] }

// A rowID is the shared id of a row that has the work of several input records, and the words of only some.
// For example, the row of the order o-07 has the word of its payment p-57, and the order has no word of its own.
type rowID struct {
	word  int32
	input int // the record without a word in the table
}

// rowIDsOf returns the ids of such rows, in the order of the input.
func (t *table) rowIDsOf(rows []Record) (all []rowID) {
	if t.words == nil || t.words.tier != distinct || !t.words.counted {
		return nil
	}
	x, s := t.words.ids, scanner{index: t.words.index}
	for i := 0; i < len(rows) && len(x.usual) > 0; i++ {
		id := x.idOf(s.matches(&asText(rows[i:i+1], t.labels)[0]))
		if x.usual[id] != 1 || x.want[id] > 0 {
			continue // the word is not of one row, or ids.compare names the row
		}
		if input := t.words.unnamedWriter(&rows[i], x.index.words[id].text); input != NoInput {
			all = append(all, rowID{id, input})
		}
	}
	slices.SortFunc(all, func(a, b rowID) int { return a.input - b.input })
	return all
}

// unnamedWriter returns a record with an id that has written to a row, but has no word in the table. It returns NoInput if there is none.
// The row must have a value that no other record with that id has, as only the order has the customer.
func (w *words) unnamedWriter(row *Record, id string) int {
	for _, column := range row.Headers {
		inputs := w.index.searched().having([]string{id, string(column.Value)})
		if len(inputs) == 1 && !w.known[int32(inputs[0])] {
			return inputs[0]
		}
	}
	return NoInput
}

// addMissingRows names the rows of t.rowIDs that are missing. rows are those of a run, as text.
func (t *table) addMissingRows(rows []Record, d differences) {
	if len(t.rowIDs) == 0 || d[Lost] == nil {
		return
	}
	x := t.words.ids
	counts := x.index.tally(rows).counts
	for _, id := range t.rowIDs {
		if counts[wordMatch{word: id.word}] == 0 {
			s := x.subjectOf(id.word)
			s.Input = id.input
			d.name(Lost, s)
		}
	}
}
