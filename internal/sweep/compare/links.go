package compare

import (
	"maps"
	"slices"
	"strconv"
	"strings"
)

// This file follows foreign keys. A line of an order has only the order's generated id, which differs from run to run.
// With the order's number in place of that id, the line is compared like any row that has a word of its record.

// A Target is the column that a foreign key points to.
type Target struct {
	Sink, Column string
	IsSerial     bool `json:",omitempty"` // the rows have its value as their Offset, and may have no cell for it
}

// idOf returns the value by which a foreign key points to a row.
func (t Target) idOf(row *Record) string {
	if t.IsSerial {
		return strconv.FormatInt(row.Offset, 10)
	}
	return string(cell(row, t.Column))
}

// A tableColumn names a column of a table.
type tableColumn struct{ sink, name string }

// A link is a foreign key that is followed.
type link struct {
	Target
	key      []string // the columns of the target that stand for its id; they may be links, too, but form no cycle
	varies   bool     // its ids differ from run to run
	namesRow bool     // it tells the record of a row better than any other column, as the order of a line does
}

// Links has the foreign keys that the input decides. It does not change. The zero value has none.
type Links struct {
	links map[tableColumn]*link
	early Run
	words func() inputWords // of the units
}

// Follow returns the outputs of a run with the key of its target in place of each link.
func (l Links) Follow(run Run) Run {
	if len(l.links) == 0 {
		return run
	}
	followed := maps.Clone(run)
	for sink := range run {
		followed[sink] = l.rows(run, sink)
	}
	return followed
}

// stored returns the rows of a sink as they were read.
func (l Links) stored(run Run, sink string) []Record {
	if rows, isRead := run[sink]; isRead {
		return rows
	}
	return l.early[sink] // a large table is read only once it has changed
}

// rows is Follow for one sink.
func (l Links) rows(run Run, sink string) []Record {
	keys := map[string]map[string][]byte{} // by column and id
	for at, link := range l.links {
		if at.sink == sink {
			keys[at.name] = l.keysByID(run, link)
		}
	}
	if len(keys) == 0 {
		return l.stored(run, sink)
	}
	rows := slices.Clone(l.stored(run, sink))
	for i := range rows {
		cells := slices.Clone(rows[i].Headers)
		for j, c := range cells {
			if key, ok := keys[c.Key][string(c.Value)]; ok {
				cells[j].Value = key
			}
		}
		rows[i].Headers = cells
	}
	return rows
}

// keysByID returns the key of each row that a link may point to.
func (l Links) keysByID(run Run, link *link) map[string][]byte {
	rows := l.stored(run, link.Sink)
	byID := make(map[string][]byte, len(rows))
	for i, key := range l.texts(run, link.Sink, link.key...) {
		if id := link.idOf(&rows[i]); id != "" {
			byID[id] = []byte(key)
		}
	}
	return byID
}

// texts returns the values of some columns as one text for each row, with the links among them followed.
func (l Links) texts(run Run, sink string, columns ...string) []string {
	rows := l.stored(run, sink)
	texts := make([]string, len(rows))
	for _, name := range columns {
		var keys map[string][]byte
		if link := l.links[tableColumn{sink, name}]; link != nil {
			keys = l.keysByID(run, link)
		}
		for i := range rows {
			value := cell(&rows[i], name)
			if key, ok := keys[string(value)]; ok {
				value = key
			}
			texts[i] = strings.TrimPrefix(texts[i]+", "+string(value), ", ")
		}
	}
	return texts
}

// columns returns the columns of the tables as Follow leaves them.
func (l Links) columns(tables map[string][]Column) map[string][]Column {
	tables = maps.Clone(tables)
	for at, link := range l.links {
		columns := slices.Clone(tables[at.sink])
		c := &columns[slices.IndexFunc(columns, func(c Column) bool { return c.Name == at.name })]
		c.Numeric, c.Integer, c.Generated, c.link = false, false, false, link
		tables[at.sink] = columns
	}
	return tables
}

// IsOfInput reports whether a wrong value is a link whose two keys are in the input, and so reveal nothing of the user's database.
func (l Links) IsOfInput(sink string, s Subject) bool {
	isKnown := func(key string) bool { return key == "" || len(l.words().havingText(key)) > 0 }
	return l.links[tableColumn{sink, s.Field}] != nil && isKnown(s.Got) && isKnown(s.Want)
}

// IsReference reports whether a column has a foreign key.
func (c Column) IsReference() bool { return c.References != Target{} }

func (c Column) isLink() bool { return c.link != nil }

// mayNameRow reports whether the record of a row is looked for in a column. An order that points to the customer of another record
// is still the output of its own record.
func (c Column) mayNameRow() bool { return !c.isLink() || c.link.namesRow }

// ColumnNamed returns the column with a name, or the zero value.
func ColumnNamed(columns []Column, name string) Column {
	if i := slices.IndexFunc(columns, func(c Column) bool { return c.Name == name }); i >= 0 {
		return columns[i]
	}
	return Column{}
}
