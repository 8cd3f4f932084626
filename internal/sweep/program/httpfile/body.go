package httpfile

import (
	"cmp"
	"encoding/json"
	"mime"
	"os"
	"path/filepath"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

var (
	include = text.Regexp(`^<(@\S*)?\s+(\S.*)$`)
	// formSpace matches the spaces in a form that is written as "name = value &".
	formSpace = text.Regexp(`\s+([=&])\s*`)
	// document matches the beginning of JSON or XML, which some servers read whatever its Content-Type is.
	document = text.Regexp(`^\s*(?:\{(?:[^{]|$)|\[|<\S)`)
)

func (e *expander) body(lines []line, contentType, dir string) (template, error) {
	isForm, isMultipart := strings.Contains(contentType, "x-www-form-urlencoded"), strings.HasPrefix(contentType, "multipart/")
	separator := "\n"
	if isForm {
		separator = ""
	} else if isMultipart {
		separator = "\r\n"
	}
	var body template
	size := 0
	for i, l := range lines {
		if nextRequest().MatchString(l.text) && !isMultipart {
			return nil, missingSeparator(l)
		}
		if isForm {
			l.text = formSpace().ReplaceAllString(l.trimmed(), "$1")
		}
		t, err := e.bodyLine(l, dir, isUTF8JSON(contentType))
		if err != nil {
			return nil, err
		}
		if isForm && !include().MatchString(l.text) && !document().MatchString(lines[0].text) {
			encodeForm(t)
		}
		if i < len(lines)-1 || isMultipart || strings.Contains(contentType, "ndjson") {
			t = append(t, part{text: separator})
		}
		body = append(body, t...)
		size += len(t.sketch())
		if size > maxBody {
			return nil, errorAt(l.number, "the body has more than %d MiB", maxBody>>20)
		}
	}
	if isForm {
		escapeInForm(body)
	} else if strings.Contains(contentType, "json") {
		escapeInJSON(body)
	}
	return body, nil
}

// isUTF8JSON reports whether a server reads a body of this type as JSON in UTF-8.
func isUTF8JSON(contentType string) bool {
	kind, parameters, _ := mime.ParseMediaType(contentType)
	return strings.HasSuffix(kind, "json") && cmp.Or(parameters["charset"], "utf-8") == "utf-8"
}

// bodyLine returns a line of a body, or the file that the line names.
func (e *expander) bodyLine(l line, dir string, isJSON bool) (template, error) {
	m := include().FindStringSubmatch(l.text)
	if m == nil {
		return e.expand(l)
	}
	if len(m[1]) > 1 {
		return nil, errorAt(l.number, `an encoding is not supported: save the file as UTF-8, and write "<@ file"`)
	}
	name, err := e.expand(line{l.number, m[2]})
	if err != nil {
		return nil, err
	}
	path := filepath.FromSlash(strings.ReplaceAll(name.sketch(), `\`, "/"))
	if !filepath.IsAbs(path) {
		path = filepath.Join(dir, path)
	}
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return nil, errorAt(l.number, "%s is not a regular file", path)
	}
	content, err := text.ReadFile(path, maxBody)
	if err != nil {
		return nil, errorAt(l.number, "%v", err)
	}
	hasVariables, s := m[1] != "", string(content)
	if hasVariables || isJSON && text.HasByteOrderMark(content) { // JSON must not have one
		if s, err = text.Decode(content); err != nil {
			return nil, errorAt(l.number, "%s: %v", path, err)
		}
	}
	if hasVariables {
		return e.expand(line{l.number, s})
	}
	return template{{text: s}}, e.count(l.number, len(s))
}

// formEscapes are those of JetBrains.
var formEscapes = strings.NewReplacer("%%", "%25", "%+", "%2B", "%=", "%3D", "%&", "%26")

// encodeForm percent-encodes the literal texts of a form. What is already encoded stays.
func encodeForm(t template) {
	for i, p := range t {
		if !p.isUnknown() && p.port == "" {
			t[i].text = escapeUnsafe(formEscapes.Replace(p.text))
		}
	}
}

// escapeInForm keeps each value of a run within its field. A value that follows no name may be a whole form.
func escapeInForm(t template) {
	hasName := false
	for i, p := range t {
		if !p.isUnknown() {
			hasName = hasName || strings.Contains(p.text, "=")
		} else if hasName {
			t[i].escape = percentEncode
		}
	}
}

// escapeInJSON keeps each value of a run within the JSON string in which it is written.
func escapeInJSON(t template) {
	inString := false
	for i, p := range t {
		if p.isUnknown() {
			if inString && p.escape == nil {
				t[i].escape = escapeJSON
			}
			continue
		}
		for j := 0; j < len(p.text); j++ {
			switch p.text[j] {
			case '\\':
				j++
			case '"':
				inString = !inString
			}
		}
	}
}

func escapeJSON(s string) string {
	var b strings.Builder
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(s) // a string cannot fail
	return b.String()[1 : b.Len()-len("\"\n")]
}
