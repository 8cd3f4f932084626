package postgres

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/sqltext"
)

var (
	chores   = []string{"set", "reset", "show", "discard", "deallocate", "listen", "unlisten"}
	catalog  = []string{"pg_type", "pg_namespace", "pg_settings", "pg_class", "information_schema"}
	harmless = []string{
		"select", "as", "pg_catalog", "version", "now", "set_config",
		"current_setting", "current_schema", "current_database", "current_catalog", "current_user",
	}
	changes    = []string{"insert", "update", "delete", "merge"}
	otherWrite = []string{"truncate", "call", "do", "execute", "create", "alter", "drop", "notify", "commit", "end"}
)

func isChore(words []string) bool {
	if words[0] != "select" && words[0] != "with" {
		return slices.Contains(chores, words[0])
	}
	return sqltext.HasAny(words, catalog) || !slices.ContainsFunc(words, func(w string) bool { return !slices.Contains(harmless, w) })
}

func writes(words []string) bool {
	switch words[0] {
	case "with":
		return sqltext.HasAny(words, changes)
	case "select": // without a table it calls a function
		return !slices.Contains(words, "from")
	case "copy":
		return !slices.Contains(words, "to")
	}
	return slices.Contains(changes, words[0]) || slices.Contains(otherWrite, words[0])
}

// nextToken returns the kind and the length of the token with which s begins.
func nextToken(s string) (sqltext.Kind, int) {
	switch c := s[0]; {
	case c <= ' ':
		return sqltext.Blank, 1
	case strings.HasPrefix(s, "--"):
		return sqltext.Blank, sqltext.Span(s, 2, func(c byte) bool { return c != '\n' && c != '\r' })
	case strings.HasPrefix(s, "/*"):
		return sqltext.Blank, commentEnd(s)
	case c == '\'':
		return sqltext.Constant, sqltext.QuoteEnd(s, 0, false)
	case c|0x20 == 'e' && strings.HasPrefix(s[1:], "'"):
		return sqltext.Constant, sqltext.QuoteEnd(s, 1, true)
	case c == '"':
		return sqltext.Word, sqltext.QuoteEnd(s, 0, false)
	case sqltext.IsDigit(c):
		return sqltext.Constant, sqltext.Span(s, 0, func(c byte) bool { return sqltext.IsWordByte(c) || c == '.' })
	case sqltext.IsWordByte(c):
		return sqltext.Word, sqltext.Span(s, 0, func(c byte) bool { return sqltext.IsWordByte(c) || c == '$' })
	case c == '$':
		n := sqltext.Span(s, 1, sqltext.IsWordByte)
		if strings.HasPrefix(s[n:], "$") && !sqltext.IsDigit(s[1]) {
			return sqltext.Constant, sqltext.Past(s, n+1, s[:n+1])
		}
		return sqltext.Symbol, n
	}
	return sqltext.Symbol, 1
}

// commentEnd returns the length of the comment with which s begins. Comments nest.
func commentEnd(s string) int {
	depth := 0
	for i := 0; i+1 < len(s); i++ {
		switch s[i : i+2] {
		case "/*":
			depth++
			i++
		case "*/":
			depth--
			i++
		}
		if depth == 0 {
			return i + 1
		}
	}
	return len(s)
}

var (
	txnParts = map[string]database.TxnPart{
		"begin": database.Begins, "start": database.Begins, "commit": database.Commits, "end": database.Commits, "rollback": database.Aborts, "abort": database.Aborts,
	}
	// Dialect reads the queries of PostgreSQL.
	Dialect = sqltext.Dialect{Lexer: nextToken, IsChore: isChore, Writes: writes, Part: txnPart}
)

func txnPart(words []string) database.TxnPart {
	if slices.Contains(words, "to") { // a savepoint
		return ""
	}
	return txnParts[words[0]]
}

// readStatement reads the text of a query, which may have several statements.
func readStatement(sql string, readers readerNames) sqltext.Statement {
	s := Dialect.Read(sql)
	s.Writes = s.Writes || s.Shape != "" && readers.callsWriter(sql)
	return s
}
