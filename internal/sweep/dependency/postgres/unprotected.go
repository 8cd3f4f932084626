package postgres

import (
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/sqltext"
)

// This file rejects writes to a foreign table that can get no trigger, because the URL's user may write it and nothing more.
// It goes by the name in a statement, so it does not see a write through a view, a trigger or a function.

// An unprotected table is such a foreign table, or the partitioned table that it belongs to.
type unprotected struct {
	schema, name string
	isVisible    bool // its name alone means this table
}

// writingWords begin the statements that may write a table.
var writingWords = []string{"insert", "update", "delete", "merge", "truncate", "copy", "with", "prepare", "explain"}

// targets returns the indexes at which a statement names the tables that it writes.
func targets(s sqltext.Lexemes) (all []int) {
	isTruncate := s.Has(0, "truncate")
	for i := range s {
		at := i + 1
		switch {
		case s.Has(i, "insert", "into"), s.Has(i, "delete", "from"), s.Has(i, "merge", "into"), s.Has(i, "truncate", "table"):
			at++
		case s.Has(i, "update"), s.Has(i, "truncate"), isTruncate && s.Has(i, ","), s.Has(i, "copy") && s.After("from") > 0:
		default:
			continue
		}
		if s.Has(at, "only") {
			at++
		}
		if at < len(s) {
			all = append(all, at)
		}
	}
	return all
}

// isAt reports whether a statement has the name of the table at an index.
func (t unprotected) isAt(s sqltext.Lexemes, at int) bool {
	if s.Has(at+1, ".") {
		return at+2 < len(s) && nameOf(s[at]) == t.schema && nameOf(s[at+2]) == t.name
	}
	return t.isVisible && nameOf(s[at]) == t.name
}

func (c *Clone) unprotectedTables() []unprotected {
	tables, _ := c.unprotected.Load().([]unprotected)
	return tables
}

// rejectUnprotected returns a statement that fails if s writes an unprotected table, or else "".
func (c *Clone) rejectUnprotected(s sqltext.Lexemes) string {
	tables := c.unprotectedTables()
	for _, at := range targets(s) {
		if i := slices.IndexFunc(tables, func(t unprotected) bool { return t.isAt(s, at) }); i >= 0 {
			return earlyRejection(fmt.Sprintf("a write to %s.%s was rejected, %s", tables[i].schema, tables[i].name, foreignRemedy))
		}
	}
	return ""
}
