package schema

import "strings"

// withoutComments returns JSON or a .proto file with spaces in place of its comments. Java's Avro library allows them in a schema.
func withoutComments(s string) string {
	if !strings.Contains(s, "/") {
		return s
	}
	code := []byte(s)
	for i := 0; i < len(s); i++ {
		last := "*/"
		switch {
		case s[i] == '"' || s[i] == '\'':
			i = endOfString(s, i)
			continue
		case strings.HasPrefix(s[i:], "//"):
			last = "\n"
		case !strings.HasPrefix(s[i:], "/*"):
			continue
		}
		comment, _, _ := strings.Cut(s[i+2:], last)
		for end := min(i+2+len(comment)+len(last), len(s)); i < end; i++ {
			if code[i] != '\n' {
				code[i] = ' '
			}
		}
		i--
	}
	return string(code)
}

// endOfString returns the offset of the quote that closes the one at start, or the length of s.
func endOfString(s string, start int) int {
	for i := start + 1; i < len(s); i++ {
		if s[i] == '\\' {
			i++
		} else if s[i] == s[start] {
			return i
		}
	}
	return len(s)
}
