package compare

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
)

// A tally counts the words of the input in the outputs of a sink.
type tally struct {
	counts  map[wordMatch]int32 // outputs
	outputs int
	traced  [tiers]int // outputs with a word of this tier
}

func (x *Index) tally(outputs []Record) tally {
	t := tally{counts: make(map[wordMatch]int32, len(outputs)), outputs: len(outputs)}
	s := scanner{index: x}
	for i := range outputs {
		var has [tiers]bool
		for _, seen := range s.matches(&outputs[i]) {
			t.counts[seen]++
			has[x.words[seen.word].tier] = true
		}
		for tier, ok := range has {
			if ok {
				t.traced[tier]++
			}
		}
	}
	return t
}

// These ratios guess the tier of a sink. Each lets a weaker tier win only if it is clearly better.
const (
	// numericCoverage is the share of the outputs that must have a number of the input.
	numericCoverage = 0.5
	// numericLead is how many times more outputs numbers must tell apart than distinct words do.
	numericLead = 10.0 / 9
	// sharedLead is the same for shared words, against the better of the other two tiers.
	sharedLead = 2
)

// bestTier returns the tier that tells most outputs apart, or unused. One word in all outputs is a constant of the
// program, and numbers that are only in some outputs are there by chance.
func (x *Index) bestTier(t *tally) tier {
	var score [tiers]int
	seen := make([]bool, len(x.words))
	for s := range t.counts {
		if !seen[s.word] {
			seen[s.word] = true
			score[x.words[s.word].tier]++
		}
	}
	for tier := range score {
		score[tier] = min(score[tier], t.traced[tier])
	}
	best := unused
	if score[distinct] > 0 {
		best = distinct
	}
	if float64(t.traced[numeric]) > numericCoverage*float64(t.outputs) && float64(score[numeric])/float64(score[distinct]) > numericLead {
		best = numeric
	}
	if score[shared] > sharedLead*score[best] {
		best = shared
	}
	return best
}

// keepBestFields removes the numbers of all fields but those that have most of them. The others have them by chance.
func (x *Index) keepBestFields(t *tally) {
	numbers, most := make(map[uint32]int), 0
	for s := range t.counts {
		if x.words[s.word].tier == numeric {
			numbers[s.field]++
			most = max(most, numbers[s.field])
		}
	}
	maps.DeleteFunc(t.counts, func(s wordMatch, _ int32) bool { return x.words[s.word].tier == numeric && numbers[s.field] < most })
}

// evidence is how one input record shows in a sink without faults.
type evidence struct {
	matches []wordMatch
	outputs int32 // that have each of the matches
}

// words expects the words of each input record in as many outputs as without faults.
type words struct {
	index    *Index
	tier     tier
	records  []evidence     // in the order of the input
	known    map[int32]bool // subjects that have any output without faults
	outputs  int
	untraced int  // outputs without a word
	counted  bool // the two numbers above are the same in every run
}

// subject returns what a word is evidence for. Shared words are independent of each other.
func (x *Index) subject(id int32) int32 {
	if x.words[id].tier == shared {
		return id
	}
	return x.words[id].input
}

// expectWords returns nil if the outputs do not have words of the input. steady means that the program writes
// nothing here only because it starts.
func (r *Rules) expectWords(a, b []Record, steady bool) (w *words, problem string) {
	x := r.Input
	isLeftOut := func(s wordMatch) bool { return x.words[s.word].tier != shared && r.LeftOut[int(x.words[s.word].input)] }
	ta, tb := x.tally(a), x.tally(b)
	tier := x.bestTier(&ta)
	if tier == unused {
		return nil, ""
	}
	x.keepBestFields(&ta)
	w = &words{index: x, tier: tier, known: make(map[int32]bool, len(a)), outputs: len(a), untraced: len(a) - ta.traced[tier]}
	w.counted = steady && len(r.LeftOut) == 0 && len(a) == len(b) && ta.traced[tier] == tb.traced[tier]
	position := make(map[int32]int, len(a)) // in w.records, by subject
	for _, seen := range w.sorted(ta) {
		subject, n := x.subject(seen.word), ta.counts[seen]
		w.known[subject] = true
		if n != tb.counts[seen] || isLeftOut(seen) {
			continue
		}
		// A word in many outputs is weaker evidence than one in few: it may be a constant of the program.
		switch i, ok := position[subject]; {
		case !ok:
			position[subject] = len(w.records)
			w.records = append(w.records, evidence{[]wordMatch{seen}, n})
		case n < w.records[i].outputs:
			w.records[i] = evidence{[]wordMatch{seen}, n}
		case n == w.records[i].outputs:
			w.records[i].matches = append(w.records[i].matches, seen)
		}
	}
	if tier == distinct {
		for input := range r.LeftOut {
			w.known[int32(input)] = true
		}
	}
	if tier == numeric && len(r.LeftOut) > 0 {
		return w, ""
	} else if tier == numeric {
		return w, differentCounts(a, b)
	}
	for _, seen := range slices.Concat(w.sorted(ta), w.sorted(tb)) {
		if _, ok := position[x.subject(seen.word)]; !ok && !isLeftOut(seen) {
			return w, fmt.Sprintf("%q is in %d records in one run and in %d in the other", x.words[seen.word].text, ta.counts[seen], tb.counts[seen])
		}
	}
	return w, ""
}

// perRecord returns Sink.PerRecord.
func (w *words) perRecord() []int {
	if w.tier == shared || len(w.records) == 0 {
		return nil
	}
	byOutputs := func(a, b evidence) int { return cmp.Compare(a.outputs, b.outputs) }
	return []int{int(slices.MinFunc(w.records, byOutputs).outputs), int(slices.MaxFunc(w.records, byOutputs).outputs)}
}

// sorted returns the matches of the tier in the order of the input.
func (w *words) sorted(t tally) []wordMatch {
	all := slices.DeleteFunc(slices.Collect(maps.Keys(t.counts)), func(s wordMatch) bool { return w.index.words[s.word].tier != w.tier })
	slices.SortFunc(all, func(a, b wordMatch) int { return cmp.Or(cmp.Compare(a.word, b.word), cmp.Compare(a.field, b.field)) })
	return all
}

func (w *words) compare(outputs []Record, d differences) {
	t := w.index.tally(outputs)
	for _, e := range w.records {
		least, most := t.counts[e.matches[0]], int32(0)
		for _, seen := range e.matches {
			least, most = min(least, t.counts[seen]), max(most, t.counts[seen])
		}
		if most < e.outputs {
			d.name(Lost, w.subjectOf(e.matches[0]))
		} else if least > e.outputs {
			d.name(Duplicated, w.subjectOf(e.matches[0]))
		}
	}
	if w.tier == distinct {
		w.addUnexpected(t, d)
	}
	switch {
	case !w.counted:
	case w.tier != numeric:
		d.count(w.untraced, len(outputs)-t.traced[w.tier])
	case len(d) == 0: // a counter may have hidden the record
		d.count(w.outputs, len(outputs))
	}
}

// addUnexpected adds the input records that have no output without faults, and have one in the tally.
func (w *words) addUnexpected(t tally, d differences) {
	maps.DeleteFunc(t.counts, func(s wordMatch, _ int32) bool { return w.known[w.index.subject(s.word)] })
	last := int32(-1)
	for _, seen := range w.sorted(t) {
		if subject := w.index.subject(seen.word); subject != last {
			d.name(Unexpected, w.subjectOf(seen))
			last = subject
		}
	}
}

func (w *words) subjectOf(s wordMatch) Subject {
	word := &w.index.words[s.word]
	return Subject{Name: word.text, Input: int(word.input), Shared: word.tier == shared}
}
