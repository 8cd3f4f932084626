package postgres

import (
	"iter"
	"slices"
	"strings"
)

const (
	// maxShapeWords is the number of different words that tell statements apart.
	maxShapeWords = 32
	// maxStatement is the number of bytes of a statement's text that are returned.
	maxStatement = 1024
	// maxConstants is the number of bytes of a statement's constants that are returned.
	maxConstants = 64 << 10
)

// A Statement is what the text of a query says.
type Statement struct {
	// Shape is the same whatever the values, and however many rows the query lists. It is "" for the queries with which
	// drivers and pools set up and check a connection, because these come at no fixed moment.
	Shape  string
	Text   string // has ? for each constant, and no comments
	Writes bool
	Ends   bool // it is only COMMIT or ROLLBACK

	Constants  string  // separated by spaces
	Txn        TxnPart // "" unless it begins or ends a transaction
	LeavesOpen bool    // a transaction that it has begun
}

// A TxnPart says what a query does in the transaction of its connection.
type TxnPart string

// The parts.
const (
	Begins  TxnPart = "begins"
	Inside  TxnPart = "inside"
	Commits TxnPart = "commits"
	Aborts  TxnPart = "aborts"
)

var txnParts = map[string]TxnPart{"begin": Begins, "start": Begins, "commit": Commits, "end": Commits, "rollback": Aborts, "abort": Aborts}

var (
	values   = []string{"null", "true", "false", "default"}
	chores   = []string{"set", "reset", "show", "discard", "deallocate", "listen", "unlisten"}
	catalog  = []string{"pg_type", "pg_namespace", "pg_settings", "pg_class", "information_schema"}
	harmless = []string{
		"select", "as", "pg_catalog", "version", "now", "set_config",
		"current_setting", "current_schema", "current_database", "current_catalog", "current_user",
	}
	changes    = []string{"insert", "update", "delete", "merge"}
	otherWrite = []string{"truncate", "call", "do", "execute", "create", "alter", "drop", "notify", "commit", "end"}
	endings    = []string{"commit", "end", "rollback", "abort"}
)

// ReadStatement reads the text of a query, which may have several statements.
func ReadStatement(sql string, readers Readers) (s Statement) {
	statements, text, constants := split(sql)
	var shape []string
	for _, words := range statements {
		if isChore(words) {
			continue
		}
		s.Writes = s.Writes || writes(words)
		s.Ends = len(statements) == 1 && slices.Contains(endings, words[0]) && !slices.Contains(words, "to")
		if part := txnParts[words[0]]; part != "" && !slices.Contains(words, "to") {
			if s.LeavesOpen = part == Begins; s.Txn == "" || s.Txn == Begins {
				s.Txn = part
			}
		}
		for _, w := range words {
			if len(shape) < maxShapeWords && isShapeWord(w) && !slices.Contains(shape, w) {
				shape = append(shape, w)
			}
		}
	}
	s.Writes = s.Writes || len(shape) > 0 && readers.callsWriter(sql)
	s.Shape, s.Text, s.Constants = strings.Join(shape, " "), text, constants
	return s
}

// isShapeWord leaves out values, and names that a driver numbers, such as those of savepoints.
func isShapeWord(w string) bool {
	return !strings.ContainsAny(w, "0123456789") && !slices.Contains(values, w)
}

func isChore(words []string) bool {
	if words[0] != "select" && words[0] != "with" {
		return slices.Contains(chores, words[0])
	}
	return hasAny(words, catalog) || !slices.ContainsFunc(words, func(w string) bool { return !slices.Contains(harmless, w) })
}

func hasAny(words, wanted []string) bool {
	return slices.ContainsFunc(words, func(w string) bool { return slices.Contains(wanted, w) })
}

func writes(words []string) bool {
	switch words[0] {
	case "with":
		return hasAny(words, changes)
	case "select": // without a table it calls a function
		return !slices.Contains(words, "from")
	case "copy":
		return !slices.Contains(words, "to")
	}
	return slices.Contains(changes, words[0]) || slices.Contains(otherWrite, words[0])
}

// split returns the words of each statement in lower case, the text without constants and comments, and the constants.
func split(sql string) (statements [][]string, text, constants string) {
	var out, found strings.Builder
	var words []string
	space := false
	for kind, token := range tokens(sql) {
		switch {
		case kind == blank:
			space = out.Len() > 0
			continue
		case kind == constant:
			if left := maxConstants - found.Len(); left > 0 {
				found.WriteString(token[:min(len(token), left)] + " ")
			}
			token = "?"
		case kind == word:
			words = append(words, strings.ToLower(strings.Trim(token, `"`)))
		case token == ";" && len(words) > 0:
			statements, words = append(statements, words), nil
		}
		if out.Len() < maxStatement {
			if space {
				out.WriteByte(' ')
			}
			out.WriteString(token[:min(len(token), maxStatement)])
		}
		space = false
	}
	if len(words) > 0 {
		statements = append(statements, words)
	}
	return statements, strings.TrimRight(out.String(), "; "), found.String()
}

type tokenKind int

const (
	blank tokenKind = iota // also a comment
	constant
	word
	symbol // also a parameter
)

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

func isWordByte(c byte) bool {
	return isDigit(c) || 'a' <= c|0x20 && c|0x20 <= 'z' || c == '_' || c >= 0x80
}

// span returns the first index from start on whose byte is not in a class.
func span(s string, start int, class func(byte) bool) int {
	for start < len(s) && class(s[start]) {
		start++
	}
	return start
}

// past returns the index after the first occurrence of end from start on, or the length of s.
func past(s string, start int, end string) int {
	if i := strings.Index(s[start:], end); i >= 0 {
		return start + i + len(end)
	}
	return len(s)
}

func tokens(sql string) iter.Seq2[tokenKind, string] {
	return func(yield func(tokenKind, string) bool) {
		for rest := sql; rest != ""; {
			kind, n := nextToken(rest)
			if !yield(kind, rest[:n]) {
				return
			}
			rest = rest[n:]
		}
	}
}

// nextToken returns the kind and the length of the token with which s begins.
func nextToken(s string) (tokenKind, int) {
	switch c := s[0]; {
	case c <= ' ':
		return blank, 1
	case strings.HasPrefix(s, "--"):
		return blank, span(s, 2, func(c byte) bool { return c != '\n' && c != '\r' })
	case strings.HasPrefix(s, "/*"):
		return blank, commentEnd(s)
	case c == '\'':
		return constant, quoteEnd(s, 0, false)
	case c|0x20 == 'e' && strings.HasPrefix(s[1:], "'"):
		return constant, quoteEnd(s, 1, true)
	case c == '"':
		return word, quoteEnd(s, 0, false)
	case isDigit(c):
		return constant, span(s, 0, func(c byte) bool { return isWordByte(c) || c == '.' })
	case isWordByte(c):
		return word, span(s, 0, func(c byte) bool { return isWordByte(c) || c == '$' })
	case c == '$':
		n := span(s, 1, isWordByte)
		if strings.HasPrefix(s[n:], "$") && !isDigit(s[1]) {
			return constant, past(s, n+1, s[:n+1])
		}
		return symbol, n
	}
	return symbol, 1
}

// quoteEnd returns the index after the quoted text that begins at start.
func quoteEnd(s string, start int, escapes bool) int {
	for i := start + 1; i < len(s); i++ {
		doubled := s[i] == s[start] && i+1 < len(s) && s[i+1] == s[start]
		if doubled || escapes && s[i] == '\\' {
			i++
		} else if s[i] == s[start] {
			return i + 1
		}
	}
	return len(s)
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
