package text

import (
	"cmp"
	"net/url"
	"regexp"
	"slices"
	"strconv"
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

	// loginOfDSN matches USER:PASSWORD@ before tcp(HOST) or /DATABASE, as Go's driver for MySQL has it.
	loginOfDSN = Regexp(`((?:^|[\s='"])[\w.-]+:)(/?[^\s/'"$](?:` + shellQuote + `|[^\s'"]|\b'\b)*)(@(?:[\w-]+\(|/))`)

	// loginOfRedis matches redis://PASSWORD@. Other clients take that for a user.
	loginOfRedis = Regexp(`((?:redis|valkey)s?://)([^\s:'"$?][^\s:'"?]*)(@[^\s/'"@]*(?:[\s/'"]|$))`)

	// passwordParameter matches password=, sslpassword=, PGPASSWORD= and so on, with a value. The value may be in quotes.
	passwordParameter = Regexp(`(?i)((?:password|passwd|[?&;]pwd)=)(?:` +
		`(` + shellQuote + `)[^'\n]*` + shellQuote +
		`|(')(?:[^'\\\s]|\\.)(?:[^'\\\n]|\\.)*'` +
		`|(\\")[^"\n]*\\"` +
		`|(")[^"\s,:}\]][^"\n]*"` +
		`|(?:` + shellQuote + `|\\[^\s"]|[^\s&;'"\\])+)`)
)

var (
	// secretLabel matches the end of a text after which a secret follows, as in TOKEN=, "password": " --password or -p.
	secretLabel = Regexp(`(?i)(?:(?:token|key|secret|pass(?:w|phrase|_|\d|\b)|pwd|credential|authorization)\w*["'\\]*\s*[:=]>?|-(?:token|secret|api-key|pass(?:word)?) |bearer |password |identified by )[\s"'\\]*$` +
		`|(?:^|[\s'"])(?-i:-p['"]?|(?:-u|--user) ['"]?[^\s:]*:)$`)

	// keyLabel matches a label such as ROUTING_KEY=, and has its name.
	keyLabel = Regexp(`(?i)([\w.-]*key\w*)["'\\]*\s*[:=]>?[\s"'\\]*$`)

	// shortFlag matches a flag of one letter, which its value may follow without a space.
	shortFlag = Regexp(`(?:^|[\s'"])-[A-Za-z]$`)

	// plainWord matches a secret that may be an ordinary word, too.
	plainWord = Regexp(`^[a-z]{1,12}$`)

	// tinyWord matches a secret that any text has by chance.
	tinyWord = Regexp(`^\w{1,3}$`)

	// restOfFileName matches what follows a word in the name of a file, as in billing.py or billing/main.go.
	restOfFileName = Regexp(`^[\w/-]*\.[a-z]{1,5}\b`)

	// ellipsis matches where a text was shortened.
	ellipsis = Regexp(`"? ?\.\.\.`)
)

const (
	// maxLabel is how many bytes before a secret may be its label.
	maxLabel = 64
	// minPart is the length from which a part of a secret is hidden: a line of it, or what is left after it was shortened.
	minPart = 8
)

// A Redactor removes secrets from text. The nil Redactor knows no secrets, and removes the passwords in URLs.
type Redactor struct {
	secrets []string
	public  []string   // see Public
	names   []string   // see Names
	many    *SecretSet // see With
}

// NewRedactor returns a Redactor that also removes these secrets. It ignores empty ones.
func NewRedactor(secrets ...string) *Redactor {
	r := new(Redactor)
	for _, s := range secrets {
		if s == "" {
			continue
		}
		quoted := strconv.Quote(s)
		r.secrets = append(r.secrets, s, url.QueryEscape(s), quoted[1:len(quoted)-1], strings.ReplaceAll(s, "'", `'\''`), strings.ReplaceAll(s, "'", `'"'"'`))
		for line := range strings.Lines(s) { // a report indents each line
			if line = strings.TrimSpace(line); len(line) >= minPart {
				r.secrets = append(r.secrets, line)
			}
		}
	}
	r.secrets = longestFirst(r.secrets)
	return r
}

// longestFirst sorts secrets, because one may contain another.
func longestFirst(secrets []string) []string {
	slices.SortFunc(secrets, func(a, b string) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) })
	return slices.Compact(secrets)
}

// Public returns a Redactor that hides a secret only after a label such as password= if it is one of these words. To hide the user
// of postgres:postgres would show what the password is.
func (r *Redactor) Public(words ...string) *Redactor {
	return &Redactor{r.secrets, slices.Concat(r.public, words), r.names, r.many}
}

// Names returns a Redactor that does not hide these names of topics, groups, tables and files, even if a secret is one of them or a part of
// one, as with ROUTING_KEY=order_events. It hides a name only where that stands as a password.
func (r *Redactor) Names(names ...string) *Redactor {
	return &Redactor{r.secrets, r.public, slices.Concat(r.names, names), r.many}
}

// With returns a Redactor whose Learn also finds the values of a set, and which has the names that the set has so far.
func (r *Redactor) With(many *SecretSet) *Redactor {
	return &Redactor{r.secrets, r.public, slices.Concat(r.names, many.Names()), many}
}

// Learn returns a Redactor that also hides everywhere what one of some texts gives away as a secret, unless that is an ordinary word.
func (r *Redactor) Learn(texts ...string) *Redactor {
	var found []string
	for _, s := range texts {
		found = append(found, slices.DeleteFunc(SecretsIn(s), IsOrdinary)...)
		found = append(found, r.many.shownIn(s)...)
	}
	return &Redactor{longestFirst(slices.Concat(r.secrets, NewRedactor(found...).secrets)), r.public, r.names, r.many}
}

// Redact is for a text of the user or the program. It writes *** for the password of a URL, for the value of a field such as password, and for a secret.
// A short one, or a plain word, stays if it is a part of a longer word. Quotes stay balanced, so a shell command is still one.
func (r *Redactor) Redact(s string) string {
	return hideSecretFields(r.redact(s, func(string, int, int) bool { return true }))
}

// RedactSentences is Redact for a text of ours. A secret that may be one of our words is hidden only where the text quotes something.
// Otherwise the password "record" would give "1 *** was lost", which is hard to read and shows the password.
func (r *Redactor) RedactSentences(s string) string { return r.redact(s, isQuoted) }

// redact asks isUsers whether the bytes from start to end of a text come from the user or the program.
func (r *Redactor) redact(s string, isUsers func(s string, start, end int) bool) string {
	if r != nil {
		for _, secret := range r.secrets {
			s = r.hide(s, secret, isUsers)
		}
	}
	s = hideMySQLPasswords(s)
	s = hideMatches(s, userinfo(), "${1}"+redacted+"@")
	s = hideMatches(s, loginOfDSN(), "${1}"+redacted+"${3}")
	s = hideMatches(s, loginOfRedis(), "${1}"+redacted+"${3}")
	const quote = "${2}${3}${4}${5}"
	return hideMatches(s, passwordParameter(), "${1}"+quote+redacted+quote)
}

// standIn matches what our advice and the user's settings have in place of a password, with what follows it in a match.
var standIn = Regexp(`^["']?(?:PASSWORD|\{\w+\.password\})(?:["'.,]?$|@)`)

// hideMatches replaces each match of a pattern, whose first group is the text before a password.
func hideMatches(s string, pattern *regexp.Regexp, template string) string {
	var hidden []byte
	done := 0
	for _, at := range pattern.FindAllStringSubmatchIndex(s, -1) {
		if !standIn().MatchString(s[at[3]:at[1]]) {
			hidden, done = pattern.ExpandString(append(hidden, s[done:at[0]]...), template, s, at), at[1]
		}
	}
	return string(hidden) + s[done:]
}

// hide removes one secret from a text.
func (r *Redactor) hide(s, secret string, isUsers func(s string, start, end int) bool) string {
	if !strings.Contains(s, secret[:min(len(secret), minPart)]) && !strings.Contains(secret, s[:min(len(s), minPart)]) {
		return s // it has not even a part, and a report has too many texts to search the names for each
	}
	names := slices.DeleteFunc(slices.Clone(r.names), func(name string) bool { return !strings.Contains(name, secret) })
	isPublic := slices.Contains(r.public, secret) || tinyWord().MatchString(secret)
	isWord := mayBeOurWord(secret)
	s = replaceWhere(s, secret, func(start int) bool {
		end := start + len(secret)
		if (isPublic || mayBeInWord(secret)) && !isWordAt(s, secret, start) {
			return false
		}
		if slices.ContainsFunc(names, func(name string) bool { return isInName(s, secret, start, name) }) {
			return endsWithPasswordLabel(s[:start])
		}
		if isPublic {
			return endsWithLabel(s[:start])
		}
		if !isWord || endsWithLabel(s[:start]) {
			return true
		}
		return isUsers(s, start, end) && !restOfFileName().MatchString(s[end:])
	})
	if isPublic || len(names) > 0 {
		return s
	}
	return replaceParts(s, secret)
}

// mayBeInWord reports whether a secret may be a part of a longer word by chance.
func mayBeInWord(secret string) bool { return len(secret) < minPart || plainWord().MatchString(secret) }

// replaceParts hides what is left of a secret in a text that was cut.
func replaceParts(s, secret string) string {
	if mayBeInWord(secret) {
		return replaceShortened(s, secret)
	}
	return replaceRest(replaceShortened(s, secret), secret)
}

// isInName reports whether a text has a name around the secret at start.
func isInName(s, secret string, start int, name string) bool {
	for offset := range min(start, len(name)-len(secret)) + 1 {
		if strings.HasPrefix(s[start-offset:], name) {
			return true
		}
	}
	return false
}

// RedactCommand returns the words of a command without secrets. A secret that is a plain word, such as test, is hidden only after
// a label, because elsewhere it is probably the name of a file or a topic.
func (r *Redactor) RedactCommand(words []string) []string {
	r = r.Public(slices.DeleteFunc(slices.Clone(r.secrets), func(s string) bool { return !plainWord().MatchString(s) })...)
	all := make([]string, len(words))
	for i, word := range words {
		all[i] = r.Redact(word)
		if i > 0 && slices.Contains(r.secrets, word) && endsWithLabel(words[i-1]+" ") {
			all[i] = redacted
		}
	}
	return all
}

func endsWithLabel(s string) bool { return secretLabel().MatchString(s[max(0, len(s)-maxLabel):]) }

// endsWithPasswordLabel is endsWithLabel, except for a label such as ROUTING_KEY=.
func endsWithPasswordLabel(s string) bool {
	if m := keyLabel().FindStringSubmatch(s[max(0, len(s)-maxLabel):]); m != nil {
		return IsSecretField(m[1], "")
	}
	return endsWithLabel(s)
}

// replaceWhere hides a secret at each start for which hides reports true.
func replaceWhere(s, secret string, hides func(start int) bool) string {
	var b strings.Builder
	done := 0
	for from := 0; ; {
		i := strings.Index(s[from:], secret)
		if i < 0 {
			return b.String() + s[done:]
		}
		start := from + i
		from = start + 1
		if hides(start) {
			b.WriteString(s[done:start] + redacted)
			from, done = start+len(secret), start+len(secret)
		}
	}
}

// isWordAt reports whether the word at start is no part of a longer one.
func isWordAt(s, word string, start int) bool {
	begins := !joins(s[:start], word) || shortFlag().MatchString(s[max(0, start-len(" -p")):start])
	return begins && !joins(word, s[start+len(word):])
}

// replaceShortened hides the beginning of a secret at the end of a text that was shortened.
func replaceShortened(s, secret string) string {
	if len(secret) <= minPart || !strings.Contains(s, secret[:minPart]) {
		return s
	}
	for _, at := range slices.Backward(ellipsis().FindAllStringIndex(s, -1)) {
		for n := min(at[0], len(secret)); n >= minPart && at[0] <= len(s); n-- {
			if strings.HasSuffix(s[:at[0]], secret[:n]) {
				s = s[:at[0]-n] + redacted + s[at[0]:]
				break
			}
		}
	}
	return s
}

// replaceRest hides the end of a secret at the beginning of some lines, as in the end of a long output.
func replaceRest(s, secret string) string {
	if len(s) < minPart {
		return s
	}
	if i := strings.Index(secret, s[:minPart]); i > 0 && strings.HasPrefix(s, secret[i:]) && strings.Contains(s, "\n") {
		return redacted + s[len(secret)-i:]
	}
	return s
}

// joins reports whether a word goes on from the end of a to the start of b.
func joins(a, b string) bool {
	inWord := func(r rune, _ int) bool { return r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r) }
	return inWord(utf8.DecodeLastRuneInString(a)) && inWord(utf8.DecodeRuneInString(b))
}
