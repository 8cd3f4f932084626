package mysql

import (
	"bytes"
	"slices"
	"strings"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
)

// This file hides the edits of a query in its results.

// An undo says what is changed back in the results of one query.
type undo struct {
	inNames          []string // of columns: pairs of a text that the proxy has written, and the program's token
	showsOriginal    bool     // the clone's name becomes that of the original
	schemaParameters []int    // of a prepared statement; the original's name in one of them also sets showsOriginal
	listsXIDs        bool
}

const (
	// columnNames is the number of texts with which the definition of a column begins.
	columnNames = 6
	// typeFromEnd is the distance of a column's type from the end of its definition.
	typeFromEnd = 6
	// nullText is a NULL in a row of the text protocol.
	nullText = 0xfb
)

// restoreColumn returns the definition of a column for the program, and keeps it for the rows.
func (r *response) restoreColumn(definition []byte) []byte {
	pairs := r.undo.inNames
	if r.undo.showsOriginal {
		pairs = slices.Concat(pairs, r.borders.restoring())
	}
	if len(pairs) == 0 && !r.undo.listsXIDs || len(definition) < typeFromEnd {
		return definition
	}
	r.columns = append(r.columns, definition)
	c, names := cursor{rest: definition}, strings.NewReplacer(pairs...)
	var restored []byte
	for range columnNames {
		restored = append(restored, encodeText(names.Replace(string(c.text())))...)
	}
	return append(restored, c.rest...)
}

// restoreRow returns a row for the program, or nil if it belongs to another run.
func (r *response) restoreRow(payload []byte) []byte {
	hasXID := r.undo.listsXIDs && isXIDList(r.columns)
	isNamed := func(p namePair) bool { return bytes.Contains(payload, []byte(p.clone)) }
	hasClone := r.undo.showsOriginal && slices.ContainsFunc(r.borders.pairs(), isNamed)
	if !hasXID && !hasClone {
		return payload
	}
	row := r.split(payload)
	if hasXID && !r.borders.restoreXID(row) {
		return nil
	}
	names := strings.NewReplacer(r.borders.restoring()...)
	for i := range row.fields {
		if restored := names.Replace(row.text(i)); hasClone && restored != row.text(i) {
			row.fields[i] = encodeText(restored)
		}
	}
	return slices.Concat(row.head, slices.Concat(row.fields...))
}

// A row has the fields of one row as they are sent.
type row struct {
	head   []byte // the header and the NULLs of a binary row; nil for a row of texts
	fields [][]byte
}

func (r *response) split(payload []byte) (split row) {
	const reservedBits = 2
	c := cursor{rest: payload}
	if r.isBinary {
		split.head = c.bytes(1 + (len(r.columns)+reservedBits+7)/8)
	}
	for i, column := range r.columns {
		start := c.rest
		switch bit := i + reservedBits; {
		case c.isShort:
		case !r.isBinary && len(start) > 0 && start[0] == nullText:
			c.bytes(1)
		case !r.isBinary:
			c.text()
		case split.head[1+bit/8]&(1<<(bit%8)) == 0:
			c.value(column[len(column)-typeFromEnd], false)
		}
		split.fields = append(split.fields, start[:len(start)-len(c.rest)])
	}
	return split
}

// text returns the value of a field that is a text. A binary number is too short to be taken for a name.
func (r row) text(i int) string {
	c := cursor{rest: r.fields[i]}
	return string(c.text())
}

func encodeText(text string) []byte { return protocol.PutLengthEncodedString([]byte(text)) }
