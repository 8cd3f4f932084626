package httpfile

import (
	"cmp"
	"fmt"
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
	secret   bool                // it comes from a private variable, or one with a name such as token
	escape   func(string) string // for a value of a run, or nil
	variable string              // the innermost that it comes from, or ""
	private  bool                // it comes from the private environment file
	isBroken bool                // it stands for a value with a problem
}

// A position is where a function is written. It decides a random value.
type position struct{ line, offset int }

// unknown is in a sketch in place of a value of a run. No file has this character.
const unknown = "\x00"

func (p part) isUnknown() bool { return p.response != nil || p.function != nil || p.isBroken }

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
	variables
	problems *problems
	named    map[string]int // the index of the last request so far with each name
	size     int            // counts toward maxExpanded

	requestLine int
	open        []string   // the variables that are being expanded
	secrets     []template // the values of the request's secret variables
}

func newExpander(s *source, given map[string]string, env environment) *expander {
	v := variables{given: given, handled: map[string]*reference{}, defined: s.variables, environment: env, used: map[string]bool{}}
	return &expander{variables: v, problems: s.problems, named: map[string]int{}}
}

// hasEnded reports whether the file is beyond a limit.
func (e *expander) hasEnded() bool { return e.size > maxExpanded || e.problems.isFull() }

// expand goes on after a problem in a value, unless that ends the file.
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
			if err != nil && e.hasEnded() {
				return nil, err
			} else if err != nil {
				e.problems.add(err)
				value = template{{text: rest[m[0]:m[1]], isBroken: true}}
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
		return e.processVariable(cmp.Or(m[1], m[2]), at.line)
	}
	p := part{text: "{{" + s + "}}", position: at}
	var err error
	switch {
	case strings.HasPrefix(s, "$"):
		p.function, err = parseFunction(s)
	case !e.has(s) && (strings.Contains(s, ".response") || strings.Contains(s, ".request.")):
		p.response, err = parseReference(s, e.named)
	default:
		return e.variable(s, at.line)
	}
	if err != nil {
		return nil, errorAt(at.line, "%s: %v", p.text, err)
	}
	return template{p}, nil
}

var environmentVariable = text.Regexp(`^\$(?:processEnv\s+(\w+)|env\.(\w+))$`)

func (e *expander) processVariable(name string, line int) (template, error) {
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
