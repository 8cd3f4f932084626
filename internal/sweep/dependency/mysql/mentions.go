package mysql

import (
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/sqltext"
)

// This file finds the names of databases in a statement. In a.b, the name a is a database where a table belongs, and else a table.
// A database often has a table of its own name.

// A mention is a token that names a database.
type mention struct {
	at        int
	use       use
	isRoutine bool // the statement calls the name that follows
}

// A use is what a statement does with the database that it mentions.
type use int

const (
	reads   use = iota
	changed     // it may be changed
	unknown     // the name is not where a table belongs, and the statement has no table of that name
)

// A level is the state of a statement within one pair of parentheses.
type level struct {
	isQuery bool // its tables are only read
	inList  bool // of tables, so a comma begins another
	hasJoin bool
	expects bool // the next name is that of a table or a routine
}

var (
	// beforeName precede the name of one object, and beforeList a list of tables.
	beforeName = []string{"into", "references", "to", "as", "rename", "call", "trigger", "procedure", "function", "event", "handler", "describe"}
	beforeList = []string{"table", "tables", "view", "sequence"}
	// verbs begin a statement that writes the tables which follow.
	verbs = []string{"insert", "replace", "update", "delete", "truncate", "create", "alter", "drop", "load"}
	// modifiers may come between such a word and the name.
	modifiers = []string{"low_priority", "high_priority", "delayed", "quick", "ignore", "if", "not", "exists", "lateral"}
	afterList = []string{"where", "set", "group", "order", "having", "limit", "window", "values", "value", "union", "returning", "duplicate"}
)

// pass returns the level after the token at an index, which is no parenthesis.
func (l level) pass(s sqltext.Lexemes, i int, isOutermost bool) level {
	expected, isFunction := l.expects, s.Has(i+1, "(")
	l.expects = false
	switch {
	case s.Has(i-1, ".") || s.Has(i+1, "."): // a name may be spelled as a keyword
	case s.Has(i, "select"):
		l = level{isQuery: true}
	case s.HasOneOf(i, verbs...) && !s.HasOneOf(i-1, "key", "for", "on") && (!isFunction || s.Has(i, "update")):
		l = level{inList: true, expects: true}
	case s.Has(i, "from") && (l.isQuery || isOutermost), s.Has(i, "using") && !isFunction, s.HasOneOf(i, beforeList...) && !l.isQuery:
		l.inList, l.expects = true, true
	case s.HasOneOf(i, "join", "straight_join"):
		l.hasJoin, l.expects = true, l.inList
	case s.Has(i, ","):
		l.expects = l.inList
	case s.Has(i, "on"): // in CREATE TRIGGER, CREATE INDEX and GRANT
		l.expects = !l.hasJoin
	case s.Has(i, "like"):
		l.expects = l.inList && !l.hasJoin && !l.isQuery
	case s.HasOneOf(i, beforeName...), s.Has(i-1, "value", "for"), s.Has(i, "table"):
		l.expects = true
	case s.HasOneOf(i, modifiers...):
		l.expects = expected
	case s.HasOneOf(i, afterList...):
		l.inList = false
	}
	return l
}

// mentions returns the tokens of one statement that name a database.
func mentions(s sqltext.Lexemes) (all []mention) {
	if m, ok := databaseStatement(s); ok {
		return []mention{m}
	}
	unqualified := map[string]bool{} // the names that stand without a dot after them, among which are the tables and their aliases
	for i, token := range s {
		if name := nameOf(token); name != "" && !s.Has(i+1, ".") {
			unqualified[strings.ToLower(name)] = true
		}
	}
	var n nesting
	for i := range s {
		isQualifier := s.Has(i+1, ".") && !s.Has(i-1, ".") && nameOf(s[i]) != ""
		isColumnOrRoutine := isQualifier && s.HasOneOf(i+3, ".", "(") // as in db.t.c and db.f()
		switch {
		case s.Has(i+1, ".", "*") && !s.Has(i-1, "on"): // a table, as in DELETE a.* FROM a. Only GRANT and REVOKE have ON db.*
		case isQualifier && (n.expects || isColumnOrRoutine):
			all = append(all, mention{at: i, use: n.useOf(s, i), isRoutine: s.Has(i-1, "call") || !n.expects && s.Has(i+3, "(")})
		case isQualifier && !unqualified[strings.ToLower(nameOf(s[i]))]:
			all = append(all, mention{at: i, use: unknown})
		}
		n.advance(s, i)
	}
	return append(all, shownDatabase(s)...)
}

// A nesting is the current level of a statement, with the levels of the parentheses around it.
type nesting struct {
	level
	outer []level
}

// advance moves past the token at an index.
func (n *nesting) advance(s sqltext.Lexemes, i int) {
	switch {
	case s.Has(i, "("):
		beginsWithTable := s.HasOneOf(i-1, "nextval", "setval", "lastval") || s.Has(i+1, "like")
		inner := level{expects: beginsWithTable}
		if n.expects && n.inList && !s.Has(i-1, "on") { // a join in parentheses
			inner = n.level
		}
		n.expects = false
		n.outer, n.level = append(n.outer, n.level), inner
	case s.Has(i, ")") && len(n.outer) > 0:
		n.level, n.outer = n.outer[len(n.outer)-1], n.outer[:len(n.outer)-1]
	case s.Has(i-1, "(", "like"): // in CREATE TABLE a (LIKE db.b), the table is still to come
	default:
		n.level = n.pass(s, i, len(n.outer) == 0)
	}
}

// useOf returns the use of the database at an index.
func (l level) useOf(s sqltext.Lexemes, i int) use {
	isColumn := s.Has(i+3, ".")
	isView := s.HasOneOf(0, "create", "alter") && s.After("view") > 0 && s.After("view") < s.After("select") // can be written to
	switch {
	case s.HasOneOf(0, "show", "describe", "desc"), s.HasOneOf(i-1, "references", "like") && l.expects, isColumn:
		return reads
	case l.expects && l.isQuery && !isView && !s.Has(i-2, "value", "for"):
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
			return m, m.at < len(s)
		}
	}
	return m, false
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
			return []mention{{at: i + 1}}
		}
	}
	return nil
}
