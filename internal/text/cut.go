package text

import "strings"

// CutEnd returns the first n characters of a text, and reports whether it has more.
func CutEnd(s string, n int) (start string, isCut bool) {
	for i := range s {
		if n <= 0 {
			return s[:i], true
		}
		n--
	}
	return s, false
}

// CutMiddle keeps n bytes of a longer text, and writes " ... " in place of the rest. It keeps more of the end than of the start,
// because a line of a log has its message at the end.
func CutMiddle(s string, n int) string {
	if len(s) <= n {
		return s
	}
	return strings.ToValidUTF8(s[:n/3]+" ... "+s[len(s)-n*2/3:], "")
}
