package state

import (
	"maps"
	"slices"
	"strings"
)

// Marks are the fields of a table that have one value in all finished rows, such as sent=true in an outbox.
type Marks struct {
	sink   string
	fields map[int]string // by their position in the key of a row
}

// FindMarks returns the marks of a table. In each of the states, all work is done.
func FindMarks(sink string, finished []View) Marks {
	m := Marks{sink: sink}
	for _, v := range finished {
		for key := range v[sink].rows.all() {
			m.narrow(strings.Split(key, fieldBreak))
		}
	}
	return m
}

// narrow keeps the marks that a row has.
func (m *Marks) narrow(row []string) {
	if m.fields == nil {
		m.fields = maps.Collect(slices.All(row))
	}
	maps.DeleteFunc(m.fields, func(i int, field string) bool { return row[i] != field })
}

// AreMissing reports whether a row of the table lacks one of the marks.
func (m Marks) AreMissing(v View) bool {
	for key := range v[m.sink].rows.all() {
		row := strings.Split(key, fieldBreak)
		for i, field := range m.fields {
			if row[i] != field {
				return true
			}
		}
	}
	return false
}
