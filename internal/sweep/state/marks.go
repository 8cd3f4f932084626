package state

import (
	"maps"
	"slices"
	"strings"
)

// Marks are the fields of a table that have one value in all finished rows, such as sent=true in an outbox.
type Marks struct {
	sink  string
	cells map[int]string // by their position in the key of a row
}

// FindMarks returns the marks of a table. In each of the states, all work is done.
func FindMarks(sink string, finished []View) Marks {
	m := Marks{sink: sink}
	for _, v := range finished {
		for key := range v[sink].rows.all() {
			m.narrow(strings.Split(key, cellBreak))
		}
	}
	return m
}

// narrow keeps the marks that a row has.
func (m *Marks) narrow(row []string) {
	if m.cells == nil {
		m.cells = maps.Collect(slices.All(row))
	}
	maps.DeleteFunc(m.cells, func(i int, cell string) bool { return row[i] != cell })
}

// AreMissing reports whether a row of the table lacks one of the marks.
func (m Marks) AreMissing(v View) bool {
	for key := range v[m.sink].rows.all() {
		row := strings.Split(key, cellBreak)
		for i, cell := range m.cells {
			if row[i] != cell {
				return true
			}
		}
	}
	return false
}
