package fault

import (
	"fmt"
	"unicode/utf8"
)

// A SyntaxError says what is wrong with the text of a rule, and what would be right.
type SyntaxError struct {
	Rule       string `json:"rule"`                 // the text of the rule, shortened if it is too long
	Word       string `json:"word"`                 // the word that is wrong, "" if one is missing
	Offset     int    `json:"offset"`               // of the word in the text, in bytes from 0
	Problem    string `json:"problem"`              // what is wrong
	Want       string `json:"want,omitempty"`       // what would be right; may be "" if there is a suggestion
	Suggestion string `json:"suggestion,omitempty"` // what was probably meant instead of Word, or ""
}

// Error returns one line with the column of the word, counted in characters from 1.
func (e *SyntaxError) Error() string {
	column := utf8.RuneCountInString(e.Rule[:min(e.Offset, len(e.Rule))]) + 1
	text := fmt.Sprintf("fault %q, column %d: %s", e.Rule, column, e.Problem)
	if e.Want != "" {
		text += ": want " + e.Want
	}
	if e.Suggestion != "" {
		text += fmt.Sprintf("; did you mean %q?", e.Suggestion)
	}
	return text
}
