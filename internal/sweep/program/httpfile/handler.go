package httpfile

import (
	"cmp"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// This file reads the response handlers of JetBrains. It runs no JavaScript. It takes the statements that give a variable a value of the
// response, skips those that only test or log, and rejects all others.

// maxScript is the length of the longest handler, in bytes.
const maxScript = 64 << 10

const scriptProblem = `this script is not supported: a handler after a request may only test, log, and call client.global.set("NAME", response.body.PATH)`

// An assignment gives a variable a value of a response.
type assignment struct {
	name  string
	value *reference // nil if its statement is rejected
}

const (
	quoted = `(?:"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|` + "`(?:[^`\\\\]|\\\\.)*`)"
	plain  = `["']([^"'\\]+)["']`
)

var (
	scriptStart = text.Regexp(`^([<>])\s*\{%`)
	scriptFile  = text.Regexp(`^>\s+\S+\.js$`)
	scriptToken = text.Regexp(`//.*|/\*(?s:.*?)\*/|` + quoted + `|[\w$]+|\S`)

	// These match the text of a statement.
	effect      = text.Regexp(`\b(?:global|variables)\b[\w.]*\.(?:set|clear|clearAll)\b|\bclient\.exit\b`)
	onlyLooks   = text.Regexp(`(?s)^(?:client\.(?:test|assert|log)|console\.\w+)\(.*\)$`)
	testWithSet = text.Regexp(`(?s)^client\.test\(` + quoted + `,(?:function\(\)|\(\)=>)\{.*\}\)$`)
	declaration = text.Regexp(`(?s)^(?:var|let|const) ([\w$]+)=(.+)$`)
	globalSet   = text.Regexp(`(?s)^client\.(?:variables\.)?global\.set\(` + plain + `,(.+?),?\)$`)
	anySet      = text.Regexp(`\.set\(\s*` + plain)

	// These match a value.
	memberChain = text.Regexp(`^([\w$]+)((?:\??\.[\w$]+|(?:\?\.)?\[(?:\d+|` + plain + `)\])*)$`)
	headerValue = text.Regexp(`^response\.headers\.valueOf\(` + plain + `\)$`)
	jsonPath    = text.Regexp(`^jsonPath\(response\.body,["'](\$[^\\]*)["']\)$`)
)

// takeScripts returns the lines of a block without its scripts.
func (s *source) takeScripts(r *sourceRequest, lines []line) (rest []line) {
	hasRequest := false
	for ; len(lines) > 0; lines = lines[1:] {
		l := lines[0]
		start := scriptStart().FindStringSubmatch(l.trimmed())
		isFile := scriptFile().MatchString(l.trimmed()) || !hasRequest && include().MatchString(l.trimmed())
		if isFile {
			s.problems.add(errorAt(l.number, scriptProblem))
			continue
		}
		if start == nil {
			rest, hasRequest = append(rest, l), hasRequest || !l.isOutsideRequest()
			continue
		}
		end := slices.IndexFunc(lines, func(l line) bool { return strings.HasSuffix(l.text, "%}") })
		if end < 0 {
			s.problems.add(errorAt(l.number, "missing %%} at the end of a line, after {%%"))
			return rest
		}
		var code []string
		for _, l := range lines[:end+1] {
			code = append(code, l.text)
		}
		_, script, _ := strings.Cut(strings.TrimSuffix(strings.Join(code, "\n"), "%}"), "{%")
		h := handler{problems: s.problems, aliases: map[string]string{}}
		switch {
		case len(script) > maxScript:
			s.problems.add(errorAt(l.number, "the script has more than %d KiB", maxScript>>10))
		case start[1] == "<" || !hasRequest:
			h.reject(l.number, script)
		default:
			h.read(tokensOf(line{l.number, script}), false)
		}
		r.assignments, lines = append(r.assignments, h.assignments...), lines[end:]
	}
	return rest
}

// tokensOf returns the tokens of a script with their lines, and without its comments.
func tokensOf(script line) (all []line) {
	number, done := script.number, 0
	for _, at := range scriptToken().FindAllStringIndex(script.text, -1) {
		number, done = number+strings.Count(script.text[done:at[0]], "\n"), at[0]
		if t := script.text[at[0]:at[1]]; !strings.HasPrefix(t, "//") && !strings.HasPrefix(t, "/*") {
			all = append(all, line{number, t})
		}
	}
	return all
}

// statementsOf splits tokens at each semicolon outside brackets, and where a line with a whole statement ends.
func statementsOf(tokens []line) (all [][]line) {
	const operators = ".,=+-*/?:|&<>!"
	depth, start := 0, 0
	for i, t := range tokens {
		if strings.Contains("([{", t.text) {
			depth++
		} else if strings.Contains(")]}", t.text) {
			depth--
		}
		isLast := i == len(tokens)-1
		endsLine := !isLast && tokens[i+1].number > t.number && !strings.Contains(operators, t.text) && !strings.Contains(operators+"([{", tokens[i+1].text)
		if depth == 0 && t.text == ";" {
			all, start = append(all, tokens[start:i]), i+1
		} else if depth == 0 && endsLine || isLast {
			all, start = append(all, tokens[start:i+1]), i+1
		}
	}
	return slices.DeleteFunc(all, func(statement []line) bool { return len(statement) == 0 })
}

// textOf returns a statement with a space only between two words.
func textOf(statement []line) string {
	var b strings.Builder
	wasWord := false
	for _, t := range statement {
		isWord := isInName(t.text[0]) && !strings.Contains(".-%[]", t.text) || t.text[0] == '$'
		if isWord && wasWord {
			b.WriteByte(' ')
		}
		b.WriteString(t.text)
		wasWord = isWord
	}
	return b.String()
}

// A handler reads the statements of one script.
type handler struct {
	problems    *problems
	aliases     map[string]string // the value of each local variable, as resolve returns it
	assignments []assignment
}

func (h *handler) read(tokens []line, isInTest bool) {
	for _, statement := range statementsOf(tokens) {
		s := textOf(statement)
		hasEffect, declared, set := effect().MatchString(s), declaration().FindStringSubmatch(s), globalSet().FindStringSubmatch(s)
		switch {
		case !hasEffect && onlyLooks().MatchString(s):
		case !hasEffect && declared != nil: // a value that is not understood may still serve a test
			h.aliases[declared[1]] = h.resolve(declared[2])
		case !isInTest && testWithSet().MatchString(s):
			open := slices.IndexFunc(statement, func(t line) bool { return t.text == "{" })
			h.read(statement[open+1:len(statement)-2], true)
		case set != nil && referenceTo(h.resolve(set[2])) != nil:
			h.assignments = append(h.assignments, assignment{set[1], referenceTo(h.resolve(set[2]))})
		default:
			h.reject(statement[0].number, s)
		}
	}
}

// reject still defines the variables that some code sets, so that their uses are no further problems.
func (h *handler) reject(line int, code string) {
	h.problems.add(errorAt(line, scriptProblem))
	for _, m := range anySet().FindAllStringSubmatch(code, -1) {
		h.assignments = append(h.assignments, assignment{name: m[1]})
	}
}

// resolve returns a value with the local variable at its beginning replaced.
func (h *handler) resolve(value string) string {
	m := memberChain().FindStringSubmatch(value)
	if m == nil {
		return value
	}
	return cmp.Or(h.aliases[m[1]], m[1]) + m[2]
}

// referenceTo returns nil unless a value is a part of the response. The reference does not have its request yet.
func referenceTo(value string) *reference {
	if m := headerValue().FindStringSubmatch(value); m != nil {
		return &reference{header: m[1]}
	}
	path, isInBody := strings.CutPrefix(strings.NewReplacer("?.[", "[", "?.", ".").Replace(value), "response.body")
	if m := jsonPath().FindStringSubmatch(value); m != nil {
		path = m[1][1:]
	} else if !isInBody || !memberChain().MatchString(value) || strings.HasSuffix(path, ".length") { // that of an array is no field
		return nil
	}
	steps, ok := parsePath(path)
	if !ok {
		return nil
	}
	return &reference{isJSON: path != "", path: steps}
}
