package dependency

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// This file turns an accepted HTTP call into outputs.

// An acceptedCall is a request that counts.
type acceptedCall struct {
	head, body string   // head has the method and the path
	lines      []string // see recordLines
}

func (c acceptedCall) String() string { return strings.TrimSuffix(c.head+" "+c.body, " ") }

func (c acceptedCall) size() int { return len(c.head) + len(c.body) }

// outputs returns the call, or one call for each record in its body. Which records share a body depends on timing.
func (c acceptedCall) outputs() (all []string) {
	if c.lines == nil {
		return []string{c.String()}
	}
	for _, line := range c.lines {
		all = append(all, c.head+" "+line)
	}
	return all
}

// recordLines returns the lines of a body of JSON lines, and otherwise nil. It also returns nil if lines with different fields are about
// the same record. One of them is then no record, but perhaps a header that names the first of the batch.
func (r Run) recordLines(body string) []string {
	if json.Valid([]byte(body)) {
		return nil
	}
	lines := strings.FieldsFunc(body, func(c rune) bool { return c == '\n' || c == '\r' })
	hasObject, fieldsOf := false, map[int][]string{} // by input record
	for _, line := range lines {
		var object map[string]json.RawMessage
		if json.Unmarshal([]byte(line), &object) != nil || object == nil {
			continue
		}
		hasObject = true
		fields := slices.Sorted(maps.Keys(object))
		for _, input := range r.carries([]byte(line)).Inputs {
			if other, isSeen := fieldsOf[input]; isSeen && !slices.Equal(other, fields) {
				return nil
			}
			fieldsOf[input] = fields
		}
	}
	if !hasObject {
		return nil
	}
	return lines
}
