package compare

import (
	"encoding/hex"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/readback"
)

// A Column is a column of a table. A row is a Record with one header for each column, whose value is nil for NULL.
type Column struct {
	Name    string
	Numeric bool `json:",omitempty"`
	Integer bool `json:",omitempty"`
	Key     bool `json:",omitempty"` // it is a part of the primary key, or of a unique one
}

// cell returns the value of a column in a row.
func cell(row *Record, column string) []byte {
	if i := slices.IndexFunc(row.Headers, func(h readback.Header) bool { return h.Key == column }); i >= 0 {
		return row.Headers[i].Value
	}
	return nil
}

// asText returns rows with some of their columns as records in which words can be found.
func asText(rows []Record, columns []Column) []Record {
	records := make([]Record, len(rows))
	for i := range rows {
		r := &records[i]
		for _, c := range columns {
			value := cell(&rows[i], c.Name)
			if digits, isBytes := strings.CutPrefix(string(value), `\x`); isBytes { // PostgreSQL's bytea
				if decoded, err := hex.DecodeString(digits); err == nil {
					r.Headers = append(r.Headers, readback.Header{Key: c.Name, Value: decoded})
					continue
				}
			}
			r.Value = append(append(append(r.Value, ", "+c.Name...), '='), value...)
		}
	}
	return records
}

// sameCells reports whether two tables have the same rows, as far as some columns go, in any order.
func sameCells(a, b []Record, columns []Column) bool {
	if len(a) != len(b) {
		return false
	}
	counts := make(map[string]int, len(a))
	for i := range a {
		counts[joinCells(&a[i], columns)]++
	}
	for i := range b {
		key := joinCells(&b[i], columns)
		if counts[key]--; counts[key] < 0 {
			return false
		}
	}
	return true
}

func joinCells(row *Record, columns []Column) string {
	cells := make([]string, len(columns))
	for i, c := range columns {
		cells[i] = string(cell(row, c.Name))
	}
	return strings.Join(cells, ", ")
}

// rowWords expects the words of the input in some columns of a table.
type rowWords struct {
	*words
	columns []Column
}

func (w rowWords) compare(rows []Record, d differences) { w.words.compare(asText(rows, w.columns), d) }

// expectTable chooses how a table is compared, see expect. Words are first looked for in the columns that are no amounts, because a sum
// may be a number of the input by chance.
func (r *Rules) expectTable(s *Sink, columns []Column, a, b []Record) (e expectation, problem string) {
	early := r.Early[s.Name]
	if sameCells(early, a, columns) {
		s.Method = NotAtAll
		return anything{}, ""
	}
	labels := slices.DeleteFunc(slices.Clone(columns), func(c Column) bool { return c.Numeric && !c.Key })
	v := expectValues(r.Input, columns, early, a, b)
	w, problem := expectWords(r.Input, asText(a, labels), asText(b, labels), len(early) == 0)
	if w == nil && len(v.identity) == 0 {
		labels = columns
		w, problem = expectWords(r.Input, asText(a, labels), asText(b, labels), len(early) == 0)
	}
	switch {
	case w != nil && r.OnlyWords:
		s.Method = ByWords
		return rowWords{w, labels}, problem
	case w != nil:
		s.Method, s.Values = ByWords, v.names()
		return all{rowWords{w, labels}, v}, problem
	case len(v.amounts) > 0:
		s.Method, s.Values = ByValues, v.names()
		return all{count(len(a)), v}, differentCounts(a, b)
	case len(a) <= len(early) || len(early) > 0 && len(a) != len(b): // such as a lock with a time, or a row for each start
		s.Method = NotAtAll
		return anything{}, ""
	}
	s.Method = ByCount
	return count(len(a)), differentCounts(a, b)
}
