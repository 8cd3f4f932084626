package httpfile

import (
	"encoding/json"
	"strings"
)

// This file finds the named values in a body of any format, which need not be valid. It uses no regular expression, because those take seconds for
// a large response.

// A format says how a body has its fields.
type format struct {
	separator string
	// field returns the field at a separator, with its value as written. The value is a prefix of what follows skip bytes of after.
	field  func(before, after string) (name, value string, skip int)
	decode func(string) string
}

var (
	jsonFormat      = format{":", jsonField, unquote}
	formFormat      = format{"=", formField, unescape}
	multipartFormat = format{`; name="`, multipartField, strings.TrimSpace}
	xmlFormat       = format{">", xmlElement, strings.TrimSpace}
)

// fields returns the names and values in a body, as written. It reads each byte a few times at most.
func (f format) fields(body string) func(yield func(name, value string) bool) {
	return func(yield func(name, value string) bool) {
		for rest := body; ; {
			before, after, ok := strings.Cut(rest, f.separator)
			if !ok {
				return
			}
			name, value, skip := f.field(body[:len(body)-len(rest)+len(before)], after)
			rest = after[skip+len(value):]
			if name != "" && value != "" && !yield(name, value) {
				return
			}
		}
	}
}

// cutName cuts a name such as user[password] from the end of s.
func cutName(s string) (before, name string) {
	i := len(s)
	for i > 0 && isInName(s[i-1]) {
		i--
	}
	return s[:i], s[i:]
}

func isInName(c byte) bool {
	return 'a' <= c|0x20 && c|0x20 <= 'z' || '0' <= c && c <= '9' || c == '_' || c == '.' || c == '-' || c == '%' || c == '[' || c == ']'
}

// minNumber is the number of digits from which a number may be a secret, such as a PIN.
const minNumber = 4

// jsonField returns a string without its quotes, or a number.
func jsonField(before, after string) (name, value string, skip int) {
	before, isQuoted := strings.CutSuffix(strings.TrimSpace(before[max(0, len(before)-maxName):]), `"`)
	before, name = cutName(before)
	if !isQuoted || !strings.HasSuffix(before, `"`) {
		return "", "", 0
	}
	for skip < len(after) && after[skip] <= ' ' {
		skip++
	}
	end := skip
	for end < len(after) && '0' <= after[end] && after[end] <= '9' {
		end++
	}
	if end-skip >= minNumber {
		return name, after[skip:end], skip
	}
	if !strings.HasPrefix(after[skip:], `"`) {
		return "", "", skip
	}
	for end = skip + 1; end < len(after) && after[end] != '"'; end++ {
		if after[end] == '\\' {
			end++
		}
	}
	return name, after[skip+1 : min(end, len(after))], skip + 1
}

// maxName is the length of the longest name of a field in JSON.
const maxName = 256

func unquote(value string) string {
	if strings.Contains(value, `\`) {
		_ = json.Unmarshal([]byte(`"`+value+`"`), &value) // an invalid one stays as it is
	}
	return value
}

func formField(before, after string) (name, value string, skip int) {
	before, name = cutName(before)
	if before != "" && !strings.ContainsAny(before[len(before)-1:], "?&#") {
		return "", "", 0
	}
	return unescape(name), upTo(after, "&# \t\r\n"), 0
}

func multipartField(_, after string) (name, value string, skip int) {
	name = upTo(after, `"`)
	headers, content, ok := strings.Cut(after, "\r\n\r\n")
	if !ok || !strings.HasPrefix(headers[min(len(name), len(headers)):]+"\r", "\"\r") { // it is a file
		return "", "", len(headers)
	}
	return name, upTo(content, "\r\n"), len(after) - len(content)
}

func xmlElement(before, after string) (name, value string, skip int) {
	before, name = cutName(before)
	if prefix, hasPrefix := strings.CutSuffix(before, ":"); hasPrefix {
		before, _ = cutName(prefix)
	}
	if !strings.HasSuffix(before, "<") {
		return "", "", 0
	}
	value = upTo(after, "<")
	if !strings.HasPrefix(after[len(value):], "</") {
		return "", "", len(value)
	}
	return name, value, 0
}

// upTo returns what s has before the first of some characters.
func upTo(s, characters string) string {
	if i := strings.IndexAny(s, characters); i >= 0 {
		return s[:i]
	}
	return s
}
