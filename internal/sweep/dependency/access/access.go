// Package access says which tables and columns a call uses, as plain data. Package sqltext fills it in for SQL. Other calls have only words.
package access

import (
	"slices"
	"strings"
)

// A Summary has the statements of one call. It does not change, because all executions of a prepared statement share it.
type Summary struct {
	Statements []Statement
}

// A Statement has its names in lower case, without quotes and schemas.
type Statement struct {
	Verb  string `json:",omitempty"` // such as update, also after WITH
	Brief string `json:",omitempty"` // for reports: the text of an INSERT up to its table, or that of a DROP or TRUNCATE

	Reads       []string            `json:",omitempty"`
	Inserts     []string            `json:",omitempty"`
	Deletes     []string            `json:",omitempty"`
	Sets        map[string][]string `json:",omitempty"` // the columns, by table
	Replaces    []string            `json:",omitempty"` // the columns of Sets whose new value does not come from the old one
	Empties     []string            `json:",omitempty"` // with DROP TABLE or TRUNCATE
	DropsSchema bool                `json:",omitempty"`

	Tests  []string `json:",omitempty"` // the columns in its conditions, of any table
	Ranges []string `json:",omitempty"` // those of Tests that are in an inequality

	// Words has all names of a statement that may use further tables, such as ALTER TABLE. Each counts as a table that is written.
	Words []string `json:",omitempty"`
	// IsOpaque is true if the statement may set columns that Sets lacks, as CALL does.
	IsOpaque bool `json:",omitempty"`
}

// Key returns the name that a table has in a Statement.
func Key(table string) string { return strings.ToLower(table[strings.LastIndexByte(table, '.')+1:]) }

func has(names []string, table string) bool { return slices.Contains(names, Key(table)) }

// Uses reports whether the statement reads or writes a table.
func (s Statement) Uses(table string) bool { return has(s.Reads, table) || s.writesTo(table) }

func (s Statement) writesTo(table string) bool {
	for _, names := range [][]string{s.Inserts, s.Deletes, s.Empties, s.Words} {
		if has(names, table) {
			return true
		}
	}
	return len(s.SetsIn(table)) > 0
}

// SetsIn returns the columns of a table that the statement sets.
func (s Statement) SetsIn(table string) []string { return s.Sets[Key(table)] }

// ReplacesIn reports whether the statement overwrites a column of a table, whatever value that has.
func (s Statement) ReplacesIn(table, column string) bool {
	if s.Verb == "replace" {
		return has(s.Inserts, table)
	}
	column = strings.ToLower(column)
	return slices.Contains(s.SetsIn(table), column) && slices.Contains(s.Replaces, column)
}

// OnlyReads reports whether the statement reads a table without writing it, as a SELECT does.
func (s Statement) OnlyReads(table string) bool { return has(s.Reads, table) }

// DeletesFrom reports whether the statement has a DELETE for a table.
func (s Statement) DeletesFrom(table string) bool { return has(s.Deletes, table) }

// Wipes reports whether the statement drops or truncates a table.
func (s Statement) Wipes(table string) bool { return s.DropsSchema || has(s.Empties, table) }

// Any reports whether a statement of the call meets a condition.
func (c *Summary) Any(is func(Statement) bool) bool { return slices.ContainsFunc(c.Statements, is) }

// First returns the first statement, or an empty one.
func (c *Summary) First() Statement {
	if len(c.Statements) == 0 {
		return Statement{}
	}
	return c.Statements[0]
}

// Uses reports whether the call reads or writes a table.
func (c *Summary) Uses(table string) bool {
	return c.Any(func(s Statement) bool { return s.Uses(table) })
}

// WritesTo reports whether a call that writes may write to a table.
func (c *Summary) WritesTo(table string) bool {
	return c.Any(func(s Statement) bool { return s.writesTo(table) })
}

// DeletesFrom reports whether the call has a DELETE for a table.
func (c *Summary) DeletesFrom(table string) bool {
	return c.Any(func(s Statement) bool { return s.DeletesFrom(table) })
}

// Inserts reports whether the call adds rows to any table.
func (c *Summary) Inserts() bool {
	return c.Any(func(s Statement) bool { return len(s.Inserts) > 0 || slices.Contains(s.Words, "insert") })
}

// OnlyBegins reports whether the call begins a transaction, and has no query.
func (c *Summary) OnlyBegins() bool {
	verb := c.First().Verb
	return (verb == "begin" || verb == "start") && !c.Any(func(s Statement) bool { return s.Verb == "select" })
}
