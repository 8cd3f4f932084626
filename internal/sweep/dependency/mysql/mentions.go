package mysql

import (
	"maps"
	"strings"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/sqltext"
)

// This file finds the names of databases in a statement. In a.b, the name a counts as a database that is changed, unless the statement
// is known to only read there, or b is known to be a column. A database often has a table of its own name.

// A mention is a token that names a database.
type mention struct {
	at        int
	use       use
	isRoutine bool // the statement calls the name that follows
}

// A use is what a statement does with the database that it mentions.
type use int

const (
	changed use = iota // it may be changed
	reads
)

// A scope has what is known about the names of one statement.
type scope struct {
	s        sqltext.Lexemes
	levels   []level
	names    map[string]bool // that may be tables, aliases or variables, in lower case
	earlier  map[string]bool // the same of the statements before it
	onlyRead func() map[int]bool
	isView   bool // it defines one, and a program can write through a view
}

// mentions returns the tokens of one statement that name a database. earlier has the names in the query so far, and gets those of s.
func mentions(s sqltext.Lexemes, earlier map[string]bool) (all []mention) {
	if m, ok := databaseStatement(s); ok {
		all = append(all, m)
	}
	c := newScope(s, earlier)
	for i := range s {
		if isQualifier(s, i) && !c.isColumn(i) {
			all = append(all, mention{at: i, use: c.useOf(i), isRoutine: c.isRoutine(i)})
		}
	}
	maps.Copy(earlier, c.names)
	return append(all, shownDatabase(s)...)
}

func newScope(s sqltext.Lexemes, earlier map[string]bool) *scope {
	c := &scope{s: s, levels: levelsOf(s), earlier: earlier, names: map[string]bool{"new": true, "old": true}} // the rows of a trigger
	c.onlyRead = sync.OnceValue(func() map[int]bool { return sqltext.OnlyRead(s) })
	c.isView = s.HasOneOf(0, "create", "alter") && s.After("view") > 0 && s.After("view") < s.After("select")
	for i, token := range s {
		mayBeTable := !s.Has(i-1, ".") || i >= 2 && (c.levels[i-2].expects || c.levels[i-2].isQuery)
		if mayBeTable && !s.Has(i+1, ".") {
			c.names[strings.ToLower(nameOf(token))] = true
		}
	}
	return c
}

// isQualifier reports whether the token at an index is the first part of a name with dots.
func isQualifier(s sqltext.Lexemes, i int) bool {
	if !s.Has(i+1, ".") || s.Has(i-1, ".") || i+2 == len(s) {
		return false
	}
	if s[i].End() == s[i+1].Start {
		return nameOf(s[i]) != ""
	}
	if s.HasOneOf(i, "select", "from", "join", "update", "into", "table", "set", "where", "on", "and", "or", "by") {
		return false // a name may begin with a dot, as in FROM .orders, and these words are reserved
	}
	isFraction := nameOf(s[i+2]) == "" && sqltext.IsDigit(s[i+2].Text[0]) // as in THEN .5
	return !isFraction && nameOf(s[i]) != ""
}

// isColumn reports whether the name a.b at an index is known to be a column of the table or alias a.
func (c *scope) isColumn(i int) bool {
	s := c.s
	if s.Has(i+2, "*") {
		return !s.Has(i-1, "on") // only GRANT and REVOKE have ON db.*
	}
	if c.levels[i].expects || s.HasOneOf(i+3, ".", "(") { // as in db.t.c and db.f()
		return false
	}
	if !c.names[strings.ToLower(nameOf(s[i]))] {
		return false
	}
	return c.levels[i].inQuery || beginsOperand(s, i)
}

// beforeOperand are the keywords that a column or a variable may follow outside a query.
var beforeOperand = []string{
	"set", "where", "on", "by", "returning", "and", "or", "xor", "not", "between", "like", "rlike", "regexp", "escape", "div", "mod",
	"case", "when", "then", "else", "interval", "binary", "from", "for", "in", "leading", "trailing", "both", "match", "default",
	"if", "elseif", "elsif", "while", "until", "return", "do", "limit", "begin", "loop", "reverse", "column", "add", "change", "modify",
}

// beginsOperand reports whether an expression may begin at an index.
func beginsOperand(s sqltext.Lexemes, i int) bool {
	if i == 0 || s[i-1].Kind == sqltext.Symbol {
		return true
	}
	return s.HasOneOf(i-1, beforeOperand...) || s.Has(i-2, "key", "update")
}

func (c *scope) isRoutine(i int) bool {
	return c.s.Has(i-1, "call") || !c.levels[i].expects && c.s.Has(i+3, "(")
}

// useOf returns the use of the database at an index.
func (c *scope) useOf(i int) use {
	s, l := c.s, c.levels[i]
	switch {
	case c.isRoutine(i):
		return changed
	case s.Has(i-2, "value", "for"), s.Has(i+3, ".", "nextval"): // a sequence advances
		return changed
	case s.Has(i+3, "."): // a column, whose table has its own mention
		return reads
	case s.HasOneOf(0, "show", "describe", "desc"), s.HasOneOf(i-1, "explain", "references", "like"):
		return reads
	case s.Has(i-2, "type", "of"), s.Has(i+3, "%"): // a variable gets the type of a column or a row
		return reads
	case c.isView:
		return changed
	case l.isQuery, l.inQuery && !l.expects:
		return reads
	case l.expects && c.onlyRead()[i]: // as in UPDATE t JOIN crm.rates r SET t.a = r.a
		return reads
	case l.expects || !beginsOperand(s, i):
		return changed
	case s.HasOneOf(i+2, "nextval", "currval"): // of a sequence in the copy, with sql_mode=ORACLE
		return reads
	case c.earlier[strings.ToLower(nameOf(s[i]))] && !s.HasOneOf(0, "create", "alter"): // a field, after DECLARE r ROW TYPE OF orders
		return reads
	}
	return changed
}

// databaseStatement reads USE, and the statements that create, change or drop a database.
func databaseStatement(s sqltext.Lexemes) (m mention, ok bool) {
	if s.Has(0, "use") {
		return mention{at: 1, use: changed}, len(s) > 1
	}
	for i := range s {
		if s.HasOneOf(i, "create", "replace", "alter", "drop") && s.HasOneOf(i+1, "database", "schema") && !s.Has(0, "alter", "table") {
			m = mention{at: i + 2, use: changed}
			for s.HasOneOf(m.at, "if", "not", "exists") {
				m.at++
			}
			if s.Has(0, "show") {
				m.use = reads
			}
			lacksName := s.Has(i, "alter") && isDatabaseOption(s, m.at) // it alters the current database, which is the clone
			return m, m.at < len(s) && !lacksName
		}
	}
	return m, false
}

// isDatabaseOption reports whether an option of ALTER DATABASE begins at an index.
func isDatabaseOption(s sqltext.Lexemes, i int) bool {
	reserved, others := []string{"default", "character", "char", "collate", "read"}, []string{"charset", "comment", "encryption", "upgrade"}
	if s.HasOneOf(i, others...) { // it is a name in ALTER DATABASE comment CHARACTER SET utf8mb4
		return !s.HasOneOf(i+1, reserved...) && !s.HasOneOf(i+1, others...)
	}
	return s.HasOneOf(i, reserved...)
}

// shownDatabase returns the database in SHOW TABLES FROM db, or in SHOW COLUMNS FROM t FROM db.
func shownDatabase(s sqltext.Lexemes) []mention {
	if !s.Has(0, "show") {
		return nil
	}
	skipsTable := false
	for i := 1; i+1 < len(s) && !s.HasOneOf(i, "where", "like"); i++ {
		switch {
		case s.HasOneOf(i, "columns", "fields", "index", "indexes", "keys") && !s.HasOneOf(i-1, "from", "in"):
			skipsTable = true
		case !s.HasOneOf(i, "from", "in"):
		case skipsTable:
			skipsTable = false
		default:
			return []mention{{at: i + 1, use: reads}}
		}
	}
	return nil
}
