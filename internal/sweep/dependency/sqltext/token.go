// Package sqltext reads the text of SQL statements as far as the proxy needs it: their tables, columns and constants, and their part of a
// transaction. It checks no syntax, and each dialect brings its own tokens.
package sqltext

import (
	"iter"
	"slices"
	"strings"
)

// A Kind is that of a token.
type Kind int

const (
	Blank Kind = iota // also a comment
	Constant
	Word
	Symbol // also a parameter
)

// A Lexer returns the kind and the length of the token with which a text begins. The text is not empty.
type Lexer func(string) (Kind, int)

// Tokens returns all tokens of a text.
func (next Lexer) Tokens(sql string) iter.Seq2[Kind, string] {
	return func(yield func(Kind, string) bool) {
		for rest := sql; rest != ""; {
			kind, n := next(rest)
			if !yield(kind, rest[:n]) {
				return
			}
			rest = rest[n:]
		}
	}
}

func IsDigit(c byte) bool { return '0' <= c && c <= '9' }

func IsWordByte(c byte) bool {
	return IsDigit(c) || 'a' <= c|0x20 && c|0x20 <= 'z' || c == '_' || c >= 0x80
}

// Span returns the first index from start on whose byte is not in a class.
func Span(s string, start int, class func(byte) bool) int {
	for start < len(s) && class(s[start]) {
		start++
	}
	return start
}

// Past returns the index after the first occurrence of end from start on, or the length of s.
func Past(s string, start int, end string) int {
	if i := strings.Index(s[start:], end); i >= 0 {
		return start + i + len(end)
	}
	return len(s)
}

// QuoteEnd returns the index after the quoted text that begins at start.
func QuoteEnd(s string, start int, escapes bool) int {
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

// A Lexeme is a token that is no blank, with its position in the query.
type Lexeme struct {
	Kind  Kind
	Text  string
	Start int
}

func (l Lexeme) End() int { return l.Start + len(l.Text) }

// Lexemes are those of one statement.
type Lexemes []Lexeme

// Has reports whether some keywords begin at an index.
func (s Lexemes) Has(at int, keywords ...string) bool {
	isSame := func(l Lexeme, k string) bool { return strings.EqualFold(l.Text, k) }
	return at >= 0 && at+len(keywords) <= len(s) && slices.EqualFunc(s[at:at+len(keywords)], keywords, isSame)
}

// HasOneOf reports whether one of some keywords is at an index.
func (s Lexemes) HasOneOf(at int, keywords ...string) bool {
	return at >= 0 && at < len(s) && IsOneOf(s[at].Text, keywords)
}

// After returns the index after the first occurrence of some keywords, or -1.
func (s Lexemes) After(keywords ...string) int {
	for i := range s {
		if s.Has(i, keywords...) {
			return i + len(keywords)
		}
	}
	return -1
}

// CutSettings splits off SET STATEMENT ... FOR, which MariaDB's drivers put before a statement that has a timeout.
func (s Lexemes) CutSettings() (settings, statement Lexemes) {
	statement = s
	for statement.Has(0, "set", "statement") && !statement.HasOneOf(2, "=", ":") { // a routine may have a variable of that name
		end := statement.After("for")
		if end < 0 {
			break
		}
		statement = statement[end:]
	}
	return s[:len(s)-len(statement)], statement
}

// Replace returns the text of a statement with other tokens, and with its own blanks.
func (s Lexemes) Replace(sql string, with func(Lexeme) string) string {
	var out strings.Builder
	copied := s[0].Start
	for _, l := range s {
		out.WriteString(sql[copied:l.Start] + with(l))
		copied = l.End()
	}
	return out.String()
}

// IsOneOf reports whether a token is one of some keywords, in any case.
func IsOneOf(token string, keywords []string) bool {
	return slices.ContainsFunc(keywords, func(k string) bool { return strings.EqualFold(k, token) })
}
