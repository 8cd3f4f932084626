package state

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
)

// This file compares the arrays whose order differs from run to run, as that of a set does. Each becomes one field with its sorted elements.

// elementBreak ends each element in such a field. UTF-8 does not have that byte.
const elementBreak = "\xfd"

func joinElements(e compare.Elements) string {
	var joined strings.Builder
	for _, element := range sortedKeys(e) {
		joined.WriteString(strings.Repeat(element+elementBreak, e[element]))
	}
	return joined.String()
}

func splitElements(field string) compare.Elements {
	e := compare.Elements{}
	for element := range strings.SplitSeq(strings.TrimPrefix(field, hasElements), elementBreak) {
		e[element]++
	}
	delete(e, "")
	return e
}

// findArrays returns the paths of the arrays that the chosen fields of a sink do not cover, and on whose elements two runs agree.
func (l *Comparer) findArrays(sink string, a, b []compare.Record) (paths []string) {
	first, second := l.arraysOf(sink, a), l.arraysOf(sink, b)
	varying := lists.Filter(sortedKeys(l.paths[sink]), func(path string) bool {
		return !slices.ContainsFunc(l.fields[sink], func(f field) bool { return f.path == path && f.byValue })
	})
	for _, path := range sortedKeys(first) {
		if !slices.ContainsFunc(varying, func(field string) bool { return compare.IsInArray(field, path) }) {
			continue
		}
		isLog := slices.ContainsFunc(first[path], func(joined string) bool { return splitElements(joined).IsLog(path) })
		if !isLog && slices.Equal(first[path], second[path]) {
			paths = append(paths, path)
		}
	}
	return paths
}

// arraysOf returns the different arrays of some records, joined and sorted, by path.
func (l *Comparer) arraysOf(sink string, records []compare.Record) map[string][]string {
	kind, _ := compare.SplitSink(sink)
	all := map[string][]string{}
	for _, r := range l.compared(sink, records) {
		for path, found := range compare.ArraysIn(kind, l.clock, &r) {
			all[path] = append(all[path], joinElements(found))
		}
	}
	for path, joined := range all {
		slices.Sort(joined)
		all[path] = slices.Compact(joined)
	}
	return all
}

// addArrays sets the fields of the arrays that findArrays has chosen.
func (l *Comparer) addArrays(row compare.Fields, sink string, r *compare.Record) {
	if l.arrays[sink] == nil {
		return
	}
	kind, _ := compare.SplitSink(sink)
	found := compare.ArraysIn(kind, l.clock, r)
	for _, path := range l.arrays[sink] {
		row[path] = joinElements(found[path])
	}
}

// isPartOfArray reports whether a field is inside an array that findArrays has chosen.
func (l *Comparer) isPartOfArray(sink, path string) bool {
	return slices.ContainsFunc(l.arrays[sink], func(array string) bool { return array != path && compare.IsInArray(path, array) })
}

// isInComparedArray reports whether a field is a part of an array that is compared without its order.
func (l *Comparer) isInComparedArray(sink, path string) bool {
	return slices.ContainsFunc(l.fields[sink], func(f field) bool {
		return f.role == compare.Unordered && f.path != path && compare.IsInArray(path, f.path)
	})
}

// surplusElements returns how much more often some unexpected rows have each element than the missing ones, by the index of the array's field.
func (l *Comparer) surplusElements(sink string, missing, unexpected []string) map[int]compare.Elements {
	all := map[int]compare.Elements{}
	add := func(field int, keys []string, sign int) {
		for _, key := range keys {
			for element, n := range splitElements(fieldsOfKey(key)[field]) {
				all[field][element] += sign * n
			}
		}
	}
	for i, f := range l.fields[sink] {
		if f.role == compare.Unordered {
			all[i] = compare.Elements{}
			add(i, unexpected, 1)
			add(i, missing, -1)
		}
	}
	return all
}

// wrongArray describes an array with other elements. It leaves them out, because they may be whole documents.
func (l *Comparer) wrongArray(path, got, want string, surplus compare.Elements) compare.Subject {
	s := compare.Subject{Input: compare.NoInput, Field: path, Role: compare.Unordered}
	inAllRows := func(element string) int { return surplus[element] }
	if kind, ids, _ := l.requests.CompareElements(splitElements(want), splitElements(got), inAllRows, compare.AnyID); ids != nil {
		s.Role, s.Name, s.Means = compare.Listed, ids[0].Name, kind
	}
	return s
}
