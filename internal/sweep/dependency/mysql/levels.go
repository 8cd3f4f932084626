package mysql

import "github.com/fencepostmq/fencepost/internal/sweep/dependency/sqltext"

// This file finds the positions at which a table or a routine belongs, in any kind of statement.

// A level is the state of a statement within one pair of parentheses.
type level struct {
	isQuery bool // its tables are only read
	inQuery bool // this level or one around it is a query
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
)

// pass returns the level after the token at an index, which is no parenthesis.
func (l level) pass(s sqltext.Lexemes, i int, isOutermost bool) level {
	expected, isFunction := l.expects, s.Has(i+1, "(")
	l.expects = false
	switch {
	case s.Has(i-1, ".") || isQualifier(s, i): // a name may be spelled as a keyword
	case s.Has(i, "select"):
		l = level{isQuery: true, inQuery: true}
	case s.Has(i-1, "for", "update") && l.isQuery: // a lock; elsewhere FOR ends SET STATEMENT
	case s.HasOneOf(i, beforeList...) && i+1 < len(s) && nameOf(s[i+1]) == "": // a column, as in SET sequence = 1
	case s.HasOneOf(i, "view", "sequence") && s.HasOneOf(i-1, beforeOperand...): // the same in THEN sequence ELSE
	case s.HasOneOf(i, verbs...) && !s.HasOneOf(i-1, "key", "on") && (!isFunction || s.Has(i, "update")):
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
	case s.Has(i-1, "for"): // USE INDEX FOR ORDER BY does not end a list of tables
	case l.endsList(s, i):
		l.inList = false
	}
	return l
}

// endsList reports whether the token at an index ends a list of tables. A keyword that is not reserved may be a column, as in
// JOIN b ON a.id = value, crm.c. So it counts only with the rest of its clause.
func (l level) endsList(s sqltext.Lexemes, i int) bool {
	switch {
	case s.Has(i, "value", "("), s.Has(i, "duplicate", "key"):
		return true
	case s.Has(i, "window"):
		return s.Has(i+2, "as", "(")
	case s.Has(i, "returning"):
		joinsTargets := !l.isQuery && (l.hasJoin || s.HasOneOf(i+1, ",", "join")) // such a statement has no RETURNING
		return !joinsTargets
	}
	return s.HasOneOf(i, "where", "set", "group", "order", "having", "limit", "values", "union")
}

// levelsOf returns the level before each token.
func levelsOf(s sqltext.Lexemes) []level {
	var n nesting
	levels := make([]level, len(s))
	for i := range s {
		levels[i] = n.level
		n.advance(s, i)
	}
	return levels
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
		inner := level{expects: beginsWithTable, inQuery: n.inQuery}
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
