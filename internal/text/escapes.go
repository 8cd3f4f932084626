package text

import (
	"strings"
)

// escapeSequence matches, as ECMA-48 defines them: a control sequence such as a colour, a control string such as a
// link or a title, and a short sequence such as the choice of a character set.
var escapeSequence = Regexp(`\x1b(?:\[[0-?]*[ -/]*[@-~]|[\]PX^_][^\a\x1b\n]*(?:\a|\x1b\\)|[ -/]*[0-Z\\^-~])`)

// StripEscapes removes the sequences that set a terminal's colours and move its cursor. Other control characters stay,
// so the result still needs Printable.
func StripEscapes(s string) string {
	if !strings.Contains(s, "\x1b") {
		return s
	}
	return escapeSequence().ReplaceAllString(s, "")
}
