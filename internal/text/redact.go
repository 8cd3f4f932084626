package text

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

const redacted = "***"

// shellQuote is a single quote within a word in single quotes, in both usual spellings.
const shellQuote = `(?:'\\''|'"'"')`

var (
	// userinfo matches up to the last @ of the authority, as parsers of URLs do.
	userinfo = Regexp(`(://[^\s:/?#'"]*:)(?:` + shellQuote + `|[^\s/'"]|\b'\b)+@`)

	// passwordParameter matches password=, sslpassword=, PGPASSWORD= and so on, with a value. The value may be in quotes.
	passwordParameter = Regexp(`(?i)((?:password|passwd|[?&;]pwd)=)(?:` +
		`(` + shellQuote + `)[^'\n]*` + shellQuote +
		`|(')(?:[^'\\\s]|\\.)(?:[^'\\\n]|\\.)*'` +
		`|(\\")[^"\n]*\\"` +
		`|(")[^"\s,:}\]][^"\n]*"` +
		`|(?:` + shellQuote + `|\\[^\s"]|[^\s&;'"\\])+)`)
)

// A Redactor removes passwords from text. The nil Redactor knows no secrets, and removes those in URLs.
type Redactor struct{ secrets []string }

// NewRedactor returns a Redactor that also removes these secrets. It ignores empty ones.
func NewRedactor(secrets ...string) *Redactor {
	r := new(Redactor)
	for _, s := range secrets {
		if s != "" {
			r.secrets = append(r.secrets, s, url.QueryEscape(s), strings.ReplaceAll(s, "'", `'\''`), strings.ReplaceAll(s, "'", `'"'"'`))
		}
	}
	// The longest is first, because it may contain another.
	slices.SortFunc(r.secrets, func(a, b string) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) })
	r.secrets = slices.Compact(r.secrets)
	return r
}

// Redact writes *** for the password of a URL, for the value of password=, and for a secret that is not a part of a
// longer word. Quotes stay balanced, so a shell command is still one.
func (r *Redactor) Redact(s string) string {
	if r != nil {
		for _, secret := range r.secrets {
			s = replaceWord(s, secret)
		}
	}
	s = userinfo().ReplaceAllString(s, "${1}"+redacted+"@")
	const quote = "${2}${3}${4}${5}"
	return passwordParameter().ReplaceAllString(s, "${1}"+quote+redacted+quote)
}

func replaceWord(s, word string) string {
	var b strings.Builder
	done := 0
	for from := 0; ; {
		i := strings.Index(s[from:], word)
		if i < 0 {
			return b.String() + s[done:]
		}
		start, end := from+i, from+i+len(word)
		if from = start + 1; !joins(s[:start], word) && !joins(word, s[end:]) {
			b.WriteString(s[done:start] + redacted)
			from, done = end, end
		}
	}
}

// joins reports whether a word goes on from the end of a to the start of b.
func joins(a, b string) bool {
	inWord := func(r rune, _ int) bool { return r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r) }
	return inWord(utf8.DecodeLastRuneInString(a)) && inWord(utf8.DecodeRuneInString(b))
}
