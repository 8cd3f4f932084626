package postgres

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"
)

// This file rewrites the statements that would act outside a clone. A statement that must not run becomes one that raises an error,
// so the server keeps the transaction and the protocol in the state that any other error leaves.

// A lexeme is a token that is no blank, with its position in the query.
type lexeme struct {
	text  string
	start int
}

func (l lexeme) end() int { return l.start + len(l.text) }

// name returns the identifier that a word stands for. PostgreSQL folds only the letters of ASCII.
func (l lexeme) name() string {
	if inner, isQuoted := strings.CutPrefix(l.text, `"`); isQuoted {
		return strings.ReplaceAll(strings.TrimSuffix(inner, `"`), `""`, `"`)
	}
	return strings.Map(func(r rune) rune {
		if 'A' <= r && r <= 'Z' {
			return r | 0x20
		}
		return r
	}, l.text)
}

// lexemes are those of one statement.
type lexemes []lexeme

// has reports whether some keywords begin at an index.
func (s lexemes) has(at int, keywords ...string) bool {
	return at+len(keywords) <= len(s) && slices.EqualFunc(s[at:at+len(keywords)], keywords, func(l lexeme, k string) bool { return strings.EqualFold(l.text, k) })
}

// after returns the index after the first occurrence of some keywords, or -1.
func (s lexemes) after(keywords ...string) int {
	for i := range s {
		if s.has(i, keywords...) {
			return i + len(keywords)
		}
	}
	return -1
}

// databases returns the names of the databases that a statement changes.
func (s lexemes) databases() (names []lexeme) {
	at := -1
	switch {
	case s.has(0, "alter", "database"):
		at = 2
	case (s.has(0, "alter", "role") || s.has(0, "alter", "user")) && s.has(3, "in", "database"):
		at = 5
	case s.has(0, "grant") || s.has(0, "revoke") || s.has(0, "comment") || s.has(0, "security"):
		at = s.after("on", "database")
		if at > 0 && (s.has(at, "to") || s.has(at, "from") || s.has(at, ".") || s.has(at, ",")) { // a table or a schema has that name
			at = -1
		}
	}
	for ; at > 0 && at < len(s); at += 2 {
		names = append(names, s[at])
		if !s.has(at+1, ",") {
			break
		}
	}
	return names
}

// exposesForeignTable reports whether a statement may leave a foreign table without its trigger.
func (s lexemes) exposesForeignTable() bool {
	return s.has(0, "create", "foreign", "table") || s.has(0, "import", "foreign") || s.has(0, "alter", "foreign", "table") ||
		s.has(0, "alter", "table") && s.after("disable", "trigger") > 0
}

var (
	// confinedWords begin the statements that Confine reads.
	confinedWords = []string{"alter", "drop", "grant", "revoke", "comment", "security", "create", "import", "do"}
	// blockWords precede a statement in PL/pgSQL.
	blockWords = []string{"begin", "then", "else", "loop"}
)

func isOneOf(token string, keywords []string) bool {
	return slices.ContainsFunc(keywords, func(k string) bool { return strings.EqualFold(k, token) })
}

// Confine returns a query that acts on the clone where it names the user's database, and that fails where it would change the server
// or another database. It reads the body of a DO block, too, but not the text that EXECUTE gets, and no function.
func (c *Clone) Confine(sql string) string { return c.confine(sql, false) }

func (c *Clone) confine(sql string, isBlock bool) string {
	var out strings.Builder
	var s lexemes
	copied, at, isFirst := 0, 0, true
	firstWords := confinedWords
	if len(c.unprotectedTables()) > 0 {
		firstWords = slices.Concat(confinedWords, writingWords)
	}
	finish := func() {
		if len(s) > 0 {
			out.WriteString(sql[copied:s[0].start] + c.confineStatement(sql, s, isBlock))
			copied, s = s[len(s)-1].end(), nil
		}
	}
	for kind, token := range tokens(sql) {
		switch {
		case kind == blank:
		case token == ";":
			finish()
			isFirst = true
		case len(s) > 0 || isFirst && isOneOf(token, firstWords):
			s = append(s, lexeme{token, at})
		default:
			isFirst = isBlock && isOneOf(token, blockWords)
		}
		at += len(token)
	}
	if finish(); copied == 0 {
		return sql
	}
	return out.String() + sql[copied:]
}

func (c *Clone) confineStatement(sql string, s lexemes, isInBlock bool) string {
	text := sql[s[0].start:s[len(s)-1].end()]
	switch {
	case isOneOf(s[0].text, writingWords):
		return cmp.Or(c.rejectUnprotected(s), text)
	case s.has(0, "alter", "system"):
		return rejection("ALTER SYSTEM was rejected, because it would change your server. Run it yourself before the sweep, and not in the program")
	case s.has(0, "drop", "database"):
		return rejection("DROP DATABASE was rejected, because it would drop a real database. Each run begins with a new clone, so let the program skip it")
	case s.has(0, "alter", "database") && s.has(3, "rename"):
		return rejection("ALTER DATABASE RENAME was rejected, because your database and its clone must keep their names")
	case s.exposesForeignTable() && !c.AllowsForeignWrites: // one statement, because Parse takes no more
		return "DO " + dollarQuote("BEGIN EXECUTE "+dollarQuote(text)+"; "+protectStatement+"; END")
	case s.has(0, "do") && !isInBlock:
		return s.replace(sql, func(l lexeme) string { return c.confineBody(l.text) })
	}
	names := s.databases()
	if slices.ContainsFunc(names, func(l lexeme) bool { return l.name() != c.Name && l.name() != c.source.Database() }) {
		return rejection("a change of another database was rejected, because only the database of the URL has a clone")
	}
	return s.replace(sql, func(l lexeme) string {
		if slices.Contains(names, l) {
			return quote(c.Name)
		}
		return l.text
	})
}

// confineBody confines a token of a DO statement if it has dollar quotes.
func (c *Clone) confineBody(token string) string {
	if token[0] != '$' {
		return token
	}
	tag := token[:past(token, 1, "$")]
	body, isClosed := strings.CutSuffix(token[len(tag):], tag)
	if confined := c.confine(body, true); isClosed && confined != body {
		return dollarQuote(confined)
	}
	return token
}

// replace returns the text of a statement with other tokens, and with its own blanks.
func (s lexemes) replace(sql string, with func(lexeme) string) string {
	var out strings.Builder
	copied := s[0].start
	for _, l := range s {
		out.WriteString(sql[copied:l.start] + with(l))
		copied = l.end()
	}
	return out.String()
}

// dollarQuote returns a text as a constant.
func dollarQuote(text string) string {
	tag := "$fencepost"
	for strings.Contains(text, tag) {
		tag += fmt.Sprint("_", len(text))
	}
	return tag + "$" + text + tag + "$"
}

func rejection(message string) string {
	return "DO " + dollarQuote("BEGIN RAISE insufficient_privilege USING MESSAGE = '"+rejectedPrefix+message+"'; END")
}

// WhyRejected returns a sentence for an error that Confine or Protect has caused, and "" for any other.
func (c *Clone) WhyRejected(e *pgproto3.ErrorResponse) string {
	if why, ok := strings.CutPrefix(e.Message, rejectedPrefix); ok && e.Code == noPrivilege {
		return why
	}
	if _, quoted, _ := strings.Cut(e.Message, rejectedPrefix); e.Code == invalidText && strings.Contains(quoted, foreignRemedy) {
		why, _, _ := strings.Cut(quoted, foreignRemedy)
		return why + foreignRemedy
	}
	if e.Routine == "postgresExecForeignTruncate" && e.Code == wrongState && !c.AllowsForeignWrites {
		return "a TRUNCATE was rejected, " + foreignRemedy
	}
	return ""
}
