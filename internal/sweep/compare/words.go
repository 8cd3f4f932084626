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
	var score [tiers]int // how many outputs the words of each tier can tell apart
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
	mostHaveNumbers := float64(t.traced[numeric]) > numericCoverage*float64(t.outputs)
	if mostHaveNumbers && float64(score[numeric])/float64(score[distinct]) > numericLead { // the ids are 1, 2, 3
		best = numeric
	}
	if score[shared] > sharedLead*score[best] { // the outputs have the id of the order, and not that of its event
		best = shared
	}
	return best
}

// keepBestFields keeps the numeric matches only in the fields that have the most of them.
// For example, order_id has all ids of the input, and quantity has 1 and 2 by chance.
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
	index   *Index
	tier    tier
	records []evidence     // in the order of the input
	known   map[int32]bool // subjects that have any output without faults
	outputs int
	counted bool // the numbers of all outputs, and of those without a word, are the same in every run
	ids     *ids // nil if the tier is numeric
}

// subject returns what a word is evidence for: the index of its input record. A shared word has several records, so it stands
// for itself, and subject returns its id. The two cannot be confused, because a sink uses the words of only one tier.
func (x *Index) subject(id int32) int32 {
	if x.words[id].tier == shared {
		return id
	}
	return x.words[id].input
}

// expectWords learns from two runs without faults how many outputs have the words of each input record. It returns nil if the outputs
// have no such words. If the runs disagree, problem says how. steady means that the program writes nothing to the sink at its start.
func (r *Rules) expectWords(a, b []Record, steady bool) (w *words, problem string) {
	x := r.Input
	ta, tb := x.tally(a), x.tally(b)
	tier := x.bestTier(&ta)
	if tier == unused {
		return nil, ""
	}
	x.keepBestFields(&ta)
	w = &words{index: x, tier: tier, known: make(map[int32]bool, len(a)), outputs: len(a)}
	countsAgree := len(a) == len(b) && ta.traced[tier] == tb.traced[tier]
	w.counted = steady && len(r.LeftOut) == 0 && countsAgree
	position := w.findEvidence(ta, tb, r.isLeftOut)
	switch tier {
	case distinct:
		for input := range r.LeftOut {
			w.known[int32(input)] = true // so that its output is not Unexpected
		}
	case numeric: // one run may have a number by chance, so only the counts have to agree
		most := 1
		if perRecord := w.perRecord(); perRecord != nil {
			most = perRecord[1]
		}
		if max(len(a)-len(b), len(b)-len(a)) <= most*len(r.LeftOut) { // those records may have their outputs in only one run
			return w, ""
		}
		return w, differentCounts(a, b)
	}
	w.ids = w.expectIDs(a, b, ta, tb)
	for _, seen := range slices.Concat(w.sorted(ta), w.sorted(tb)) {
		if _, hasEvidence := position[x.subject(seen.word)]; !hasEvidence && !r.isLeftOut(seen) {
			return w, fmt.Sprintf("%q is in %d records in one run and in %d in the other", x.words[seen.word].text, ta.counts[seen], tb.counts[seen])
		}
	}
	return w, ""
}

// isLeftOut reports whether a word belongs only to a record of Rules.LeftOut.
func (r *Rules) isLeftOut(seen wordMatch) bool {
	w := &r.Input.words[seen.word]
	return w.tier != shared && r.LeftOut[int(w.input)]
}

// findEvidence sets w.known, and fills w.records with the words that both runs have equally often.
// It returns the position of each subject in w.records.
func (w *words) findEvidence(a, b tally, isLeftOut func(wordMatch) bool) map[int32]int {
	position := make(map[int32]int, a.outputs)
	for _, seen := range w.sorted(a) {
		subject, n := w.index.subject(seen.word), a.counts[seen]
		w.known[subject] = true
		if n != b.counts[seen] || isLeftOut(seen) {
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
	return position
}

// perRecord returns the least and the most outputs of an input record that has any, or nil if the words do not name single records.
func (w *words) perRecord() []int {
	if w.tier == shared || len(w.records) == 0 {
		return nil
	}
	byOutputs := func(a, b evidence) int { return cmp.Compare(a.outputs, b.outputs) }
	return []int{int(slices.MinFunc(w.records, byOutputs).outputs), int(slices.MaxFunc(w.records, byOutputs).outputs)}
}

// sorted returns the matches of the tier in the order of the input.
func (w *words) sorted(t tally) []wordMatch {
	all := slices.AppendSeq(make([]wordMatch, 0, len(t.counts)), maps.Keys(t.counts))
	all = slices.DeleteFunc(all, func(s wordMatch) bool { return w.index.words[s.word].tier != w.tier })
	slices.SortFunc(all, func(a, b wordMatch) int { return cmp.Or(cmp.Compare(a.word, b.word), cmp.Compare(a.field, b.field)) })
	return all
}

// compare calls a record lost if all its words are in fewer outputs than without faults, and duplicated if all are in more.
// The outputs without a word go by their ids.
func (w *words) compare(outputs []Record, d differences) {
	t, vague := w.index.tally(outputs), differences{}
	for _, e := range w.records {
		if w.ids != nil && w.ids.isVague(e.matches[0].word) {
			w.compareRecord(e, t, vague)
		} else {
			w.compareRecord(e, t, d)
		}
	}
	switch {
	case !w.counted:
	case w.tier != numeric:
		w.ids.compare(outputs, t, d)
	case len(d) == 0: // a counter may have hidden the record
		d.count(w.outputs, len(outputs))
	}
	for kind, f := range vague {
		d[kind] = cmp.Or(d[kind], f) // the customer of a lost order is no second loss
	}
	if w.tier == distinct {
		w.addUnexpected(t, d)
	}
}

func (w *words) compareRecord(e evidence, t tally, d differences) {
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

// addUnexpected adds the input records that have no output without faults, and have one in the tally.
func (w *words) addUnexpected(t tally, d differences) {
	maps.DeleteFunc(t.counts, func(s wordMatch, _ int32) bool { return w.known[w.index.subject(s.word)] })
	last := int32(NoInput)
	for _, seen := range w.sorted(t) {
		if subject := w.index.subject(seen.word); subject != last {
			d.name(Unexpected, w.subjectOf(seen))
			last = subject
		}
	}
}

func (w *words) subjectOf(s wordMatch) Subject { return w.index.subjectOf(w.index.words[s.word]) }

func (x *Index) subjectOf(w word) Subject {
	return Subject{Name: w.text, Input: int(w.input), Shared: w.tier == shared || x.HasEqual(int(w.input))}
}
