package compare

import (
	"maps"
	"slices"
	"strings"
	"sync"
)

// This file compares the arrays in the outputs of a service without their order, such as the ids of a customer's orders.

// An array expects the elements at one path in each group of rows.
type array struct {
	path      string
	want      map[string]Elements // by the identity of the rows
	inAllRows Elements
	isLog     bool
}

// arrays returns the arrays of a table, by path and group.
func (g groups) arrays(clock Clock) map[string]map[string]Elements {
	all := map[string]map[string]Elements{}
	for id, rows := range g.rows {
		for path, found := range ArraysIn(TableSink, clock, rows...) {
			if all[path] == nil {
				all[path] = map[string]Elements{}
			}
			all[path][id] = found
		}
	}
	return all
}

func arraysInAll(kind SinkKind, clock Clock, outputs []Record) map[string]Elements {
	return ArraysIn(kind, clock, groupRows(outputs, nil).rows[""]...)
}

// skipsArray reports whether some of an array is not compared as a field, although the user does not ignore it.
func (r *Rules) skipsArray(s *Sink, path string) bool {
	covers := func(f Skipped) bool {
		return f.Field == allFields || strings.HasPrefix(path, f.Field+".") || IsInArray(f.Field, path)
	}
	return slices.ContainsFunc(s.Skipped, covers) && !r.ignores(s.Name, path)
}

// expectArrays returns the arrays that a table has skipped, and on whose elements the second run without faults agrees.
// It lists them in s as compared.
func (r *Rules) expectArrays(s *Sink, v *values, second []Record) (all []array) {
	a, b := v.want.arrays(r.Clock), groupRows(second, v.identity).arrays(r.Clock)
	for _, path := range slices.Sorted(maps.Keys(a)) {
		if len(all) == MaxFields {
			break
		}
		if !r.skipsArray(s, path) || !maps.EqualFunc(a[path], b[path], maps.Equal) {
			continue
		}
		inAllRows := Elements{}
		for _, found := range a[path] {
			for element, n := range found {
				inAllRows[element] += n
			}
		}
		isLog := inAllRows.IsLog(path)
		all = append(all, array{path, a[path], inAllRows, isLog})
		if !isLog {
			s.Skipped = slices.DeleteFunc(s.Skipped, func(f Skipped) bool { return IsInArray(f.Field, path) })
			s.Fields = append(s.Fields, path)
		}
	}
	return all
}

// compareArrays returns the records that an array of a table has lost or has twice, and a wrong value for any other difference.
func (r *Reference) compareArrays(sink string, rows []Record) (all []Difference) {
	t, isTable := r.expectations[sink].(*table)
	if !isTable || t.arrays == nil {
		return nil
	}
	want, run := t.values.want, groupRows(rows, t.values.identity)
	inAllRows := sync.OnceValue(func() map[string]Elements { return arraysInAll(TableSink, r.rules.Clock, rows) })
	for _, id := range want.ids {
		if len(run.rows[id]) != len(want.rows[id]) || sameRows(run.rows[id], want.rows[id]) {
			continue // the words or the count report a row that is missing or extra
		}
		got := ArraysIn(TableSink, r.rules.Clock, run.rows[id]...)
		for _, a := range t.arrays {
			surplus := func(element string) int { return inAllRows()[a.path][element] - a.inAllRows[element] }
			kind, ids, hasOther := r.rules.Input.CompareElements(a.want[id], got[a.path], surplus, IsOfOneRecord)
			if hasOther || a.isLog && ids != nil {
				all = append(all, Difference{WrongValue, sink, Subject{Input: NoInput, Field: a.path, Role: Unordered}})
			}
			if !a.isLog {
				all = append(all, differencesOf(kind, sink, ids)...)
			}
		}
	}
	return all
}

func differencesOf(kind Kind, sink string, subjects []Subject) []Difference {
	f := Finding{Kind: kind, Sink: sink, Subjects: subjects}
	return f.Differences()
}

// expectPooled is expectArrays for a sink that is no table. It pools the arrays of all outputs, because a fault changes the batches.
func (r *Rules) expectPooled(s *Sink, a, b []Record) map[string]Elements {
	if r.OnlyWords || len(s.Skipped) == 0 || len(a) > maxMultiset {
		return nil
	}
	want, other := r.pooledArrays(a), r.pooledArrays(b)
	maps.DeleteFunc(want, func(path string, e Elements) bool {
		return !r.skipsArray(s, path) || !maps.Equal(e, other[path]) || e.IsLog(path)
	})
	return want
}

// pooledArrays returns the elements that name one input record, apart from Rules.LeftOut. More batches rightly name a customer more often.
func (r *Rules) pooledArrays(outputs []Record) map[string]Elements {
	all := arraysInAll(TopicSink, r.Clock, outputs)
	for _, found := range all {
		maps.DeleteFunc(found, func(element string, _ int) bool {
			id, ok := r.Input.idIn(element)
			return !ok || id.Shared || r.LeftOut[id.Input]
		})
	}
	maps.DeleteFunc(all, func(_ string, found Elements) bool { return len(found) == 0 })
	return all
}

// repeatsInPooled returns the records that the arrays of a sink have too often. Words find a lost one, but count an output once,
// even if it is a batch such as ["o-1", "o-2", "o-1"].
func (r *Reference) repeatsInPooled(sink string, outputs []Record) (all []Difference) {
	want := r.pooled[sink]
	if len(want) == 0 {
		return nil
	}
	got := r.rules.pooledArrays(outputs)
	for _, path := range slices.Sorted(maps.Keys(want)) {
		surplus := func(element string) int { return got[path][element] - want[path][element] }
		kind, ids, hasOther := r.rules.Input.CompareElements(want[path], got[path], surplus, AnyID)
		if kind != Duplicated || ids == nil || hasOther {
			return nil // any repeat may be in a summary, such as the first and the last order of a batch of one
		}
		all = append(all, differencesOf(kind, sink, ids)...)
	}
	return all
}

// addFromArrays adds the lost and duplicated records of arrays, unless the words have named them already.
func (d differences) addFromArrays(found []Difference) {
	slices.SortStableFunc(found, func(a, b Difference) int { return a.Input - b.Input })
	for _, one := range found {
		if one.Kind == WrongValue {
			continue
		}
		if !slices.ContainsFunc(d.add(one.Kind, 0).Subjects, func(s Subject) bool { return s.Input == one.Input }) {
			d.name(one.Kind, one.Subject)
		}
	}
}
