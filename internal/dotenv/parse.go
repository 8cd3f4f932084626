package dotenv

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"unicode"

	"github.com/fencepostmq/fencepost/internal/text"
)

// The syntax follows python-dotenv and Node's dotenv, because a value from here wins over the program's own reading of the file.
// godotenv differs from both in comments, backslashes and names.
var (
	assignment = text.Regexp(`^(?:export[ \t]+)?([\pL\pN_.][\pL\pN_.\[\] \t\x{a0}-]*)[=:]`)
	// literalLine matches "NAME"="VALUE", which only Line writes. It allows any name, and its value has no references.
	literalLine = text.Regexp(`^"((?:\\.|[^"\\])+)"="((?:\\.|[^"\\])*)"$`)
	// noAssignment matches a line that is blank, a comment, or a name without a value.
	noAssignment = text.Regexp(`^\s*(?:export\s+)?[\pL\pN_.-]*\s*(?:#.*)?$`)
	quoted       = text.Regexp(`(?s)^(?:"(?:\\.|[^"\\])*"|'(?:\\'|[^'])*')`)
	comment      = text.Regexp(`[\s\x{a0}]#.*`)

	// Any other backslash stays, as in "^orders\.\d+$".
	escapes = strings.NewReplacer(`\n`, "\n", `\r`, "\r", `\t`, "\t", `\\`, `\`, `\"`, `"`, `\'`, `'`, `\$`, `$`, "\\`", "`")
)

// Parse returns the variables of a text, and leaves the references in their values as they are.
func Parse(content string) (map[string]string, error) {
	assigned, literals, err := parse(content)
	values := map[string]string{}
	for name, all := range assigned {
		values[name] = all[len(all)-1]
	}
	maps.Copy(values, literals)
	return values, err
}

// assignments has all values of each name, in the order of the file.
type assignments map[string][]string

func parse(content string) (values assignments, literals map[string]string, err error) {
	if strings.Count(content, "\n") >= maxLines {
		return nil, nil, fmt.Errorf("want at most %d lines", maxLines)
	}
	if strings.Contains(content, "\x00") {
		return nil, nil, errors.New("it is no text")
	}
	values, literals = assignments{}, map[string]string{}
	for rest := content; rest != ""; {
		line, after, _ := strings.Cut(rest, "\n")
		if noAssignment().MatchString(strings.TrimSpace(line)) {
			rest = after
			continue
		}
		if m := literalLine().FindStringSubmatch(line); m != nil {
			literals[escapes.Replace(m[1])] = escapes.Replace(m[2])
			rest = after
			continue
		}
		after, ok := readAssignments(trimBlanks(rest), values)
		if !ok {
			number := 1 + strings.Count(strings.TrimSuffix(content, rest), "\n")
			return nil, nil, fmt.Errorf("line %d: want NAME=VALUE, with each quote closed", number)
		}
		rest = after
	}
	return values, literals, nil
}

// readAssignments reads up to a comment or the end of a line. A line may have several variables, as in A="1" B="2".
func readAssignments(s string, values assignments) (rest string, ok bool) {
	for s != "" && s[0] != '\n' && s[0] != '#' {
		m := assignment().FindStringSubmatch(s)
		if m == nil {
			return "", false
		}
		value, after, ok := cutValue(s[len(m[0]):])
		if !ok {
			return "", false
		}
		name := strings.TrimSpace(m[1])
		values[name] = append(values[name], value)
		s = trimBlanks(after)
	}
	return s, true
}

// cutValue returns the value at the start of s. ok is false if its quote is not closed.
func cutValue(s string) (value, rest string, ok bool) {
	trimmed := trimBlanks(s)
	if !strings.HasPrefix(trimmed, `"`) && !strings.HasPrefix(trimmed, "'") {
		line, _, _ := strings.Cut(s, "\n")
		return strings.TrimSpace(comment().ReplaceAllString(line, "")), s[len(line):], true
	}
	found := quoted().FindString(trimmed)
	if found == "" {
		return "", "", false
	}
	value = found[1 : len(found)-1]
	if found[0] == '"' {
		value = escapes.Replace(value)
	}
	return value, trimmed[len(found):], true
}

func trimBlanks(s string) string {
	return strings.TrimLeftFunc(s, func(r rune) bool { return r != '\n' && unicode.IsSpace(r) })
}
