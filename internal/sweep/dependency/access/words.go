package access

import (
	"slices"
	"strings"
)

// Of returns the summary of a call. If sql is nil, the call is one of TCP or HTTP, and any word of its text may be a table.
func Of(sql *Summary, text string) *Summary {
	if sql != nil {
		return sql
	}
	words := strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return strings.ContainsRune(" \t\n\"`(),;./", r) })
	if len(words) == 0 {
		return &Summary{}
	}
	s := Statement{Verb: words[0], Words: words}
	if set := slices.Index(words, "set"); set >= 2 && words[set-2] == "update" { // as in POST /update/outbox/set/locked_until
		s.Sets = map[string][]string{words[set-1]: words[set+1:]}
	}
	return &Summary{Statements: []Statement{s}}
}
