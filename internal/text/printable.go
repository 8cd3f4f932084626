package text

import (
	"strconv"
	"strings"
	"unicode/utf8"
)

// Printable returns s as one line that a terminal shows and does not obey. Escape codes, line ends, invisible
// characters such as U+202E, and bytes that are not UTF-8 are written as in Go: \x1b, \n, \u202e, \xff. All other
// text stays as it is, so a second call changes nothing. Text that is printed with %q needs no call.
func Printable(s string) string { return escape(s, "") }

// PrintableLines is Printable for text of several lines, such as the output of a program. It keeps LF and tabs.
// A name within the text needs Printable first, or it could begin a line of its own.
func PrintableLines(s string) string { return escape(strings.ReplaceAll(s, "\r\n", "\n"), "\n\t") }

func escape(s, keep string) string {
	var b strings.Builder
	done := 0
	for i, r := range s {
		if (strconv.IsPrint(r) || strings.ContainsRune(keep, r)) && !isInvalid(s[i:]) {
			continue
		}
		_, size := utf8.DecodeRuneInString(s[i:])
		b.WriteString(s[done:i])
		done = i + size
		b.WriteString(strings.Trim(strconv.Quote(s[i:done]), `"`))
	}
	if done == 0 {
		return s
	}
	return b.String() + s[done:]
}
