package postgres

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/sqltext"
)

// This file rewrites the statements that would act outside a clone. A statement that must not run becomes one that raises an error,
// so the server keeps the transaction and the protocol in the state that any other error leaves.

// nameOf returns the identifier that a word stands for. PostgreSQL folds only the letters of ASCII.
func nameOf(l sqltext.Lexeme) string {
	if inner, isQuoted := strings.CutPrefix(l.Text, `"`); isQuoted {
		return strings.ReplaceAll(strings.TrimSuffix(inner, `"`), `""`, `"`)
	}
	return strings.Map(func(r rune) rune {
		if 'A' <= r && r <= 'Z' {
			return r | 0x20
		}
		return r
	}, l.Text)
}

// databases returns the names of the databases that a statement changes.
func databases(s sqltext.Lexemes) (names []sqltext.Lexeme) {
	at := -1
	switch {
	case s.Has(0, "alter", "database"):
		at = 2
	case (s.Has(0, "alter", "role") || s.Has(0, "alter", "user")) && s.Has(3, "in", "database"):
		at = 5
	default:
		at = objectsAt(s, "database")
	}
	for ; at > 0 && at < len(s); at += 2 {
		names = append(names, s[at])
		if !s.Has(at+1, ",") {
			break
		}
	}
	return names
}

// objectsAt returns the index of the first name if a GRANT or the like is on objects of a kind, or else -1.
func objectsAt(s sqltext.Lexemes, kind string) int {
	if !s.HasOneOf(0, "grant", "revoke", "comment", "security") {
		return -1
	}
	at := s.After("on", kind)
	if s.HasOneOf(at, "to", "from", ".", ",") { // a table or a schema has that name
		return -1
	}
	return at
}

// exposesForeignData reports whether a statement may leave a foreign table without its trigger, or install dblink.
func exposesForeignData(s sqltext.Lexemes) bool {
	if s.Has(0, "create", "extension") {
		return slices.ContainsFunc(s, func(l sqltext.Lexeme) bool { return nameOf(l) == "dblink" })
	}
	return s.Has(0, "create", "foreign", "table") || s.Has(0, "import", "foreign") || s.Has(0, "alter", "foreign", "table") ||
		s.Has(0, "alter", "table") && s.After("disable", "trigger") > 0
}

var (
	// confinedWords begin the statements that confineQuery reads.
	confinedWords = []string{"alter", "drop", "grant", "revoke", "comment", "security", "create", "import", "do", "prepare", "commit", "rollback", "copy", "reassign"}
	// blockWords precede a statement in PL/pgSQL.
	blockWords = []string{"begin", "then", "else", "loop"}
)

// confineQuery returns a query that acts on the clone where it names the user's database, and that fails where it would change the server
// or another database. It reads the body of a DO block, too, but no function.
func (c *Clone) confineQuery(sql string) string { return c.confine(sql, false) }

func (c *Clone) confine(sql string, isBlock bool) string {
	var out strings.Builder
	var s sqltext.Lexemes
	copied, at, isFirst := 0, 0, true
	firstWords := confinedWords
	if len(c.unprotectedTables()) > 0 || mayNameServerObject(sql) {
		firstWords = slices.Concat(confinedWords, queryWords)
	}
	finish := func() {
		if len(s) > 0 {
			out.WriteString(sql[copied:s[0].Start] + c.confineStatement(sql, s, isBlock))
			copied, s = s[len(s)-1].End(), nil
		}
	}
	for kind, token := range Dialect.Tokens(sql) {
		switch {
		case kind == sqltext.Blank:
		case token == ";":
			finish()
			isFirst = true
		case len(s) > 0 || isFirst && sqltext.IsOneOf(token, firstWords):
			s = append(s, sqltext.Lexeme{Kind: kind, Text: token, Start: at})
		default:
			isFirst = isBlock && sqltext.IsOneOf(token, blockWords)
		}
		at += len(token)
	}
	if finish(); copied == 0 {
		return sql
	}
	return out.String() + sql[copied:]
}

func (c *Clone) confineStatement(sql string, s sqltext.Lexemes, isInBlock bool) string {
	text := sql[s[0].Start:s[len(s)-1].End()]
	if !c.source.allowsForeignWrites {
		if kept := c.keepServer(sql, s); kept != "" {
			return kept
		}
	}
	switch {
	case namesPrepared(s):
		return sql[s[0].Start:s[2].Start] + c.ownTransaction(s[2].Text)
	case sqltext.IsOneOf(s[0].Text, writingWords):
		return cmp.Or(c.rejectUnprotected(s), text)
	case s.Has(0, "alter", "system"):
		return rejection("ALTER SYSTEM was rejected, because it would change your server. Run it yourself before the sweep, and not in the program")
	case s.Has(0, "drop", "database"):
		return rejection("DROP DATABASE was rejected, because it would drop a real database. Each run begins with a new copy, so let the program skip it")
	case s.Has(0, "alter", "database") && s.Has(3, "rename"):
		return rejection("ALTER DATABASE RENAME was rejected, because your database and its copy must keep their names")
	case exposesForeignData(s) && !c.source.allowsForeignWrites: // one statement, because Parse takes no more
		return block("BEGIN EXECUTE " + dollarQuote(text) + "; " + protectStatement + "; END")
	case s.Has(0, "do") && !isInBlock:
		return c.confineBlock(sql, s)
	}
	names := databases(s)
	if slices.ContainsFunc(names, func(l sqltext.Lexeme) bool { return nameOf(l) != c.name && nameOf(l) != c.source.Name() }) {
		return rejection("a change of another database was rejected, because only the database of the URL has a copy")
	}
	return s.Replace(sql, func(l sqltext.Lexeme) string {
		if slices.Contains(names, l) {
			return quote(c.name)
		}
		return l.Text
	})
}

// confineBlock confines a DO statement. Only the server knows the text that EXECUTE gets, so the server checks what that has done.
func (c *Clone) confineBlock(sql string, s sqltext.Lexemes) string {
	confined := s.Replace(sql, func(l sqltext.Lexeme) string { return c.confineBody(l.Text) })
	executes := func(l sqltext.Lexeme) bool { return strings.Contains(strings.ToLower(l.Text), "execute") }
	if c.source.allowsForeignWrites || !slices.ContainsFunc(s, executes) {
		return confined
	}
	return c.rejectIfShared(confined, "an EXECUTE that changes a role or your own database")
}

// confineBody confines a token of a DO statement if it has dollar quotes.
func (c *Clone) confineBody(token string) string {
	if token[0] != '$' {
		return token
	}
	body, _, isClosed := unquote(token)
	if confined := c.confine(body, true); isClosed && confined != body {
		return dollarQuote(confined)
	}
	return token
}

// dollarQuote returns a text as a constant.
func dollarQuote(text string) string {
	tag := "$fencepost"
	for strings.Contains(text, tag) {
		tag += fmt.Sprint("_", len(text))
	}
	return tag + "$" + text + tag + "$"
}

func block(body string) string { return "DO " + dollarQuote(body) }

// raise returns the statement of PL/pgSQL that fails with a message of the sweep.
func raise(message string) string {
	return "RAISE insufficient_privilege USING MESSAGE = " + dollarQuote(rejectedPrefix+message)
}

func rejection(message string) string { return block("BEGIN " + raise(message) + "; END") }

// earlyRejection replaces a statement that may have parameters. It fails as early as Parse, because it lacks those that a client would bind.
// The message must end with allowRemedy.
func earlyRejection(message string) string {
	return "SELECT " + dollarQuote(rejectedPrefix+message) + "::int"
}

// whyRejected returns a sentence for an error that confineQuery or Protect has caused, and "" for any other.
func (c *Clone) whyRejected(e *pgproto3.ErrorResponse) string {
	if why, ok := strings.CutPrefix(e.Message, rejectedPrefix); ok && e.Code == noPrivilege {
		return why
	}
	if _, quoted, _ := strings.Cut(e.Message, rejectedPrefix); e.Code == invalidText && strings.Contains(quoted, allowRemedy) {
		why, _, _ := strings.Cut(quoted, allowRemedy)
		return why + allowRemedy
	}
	if e.Routine == "postgresExecForeignTruncate" && e.Code == wrongState && !c.source.allowsForeignWrites {
		return "a TRUNCATE was rejected, " + foreignRemedy
	}
	return ""
}
