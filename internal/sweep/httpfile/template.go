package httpfile

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// A template is a text in which the file's variables are filled in, but not the values of a run.
type template []part

// A part is a literal text, or has one of port, response and function.
type part struct {
	text     string // the literal, or what the file has in place of the value
	port     string
	response *reference
	function function
	position position            // of a function
	secret   bool                // it comes from a variable with a name such as token
	escape   func(string) string // for a value of a run, or nil
}

// A position is where a function is written. It decides a random value.
type position struct{ line, offset int }

// unknown is in a sketch in place of a value of a run. No file has this character.
const unknown = "\x00"

func (p part) isUnknown() bool { return p.response != nil || p.function != nil }

// sketch returns the text that is known before a run. Ports stay as {port:NAME}.
func (t template) sketch() string {
	var b strings.Builder
	for _, p := range t {
		if p.isUnknown() {
			b.WriteString(unknown)
		} else {
			b.WriteString(p.text)
		}
	}
	return b.String()
}

const portPattern = `\{port:([A-Za-z][\w.-]*)\}`

var placeholder = text.Regexp(`\{\{([^{}\n]*)\}\}|` + portPattern)

// partCost is what a part counts toward maxExpanded besides its text, so that empty variables reach the limit, too.
const partCost = 128

// An expander makes the templates of a file, one request after the other.
type expander struct {
	variables map[string][]line
	named     map[string]int // the index of the last request so far with each name
	size      int            // counts toward maxExpanded

	requestLine int
	open        []string   // the variables that are being expanded
	secrets     []template // the values of the request's secret variables
}

func (e *expander) expand(l line) (template, error) {
	if err := e.count(l.number, len(l.text)); err != nil {
		return nil, err
	}
	var t template
	done := 0
	for {
		m := placeholder().FindStringSubmatchIndex(l.text[done:])
		if m == nil {
			return append(t, part{text: l.text[done:]}), nil
		}
		if err := e.count(l.number, partCost); err != nil {
			return nil, err
		}
		rest := l.text[done:]
		t = append(t, part{text: rest[:m[0]]})
		if m[4] >= 0 {
			t = append(t, part{text: rest[m[0]:m[1]], port: rest[m[4]:m[5]]})
		} else {
			value, err := e.expression(strings.TrimSpace(rest[m[2]:m[3]]), position{l.number, done + m[0]})
			if err != nil {
				return nil, err
			}
			t = append(t, value...)
		}
		done += m[1]
	}
}

func (e *expander) count(line, size int) error {
	e.size += size + partCost
	if e.size > maxExpanded {
		return errorAt(line, "the requests have more than %d MiB with their files and variables", maxExpanded>>20)
	}
	return nil
}

// expression returns the value of the text between {{ and }}.
func (e *expander) expression(s string, at position) (template, error) {
	if name, ok := strings.CutPrefix(s, "%"); ok {
		t, err := e.variable(name, at.line)
		return percentEncoded(t), err
	}
	if m := environmentVariable().FindStringSubmatch(s); m != nil {
		return e.environment(cmp.Or(m[1], m[2]), at.line)
	}
	p := part{text: "{{" + s + "}}", position: at}
	var err error
	switch {
	case strings.HasPrefix(s, "$"):
		p.function, err = parseFunction(s)
	case e.variables[s] == nil && (strings.Contains(s, ".response") || strings.Contains(s, ".request.")):
		p.response, err = parseReference(s, e.named)
	default:
		return e.variable(s, at.line)
	}
	if err != nil {
		return nil, errorAt(at.line, "%s: %v", p.text, err)
	}
	return template{p}, nil
}

func (e *expander) variable(name string, line int) (template, error) {
	definitions := e.variables[name]
	switch {
	case definitions == nil && strings.HasPrefix(name, "port:"):
		return nil, errorAt(line, "a port has single braces: write {%s}", name)
	case definitions == nil:
		hint := didYouMean(name, slices.Sorted(maps.Keys(e.variables)))
		return nil, errorAt(line, "unknown variable {{%s}}%s: define it in this file as @%[1]s = value", name, hint)
	case slices.Contains(e.open, name):
		return nil, errorAt(line, "the variable {{%s}} refers to itself", name)
	case len(e.open) == maxDepth:
		return nil, errorAt(line, "variables are nested more than %d deep", maxDepth)
	}
	e.open = append(e.open, name)
	t, err := e.expand(definitionFor(e.requestLine, definitions))
	e.open = e.open[:len(e.open)-1]
	if isSecretName(name) {
		e.markSecret(t)
	}
	return t, err
}

// definitionFor returns the last definition above a request, or else the first.
func definitionFor(requestLine int, definitions []line) line {
	above, _ := slices.BinarySearchFunc(definitions, requestLine, func(l line, n int) int { return l.number - n })
	return definitions[max(above-1, 0)]
}

var environmentVariable = text.Regexp(`^\$(?:processEnv\s+(\w+)|env\.(\w+))$`)

func (e *expander) environment(name string, line int) (template, error) {
	value, ok := os.LookupEnv(name)
	if !ok {
		return nil, errorAt(line, "the environment variable %s is not set", name)
	}
	t := template{{text: value}}
	if isSecretName(name) || text.IsSecretName(name) {
		e.markSecret(t)
	}
	return t, e.count(line, len(value))
}

func (e *expander) markSecret(t template) {
	for i := range t {
		t[i].secret = true
	}
	e.secrets = append(e.secrets, slices.Clone(t))
}

func percentEncoded(t template) template {
	for i, p := range t {
		if p.isUnknown() {
			t[i].escape = percentEncode
		} else if p.port == "" {
			t[i].text = percentEncode(p.text)
		}
	}
	return t
}

func percentEncode(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "+", "%20") }

// fill returns the text of a template, with the values of a run.
func (t template) fill(value func(part) (string, error)) (string, error) {
	var b strings.Builder
	for _, p := range t {
		s, err := value(p)
		if err != nil {
			return "", err
		}
		if p.escape != nil {
			s = p.escape(s)
		}
		if b.Len()+len(s) > maxBody {
			return "", fmt.Errorf("the request has more than %d MiB", maxBody>>20)
		}
		b.WriteString(s)
	}
	return b.String(), nil
}
