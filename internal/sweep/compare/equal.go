package compare

import (
	"fmt"
	"slices"
)

// This file takes equal records of the input for one event that was sent again. The first of them has the words of that event.

// findEqual returns the first equal record for each record that has one, also for that first one. It returns nil if more than half of the input
// has an equal record, because those are events without an id, such as clicks.
func findEqual(input []Input) map[int]int {
	firstOf, firstWith := map[int]int{}, make(map[string]int, len(input))
	for i, in := range input {
		content := fmt.Sprintf("%q %q %q %q", in.Topic, in.Key, in.Value, in.Headers)
		if first, isKnown := firstWith[content]; isKnown {
			firstOf[first], firstOf[i] = first, first
		} else {
			firstWith[content] = i
		}
	}
	if 2*len(firstOf) > len(input) {
		return nil
	}
	return firstOf
}

// HasEqual reports whether the event of a record is in the input more than once. Nothing shows which of the records an output is for.
func (x *Index) HasEqual(i int) bool {
	_, has := x.firstOf[i]
	return has
}

// IsCopy reports whether an earlier record is equal to a record.
func (x *Index) IsCopy(i int) bool { return x.HasEqual(i) && x.firstOf[i] != i }

// Resent returns the first record of each event that is in the input more than once.
func (x *Index) Resent() (firsts []int) {
	for i, first := range x.firstOf {
		if i == first {
			firsts = append(firsts, i)
		}
	}
	slices.Sort(firsts)
	return firsts
}

// SinksOfResent returns the sinks that have the work of each such event once, and those that have the work of some more often.
// A sink is in neither if its words do not show that.
func (r *Reference) SinksOfResent() (once, again []string) {
	for _, s := range r.sinks {
		w := r.traced[s.Name]
		if w == nil || w.tier == shared {
			continue
		}
		var usual, ofResent []int32 // numbers of outputs
		for _, e := range w.records {
			if w.index.HasEqual(w.subjectOf(e.matches[0]).Input) {
				ofResent = append(ofResent, e.outputs)
			} else {
				usual = append(usual, e.outputs)
			}
		}
		switch {
		case usual == nil || ofResent == nil:
		case slices.Max(ofResent) > slices.Max(usual):
			again = append(again, s.Name)
		case slices.Max(ofResent) < 2*slices.Min(usual):
			once = append(once, s.Name)
		}
	}
	return once, again
}
