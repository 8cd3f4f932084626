package mysql

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/sqltext"
	"github.com/fencepostmq/fencepost/internal/text"
)

func isNameByte(c byte) bool { return sqltext.IsWordByte(c) || c == '$' }

// lexer reads the text in /*! */ as the server does, as a part of the statement. A text in double quotes is a constant.
func lexer(escapes bool) sqltext.Lexer {
	return func(s string) (sqltext.Kind, int) {
		if n := blankLength(s); n > 0 {
			return sqltext.Blank, n
		}
		switch c := s[0]; {
		case c == '\'' || c == '"':
			return sqltext.Constant, sqltext.QuoteEnd(s, 0, escapes)
		case c == '`':
			return sqltext.Word, sqltext.QuoteEnd(s, 0, false)
		case c == '@': // a variable may have dots
			return sqltext.Symbol, sqltext.Span(s, 1, func(c byte) bool { return isNameByte(c) || c == '.' || c == '@' })
		case isNameByte(c):
			return wordOrConstant(s, escapes)
		}
		return sqltext.Symbol, 1
	}
}

// blankLength returns the length of the space or the comment with which s begins, or 0.
func blankLength(s string) int {
	switch {
	case s[0] <= ' ':
		return 1
	case s[0] == '#' || strings.HasPrefix(s, "--") && (len(s) == 2 || s[2] <= ' '):
		return sqltext.Past(s, 0, "\n")
	case strings.HasPrefix(s, "/*!") || strings.HasPrefix(s, "/*M!"):
		return sqltext.Span(s, strings.IndexByte(s, '!')+1, sqltext.IsDigit)
	case strings.HasPrefix(s, "/*"):
		return sqltext.Past(s, 2, "*/")
	case strings.HasPrefix(s, "*/") && !strings.HasPrefix(s, "*/*"):
		return 2
	}
	return 0
}

var number = text.Regexp(`^(0x[[:xdigit:]]+|0b[01]+|\d+(\.\d*)?([eE][-+]?\d+)?)`)

// wordOrConstant reads a token that begins as a name does. A name may begin with a digit, and a text with its character set, as in x'0a'.
func wordOrConstant(s string, escapes bool) (sqltext.Kind, int) {
	n := sqltext.Span(s, 0, isNameByte)
	if sqltext.Span(s, 0, sqltext.IsDigit) == n && !strings.HasPrefix(s[n:], ".") { // the pattern is slow
		return sqltext.Constant, n
	}
	if sqltext.IsDigit(s[0]) {
		if length := len(number().FindString(s)); length >= n {
			return sqltext.Constant, length
		}
	}
	if isPrefix := n == 1 && strings.Contains("xXbBnN", s[:1]) || s[0] == '_'; isPrefix && strings.HasPrefix(s[n:], "'") {
		return sqltext.Constant, sqltext.QuoteEnd(s, n, escapes)
	}
	return sqltext.Word, n
}

// lexemes returns the tokens of a query that are no blanks. It leaves out the later rows of VALUES that need no edit, because a dump has millions.
func lexemes(sql string, escapes bool) (all sqltext.Lexemes) {
	at, depth, open, isRow := 0, 0, 0, false
	for kind, token := range lexer(escapes).Tokens(sql) {
		if kind != sqltext.Blank {
			all = append(all, sqltext.Lexeme{Kind: kind, Text: token, Start: at})
		}
		at += len(token)
		switch {
		case token == "(":
			depth++
			if depth == 1 {
				open = len(all) - 1
				isRow = all.HasOneOf(open-1, "values", "value") || isRow && all.Has(open-2, ")", ",")
			}
		case token == ")" && depth > 0:
			depth--
			isLaterRow := depth == 0 && isRow && all.Has(open-1, ",")
			if isLaterRow && !slices.ContainsFunc(all[open:], mayNeedEdit) {
				all = all[:open-1]
			}
		}
	}
	return all
}

// mayNeedEdit reports whether a token in a row may name a database or a lock, is a parameter, or ends a broken statement.
func mayNeedEdit(l sqltext.Lexeme) bool {
	return l.Text == "." || l.Text == "?" || l.Text == ";" || l.Kind == sqltext.Word && sqltext.IsOneOf(l.Text, lockFunctions)
}

// nameOf returns the identifier that a token stands for, or "". With ANSI_QUOTES a name may be in double quotes.
func nameOf(l sqltext.Lexeme) string {
	if q := l.Text[:1]; q == "`" || q == `"` {
		return strings.ReplaceAll(strings.TrimSuffix(l.Text[1:], q), q+q, q)
	}
	if l.Kind == sqltext.Word {
		return l.Text
	}
	return ""
}

// textOf returns the value of a text in quotes, and reports whether the token is one.
func textOf(l sqltext.Lexeme, escapes bool) (string, bool) {
	q := l.Text[:1]
	if q != "'" && q != `"` {
		return "", false
	}
	text := strings.TrimSuffix(l.Text[1:], q)
	if !strings.ContainsAny(text, q+`\`) {
		return text, true
	}
	pairs := []string{q + q, q}
	if escapes {
		pairs = append(pairs, `\\`, `\`, `\n`, "\n", `\r`, "\r", `\t`, "\t", `\b`, "\b", `\0`, "\x00", `\Z`, "\x1a", `\%`, `\%`, `\_`, `\_`, `\`, "")
	}
	return strings.NewReplacer(pairs...).Replace(text), true
}

// quoteText returns a text as a constant.
func quoteText(text string, escapes bool) string {
	if escapes {
		text = strings.ReplaceAll(text, `\`, `\\`)
	}
	return "'" + strings.ReplaceAll(text, "'", "''") + "'"
}
