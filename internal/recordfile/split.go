package recordfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// An entry is a line, or a JSON value that may have several lines.
type entry struct {
	line int // where it begins
	text string
}

// wrap returns err with its line in the whole input.
func (e entry) wrap(err error) error {
	if at := (*text.Error)(nil); errors.As(err, &at) {
		return &text.Error{Line: e.line + at.Line - 1, Problem: at.Problem}
	}
	return &text.Error{Line: e.line, Problem: err.Error()}
}

var errTooMany = fmt.Errorf("more than %d records", MaxRecords)

// splitFile returns the entries of a file: its lines, unless it is a JSON list of objects, or JSON with indentation.
func splitFile(s string) (entries []entry, isList bool, err error) {
	first, rest, _ := strings.Cut(strings.TrimSpace(s), "\n")
	first = strings.TrimSpace(first)
	inList, hasBracket := strings.CutPrefix(first, "[")
	inList = strings.TrimSpace(inList)
	beginsList := hasBracket && (inList == "" || inList == "]" || inList[0] == '{')
	switch {
	case first == "{", beginsList && (rest == "" || !json.Valid([]byte(first))):
		return splitJSON(s)
	case beginsList && shapeOf(firstElement(first)) != other: // such as two responses to GET /records
		return splitJSON(s)
	case strings.HasPrefix(first, "{") && !json.Valid([]byte(first)):
		// Either the object goes on in the next line, or the line is broken on purpose, to test a consumer.
		if entries, _, err := splitJSON(s); err == nil {
			return entries, false, nil
		}
	}
	entries, err = splitLines(s)
	return entries, false, err
}

func firstElement(list string) string {
	var elements [1]json.RawMessage
	if json.Unmarshal([]byte(list), &elements) != nil {
		return ""
	}
	return string(elements[0])
}

// splitLines returns the lines that are not blank.
func splitLines(s string) ([]entry, error) {
	count := 0
	for line := range strings.Lines(s) {
		if isBlank(line) {
			continue
		}
		if count++; count > MaxRecords {
			return nil, errTooMany
		}
	}
	entries, number := make([]entry, 0, count), 0
	for line := range strings.SplitSeq(s, "\n") {
		if number++; !isBlank(line) {
			entries = append(entries, entry{number, line})
		}
	}
	return entries, nil
}

func isBlank(line string) bool { return strings.TrimSpace(line) == "" }

// splitJSON returns the elements of a JSON list, or the JSON values that follow each other.
// encoding/json limits their nesting to 10,000 levels.
func splitJSON(s string) (entries []entry, isList bool, err error) {
	if isBlank(s) {
		return nil, false, errors.New("there is no text")
	}
	if strings.TrimSpace(s) == "null" { // as Go writes an empty list
		return nil, true, nil
	}
	d := json.NewDecoder(strings.NewReader(s))
	if isList = strings.HasPrefix(strings.TrimLeft(s, jsonSpace), "["); isList {
		_, _ = d.Token() // the bracket
	}
	line, counted := 1, 0 // the line of the byte at offset counted
	unread := 0           // where the list, or else the next value, begins
	for d.More() {
		if len(entries) == MaxRecords {
			return nil, false, errTooMany
		}
		var raw json.RawMessage
		if err := d.Decode(&raw); err != nil {
			return nil, false, syntaxError(s, unread, err)
		}
		end := int(d.InputOffset())
		start := end - len(raw)
		line, counted = line+strings.Count(s[counted:start], "\n"), start
		entries = append(entries, entry{line, s[start:end]})
		if !isList {
			unread = end
		}
	}
	problem := "invalid JSON: a closing bracket without an opening one"
	if isList {
		if _, err := d.Token(); err != nil {
			return nil, false, syntaxError(s, unread, err)
		}
		problem = "there is more text after the list"
	}
	if rest := strings.TrimLeft(s[d.InputOffset():], jsonSpace); rest != "" {
		return nil, false, text.ErrorAt(s, len(s)-len(rest), problem)
	}
	return entries, isList, nil
}

const jsonSpace = " \t\n"

// syntaxError returns a decoder's error about the value at offset start, with its line.
func syntaxError(s string, start int, err error) error {
	if at := text.JSONError(s, start); at != nil {
		return &text.Error{Line: at.Line, Problem: "invalid JSON: " + at.Problem}
	}
	return fmt.Errorf("invalid JSON: %w", err)
}

// oneLine returns a line as it is, and JSON of several lines without its indentation.
func oneLine(value []byte) []byte {
	var compact bytes.Buffer
	if !bytes.Contains(value, []byte("\n")) || json.Compact(&compact, value) != nil {
		return value
	}
	return compact.Bytes()
}
