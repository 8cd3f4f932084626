package mysql

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/sqltext"
	"github.com/fencepostmq/fencepost/internal/text"
)

var (
	chores   = []string{"set", "show", "use", "describe", "desc", "deallocate", "kill"}
	catalog  = []string{"information_schema", "performance_schema"}
	harmless = []string{
		"select", "from", "dual", "limit", "as", "cast", "char", "character", "set", "collate", "version", "now", "database", "schema",
		"user", "current_user", "connection_id", "last_insert_id", "convert_tz", "is", "not", "null",
	}
	changes    = []string{"insert", "update", "delete", "replace", "load"}
	otherWrite = []string{"truncate", "call", "do", "execute", "create", "alter", "drop", "rename", "commit", "xa"}
	txnParts   = map[string]database.TxnPart{"begin": database.Begins, "start": database.Begins, "commit": database.Commits, "rollback": database.Aborts}
)

// Dialect reads the queries of MySQL and MariaDB. escapes is false with NO_BACKSLASH_ESCAPES.
func Dialect(escapes bool) sqltext.Dialect {
	return sqltext.Dialect{Lexer: lexer(escapes), IsChore: isChore, Writes: writes, Part: txnPart}
}

func isChore(words []string) bool {
	if words[0] != "select" {
		return slices.Contains(chores, words[0]) && !slices.Contains(words, "for") // as in SET @id = (SELECT ... FOR UPDATE)
	}
	for i, w := range words {
		if !slices.Contains(harmless, w) && words[i-1] != "as" {
			return sqltext.HasAny(words, catalog)
		}
	}
	return true
}

func writes(words []string) bool {
	switch words[0] {
	case "with", "set":
		return sqltext.HasAny(words, changes)
	case "select": // without a table it calls a function
		return !slices.Contains(words, "from")
	}
	return slices.Contains(changes, words[0]) || slices.Contains(otherWrite, words[0])
}

func txnPart(words []string) database.TxnPart {
	if words[0] == "xa" && len(words) > 1 {
		words = words[1:]
	}
	if sqltext.HasAny(words, []string{"to", "atomic"}) { // a savepoint, or a block of MariaDB
		return ""
	}
	return txnParts[words[0]]
}

// countsRows reports whether the server's number of rows is about a statement. After a CALL it is only that of the procedure's last step.
func countsRows(s sqltext.Statement) bool {
	first, _, _ := strings.Cut(s.Shape, " ")
	return first == "select" || first == "with" || slices.Contains(changes, first)
}

var autocommitOn = text.Regexp(`(?i)^set .*autocommit ?= ?(\?|on|true)$`)

// turnsOnAutocommit reports whether a statement does that, which commits an open transaction.
func turnsOnAutocommit(s sqltext.Statement) bool {
	return s.Shape == "" && s.Constants != "0 " && autocommitOn().MatchString(s.Text)
}
