package state

import (
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
)

// This file chooses the fields that are compared.

// fieldsOf returns the fields of a record that the user does not ignore.
func (l *Comparer) fieldsOf(sink string, r *compare.Record) compare.Fields {
	kind, _ := compare.SplitSink(sink)
	row := compare.FieldsOf(kind, r, l.clock)
	l.addArrays(row, sink, r)
	if l.ignores != nil {
		maps.DeleteFunc(row, func(path, _ string) bool { return l.ignores(compare.FieldName(sink, path)) })
	}
	return row
}

// earlierRows returns the rows that a sink has before the requests or between them, and maybe not in the end.
func (l *Comparer) earlierRows(sink string, r Runs, end compare.Run) (rows []compare.Fields) {
	_, records := diff(r.Early[sink], end[sink])
	var before compare.Run
	for _, c := range r.Steps {
		after := Change{sink: c[sink]}.Apply(before)
		if len(c[sink].Added) > 0 {
			_, replaced := diff(before[sink], after[sink])
			records = append(records, replaced...)
		}
		before = after
	}
	records = l.compared(sink, records)
	for i := range records {
		rows = append(rows, l.fieldsOf(sink, &records[i]))
	}
	return rows
}

// chooseFields sets the fields on which the rows of some runs agree, also together.
func (l *Comparer) chooseFields(sink string, rows []compare.Fields, others [][]compare.Fields, earlier []compare.Fields) {
	paths := map[string]bool{}
	for _, row := range rows {
		for path := range row {
			if len(paths) < compare.MaxFields {
				paths[path] = false
			}
		}
	}
	agree := func(on ...field) bool {
		counts := countRows(rows, on)
		return !slices.ContainsFunc(others, func(other []compare.Fields) bool { return !maps.Equal(counts, countRows(other, on)) })
	}
	var alone []field
	for _, path := range sortedKeys(paths) {
		f := field{path: path, byValue: agree(field{path: path, byValue: true})}
		if l.isPartOfArray(sink, path) {
			f.byValue = false // an element has the same position in all runs only by chance
		}
		if f.byValue && slices.Contains(l.arrays[sink], path) {
			f.role = compare.Unordered
		} else if f.byValue {
			values := valuesOf(path, rows, earlier)
			f.role = compare.RoleOf(path, values, l.clock)
			f.byValue = f.role != compare.Time || values[0] == compare.AnyTime // a later run has another number
			if f.role == compare.Counted && compare.ColumnNamed(l.tables[sink], path).IsReference() {
				f.role = compare.Pointer
			}
		}
		switch {
		case f.role == compare.Bookkeeping:
			paths[path] = true
		case f.byValue, !naming.IsBookkeeping(path) && agree(f):
			alone = append(alone, f)
		}
	}
	l.paths[sink], l.fields[sink] = paths, alone
	if agree(alone...) {
		return
	}
	l.fields[sink] = nil
	for _, f := range alone {
		if more := append(slices.Clip(l.fields[sink]), f); agree(more...) {
			l.fields[sink] = more
		}
	}
}

func valuesOf(path string, lists ...[]compare.Fields) []string {
	values := map[string]bool{}
	for _, rows := range lists {
		for _, row := range rows {
			if value, ok := row[path]; ok {
				values[value] = true
			}
		}
	}
	return slices.Collect(maps.Keys(values))
}

func countRows(rows []compare.Fields, on []field) map[string]int {
	counts := make(map[string]int, len(rows))
	for _, row := range rows {
		counts[keyOf(row, on)]++
	}
	return counts
}
