package fault

import (
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

type tokenKind uint8

const (
	wordToken tokenKind = iota
	quotedToken
	commaToken
	equalsToken
	endToken
)

type token struct {
	kind   tokenKind
	text   string // without quotes
	offset int    // in bytes from 0
}

// isWord reports whether the token is a word, quoted or not.
func (t token) isWord() bool { return t.kind == wordToken || t.kind == quotedToken }

// endsWord reports whether r ends a word that is not quoted.
func endsWord(r rune) bool {
	return r == ',' || r == '=' || r == '"' || unicode.IsSpace(r)
}

// lex splits the text of a rule into tokens. The last one is an endToken.
func lex(text string) ([]token, error) {
	if len(text) > MaxRuleLength {
		return nil, tooLongError(text)
	}
	var tokens []token
	for at := 0; ; {
		at += len(text[at:]) - len(strings.TrimLeftFunc(text[at:], unicode.IsSpace))
		if rest := strings.TrimSpace(text[at:]); rest == "" || rest == ";" {
			return append(tokens, token{kind: endToken, offset: at}), nil
		}
		t, size, err := lexOne(text, at)
		if err != nil {
			return nil, err
		}
		tokens = append(tokens, t)
		at += size
	}
}

// lexOne returns the token at an offset, and its size in bytes.
func lexOne(text string, at int) (token, int, error) {
	rest := text[at:]
	switch rest[0] {
	case ',':
		return token{commaToken, ",", at}, 1, nil
	case '=':
		return token{equalsToken, "=", at}, 1, nil
	case '"':
		return lexQuoted(text, at)
	case ';':
		if len(rest) == 1 || endsWord(firstRune(rest[1:])) {
			return token{}, 0, &SyntaxError{
				Rule: text, Word: ";", Offset: at,
				Problem: `unexpected ";"`, Want: "one rule, with spaces between its keys",
			}
		}
	}
	if closing := closingQuotes(rest); closing != "" {
		return lexOtherQuotes(text, at, closing)
	}
	size := strings.IndexFunc(rest, endsWord)
	if size < 0 {
		size = len(rest)
	}
	if size < len(rest) && rest[size] == '"' {
		return token{}, 0, &SyntaxError{
			Rule: text, Word: rest[:size], Offset: at,
			Problem: "a quote inside a word", Want: "the whole value in quotes",
		}
	}
	size = len(strings.TrimSuffix(rest[:size], ";"))
	return token{wordToken, rest[:size], at}, size, nil
}

func firstRune(s string) rune {
	r, _ := utf8.DecodeRuneInString(s)
	return r
}

// otherQuotes maps the quotes that shells, word processors and other languages have to those that may close them.
var otherQuotes = map[rune]string{
	'\'': "'", '‘': "’", '’': "’", '‚': "‘’", '“': `”“"`, '”': "”", '„': `“”"`, '«': "»", '»': "«", '「': "」",
}

// closingQuotes returns the quotes that may end a word, or "" if it does not begin with one of otherQuotes.
func closingQuotes(word string) string { return otherQuotes[firstRune(word)] }

// lexOtherQuotes returns a value in one of otherQuotes. It has no escapes. A quote within a word is an apostrophe.
func lexOtherQuotes(text string, at int, closing string) (token, int, error) {
	rest := text[at:]
	start := utf8.RuneLen(firstRune(rest))
	for i, r := range rest {
		if i < start || !strings.ContainsRune(closing, r) {
			continue
		}
		end := i + utf8.RuneLen(r)
		if next := firstRune(rest[end:]); end == len(rest) || endsWord(next) || next == ';' {
			return token{quotedToken, rest[start:i], at}, end, nil
		}
	}
	return token{}, 0, &SyntaxError{
		Rule: text, Word: rest, Offset: at,
		Problem: "a quoted value without an end", Want: `a value such as "my app"`,
	}
}

// lexQuoted returns a value in double quotes, with the escapes of a Go string.
func lexQuoted(text string, at int) (token, int, error) {
	quoted, err := strconv.QuotedPrefix(text[at:])
	if err != nil {
		return token{}, 0, &SyntaxError{
			Rule: text, Word: text[at:], Offset: at, Problem: "a quoted value without an end, or with a bad escape",
			Want: `a value such as "my app", with \" for a quote and \\ for a backslash`,
		}
	}
	value, _ := strconv.Unquote(quoted) // valid, because QuotedPrefix returned it
	return token{quotedToken, value, at}, len(quoted), nil
}

// tooLongError returns the error for a text that is longer than MaxRuleLength.
func tooLongError(text string) error {
	const shown = 60
	return &SyntaxError{
		Rule: strings.ToValidUTF8(text[:shown], "") + "...", Offset: MaxRuleLength,
		Problem: "a rule of " + strconv.Itoa(len(text)) + " bytes",
		Want:    "no more than " + strconv.Itoa(MaxRuleLength),
	}
}
