package compare

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/lists"
)

// This file is about the tables whose keys do not come from the input, but from the program or from Kafka.

// valuesOf returns what a table expects of its values, or nil.
func (r *Reference) valuesOf(sink string) *values {
	if t, isTable := r.expectations[sink].(*table); isTable {
		return t.values
	}
	return nil
}

// IsInUnnamedRow reports whether a wrong value is in a row that no input record names, such as the status of a worker.
func (r *Reference) IsInUnnamedRow(d Difference) bool {
	v := r.valuesOf(d.Sink)
	if v == nil || d.IsOwn || v.rowWord(d.Name) != "" {
		return false
	}
	isOnlyRow := len(v.changed) == 1 && lists.Every(v.identity, func(c Column) bool { return c.Numeric }) // the input may have its id 1 by chance
	return isOnlyRow || len(v.namesOf(d.Name)) == 0
}

// HasOnlyShifted reports whether a table has all its usual rows, and at most their keys differ, which are positions such as a partition and an offset.
func (r *Reference) HasOnlyShifted(sink string, run Run) bool {
	v := r.valuesOf(sink)
	if v == nil {
		return false
	}
	var usual []Record
	for _, id := range v.want.ids {
		for _, row := range v.want.rows[id] {
			usual = append(usual, *row)
		}
	}
	names := lists.Filter(v.identity, func(c Column) bool { return !v.isPosition(c, usual) })
	if len(names) == len(v.identity) {
		return false
	}
	columns := slices.Concat(names, v.amounts, v.states, v.statuses.columns)
	rows := groupRows(r.rules.links.Follow(run)[sink], columns).rows
	for cells, wanted := range groupRows(usual, columns).rows {
		if len(rows[cells]) < len(wanted) {
			return false
		}
	}
	return true
}

// isPosition reports whether a column of the key may be made of a record's partition or offset, as 7 and orders-0-7 may.
func (v *values) isPosition(c Column, rows []Record) bool {
	if c.Numeric {
		return countPositions([]Column{c}, rows) > 0
	}
	return lists.Every(rows, func(row Record) bool {
		value := cell(&row, c.Name)
		return hasDigit(value) && !v.index.HasWord(string(value))
	})
}
