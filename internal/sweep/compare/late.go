package compare

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/lists"
)

// This file compares a run with a run without faults that has waited longer than the reference, and so has its last windows.

// HasNoMoreThan reports whether each output that a run has in a sink stands for one of the late run. Its values may differ, as those of a
// window that has lost records. Without a multiset, the outputs are only counted.
func (r *Reference) HasNoMoreThan(sink string, run, late Run) bool {
	got, want := r.rules.links.Follow(run)[sink], r.rules.links.Follow(late)[sink]
	m := r.multisets[sink]
	if m == nil {
		return len(got) <= len(want)
	}
	if v := r.keyedValues(sink); v != nil && v.hasNoMoreRows(got, want) {
		return true
	}
	own, _ := m.read(got)
	others, _ := m.read(want)
	ownCounts, otherCounts := countByOwner(own), countByOwner(others)
	return lists.Every(surplus(own, others), func(row reduced) bool {
		if others[row.id].count > 0 {
			return false // it is a copy
		}
		return ownCounts[row.owner] == otherCounts[row.owner] // or else a window may be written in two parts
	})
}

func countByOwner(rows map[string]reduced) map[int]int {
	counts := map[int]int{}
	for _, row := range rows {
		counts[row.owner] += row.count
	}
	return counts
}

// keyedValues returns the values of a table whose rows have an identity, or nil.
func (r *Reference) keyedValues(sink string) *values {
	t, isTable := r.expectations[sink].(*table)
	if !isTable || t.values == nil || len(t.values.identity) == 0 {
		return nil
	}
	return t.values
}

// hasNoMoreRows reports whether no identity is in more of some rows than of others.
func (v *values) hasNoMoreRows(rows, others []Record) bool {
	got, want := groupRows(rows, v.identity), groupRows(others, v.identity)
	return lists.Every(got.ids, func(id string) bool { return len(got.rows[id]) <= len(want.rows[id]) })
}

// WrongLateAmount returns the first amount that differs from the late run's, in the rows of a table that the reference lacks.
func (r *Reference) WrongLateAmount(sink string, run, late Run) (_ Subject, ok bool) {
	v := r.keyedValues(sink)
	if v == nil {
		return Subject{}, false
	}
	got, want := groupRows(r.rules.links.Follow(run)[sink], v.identity), groupRows(r.rules.links.Follow(late)[sink], v.identity)
	for _, id := range got.ids {
		if v.want.rows[id] != nil || len(got.rows[id]) != len(want.rows[id]) {
			continue
		}
		i := slices.IndexFunc(v.amounts, func(c Column) bool { return differ(want.sum(id, c), got.sum(id, c), c) })
		if i >= 0 {
			c := v.amounts[i]
			return v.wrongAmount(id, c, want.sum(id, c), got.sum(id, c)), true
		}
	}
	return Subject{}, false
}
