package upstream

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/fencepostmq/fencepost/internal/text"
)

// A property is a setting in a file.
type property struct {
	name  string // "" if the setting is missing
	value string // may be secret, so errors do not have it
	line  int
}

// A properties file in the format of Java.
type properties struct {
	file   string
	values map[string]property // by the value in names
	prefix string              // of the first setting that is known without it
	errs   []error
}

func (f *properties) errorAt(line int, format string, args ...any) {
	f.errs = append(f.errs, fmt.Errorf("%s:%d: %w", f.file, line, fmt.Errorf(format, args...)))
}

// Limits of a properties file, which has no nesting.
const (
	maxFileSize = 1 << 20
	maxErrors   = 100
)

// parse reads all settings. Those that have nothing to do with connections are ignored, so that the file of a
// producer can be used.
func (f *properties) parse(data []byte) {
	source, err := text.Normalize(data)
	if at, ok := errors.AsType[*text.Error](err); ok {
		f.errorAt(at.Line, "%s", at.Problem)
		return
	}
	lines := strings.Split(source, "\n")
	for i := 0; i < len(lines) && len(f.errs) < maxErrors; i++ {
		first := i + 1
		line := trimmed(lines[i])
		if line == "" || line[0] == '#' || line[0] == '!' {
			continue
		}
		var joined strings.Builder
		for ; continues(line) && i+1 < len(lines); i++ {
			joined.WriteString(line[:len(line)-1])
			line = trimmed(lines[i+1])
		}
		f.parseSetting(joined.String()+line, first)
	}
}

// trimmed returns a line without the spaces around it. A line that is not UTF-8 is ISO-8859-1, as in Java.
func trimmed(line string) string {
	if !utf8.ValidString(line) {
		line = text.FromLatin1(line)
	}
	return strings.TrimSpace(line)
}

func (f *properties) parseSetting(setting string, line int) {
	name, value := cut(setting)
	if known, ok := names[name]; ok {
		value, err := unescape(value)
		if err != nil {
			f.errorAt(line, "%s: %w", name, err)
		}
		if known != "" {
			f.values[known] = property{name, value, line}
		}
	} else if s := suggest(name); s != "" {
		if len(name) > len(s)+2 { // the = may be missing before a password
			name = name[:len(s)] + "..."
		}
		f.errorAt(line, "unknown setting %q; did you mean %q?", name, s)
	} else if f.prefix == "" {
		f.prefix = prefixOf(name)
	}
}

// prefixOf returns what comes before a known name, such as "spring.kafka.properties.", or "".
func prefixOf(name string) string {
	for i, r := range name {
		if r == '.' && len(name)-i < 100 && names[name[i+1:]] != "" {
			return name[:i+1]
		}
	}
	return ""
}

// unused returns the problem of a file of which fencepost uses nothing, or nil.
func (f *properties) unused() *Problem {
	if len(f.values) > 0 {
		return nil
	}
	try := "a file with the settings of a Kafka client, such as security.protocol"
	if f.prefix != "" {
		try = fmt.Sprintf("the settings without %.100q before their names", f.prefix)
	}
	return &Problem{f.file + " has no setting that fencepost uses", try}
}

func (f *properties) err() error { return errors.Join(f.errs...) }

var sortedNames = slices.Sorted(maps.Keys(names))

// suggest returns the setting that a misspelt one was probably meant to be, or "". A name with more parts is a
// setting of its own, such as sasl.oauthbearer.scope.claim.name or producer.ssl.key.location.
func suggest(name string) string {
	s := text.Suggest(name, sortedNames)
	if names[s] == "" || strings.Count(name, ".") > strings.Count(s, ".") {
		return ""
	}
	return s
}

// continues reports whether a line ends with a backslash that is not escaped.
func continues(line string) bool {
	return (len(line)-len(strings.TrimRight(line, `\`)))%2 == 1
}

// cut splits a line at the first =, : or space.
func cut(line string) (name, value string) {
	i := strings.IndexFunc(line, func(r rune) bool { return r == '=' || r == ':' || unicode.IsSpace(r) })
	if i < 0 {
		return line, ""
	}
	value = strings.TrimSpace(line[i:])
	if value != "" && (value[0] == '=' || value[0] == ':') {
		value = strings.TrimSpace(value[1:])
	}
	return line[:i], value
}

// unescape replaces escape sequences. Java ignores the backslash of an unknown one, and librdkafka knows none. So
// these are errors.
func unescape(value string) (string, error) {
	var b strings.Builder
	for {
		before, after, found := strings.Cut(value, `\`)
		b.WriteString(before)
		if !found {
			return b.String(), nil
		}
		if after == "" {
			return "", errors.New("nothing follows the backslash at the end")
		}
		c := after[0]
		value = after[1:]
		if i := strings.IndexByte("tnrf", c); i >= 0 {
			c = "\t\n\r\f"[i]
		} else if c == 'u' {
			r, rest, err := unescapeRune(value)
			if err != nil {
				return "", err
			}
			b.WriteRune(r)
			value = rest
			continue
		} else if !strings.ContainsRune(`\:=#! "'`, rune(c)) {
			return "", errors.New(`a single backslash: want \\ for a backslash, or / in the name of a file`)
		}
		b.WriteByte(c)
	}
}

// unescapeRune returns the character whose digits follow \u. Java writes some as two such sequences.
func unescapeRune(digits string) (r rune, rest string, err error) {
	unit := func(s string) (rune, bool) {
		n, err := strconv.ParseUint(s[:min(4, len(s))], 16, 16)
		return rune(n), err == nil && len(s) >= 4
	}
	r, ok := unit(digits)
	if !ok {
		return 0, "", errors.New(`invalid \u: want four hexadecimal digits after it`)
	}
	if !utf16.IsSurrogate(r) {
		return r, digits[4:], nil
	}
	rest, found := strings.CutPrefix(digits[4:], `\u`)
	second, ok := unit(rest)
	if r = utf16.DecodeRune(r, second); !found || !ok || r == utf8.RuneError {
		return 0, "", errors.New(`invalid \u: half of a surrogate pair`)
	}
	return r, rest[4:], nil
}
