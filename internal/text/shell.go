package text

import "strings"

var plainShellWord = Regexp(`^[A-Za-z0-9@%+=:,./_-]*$`)

// NeedsShellQuotes reports whether a text has a character that means something to a shell.
func NeedsShellQuotes(s string) bool { return !plainShellWord().MatchString(s) }

// ShellWord returns a text as one word of a shell line.
func ShellWord(s string) string {
	if s == "" || NeedsShellQuotes(s) {
		return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
	}
	return s
}

// ShellLine returns the words of a command as a line for a shell.
func ShellLine(words ...string) string {
	var quoted []string
	for _, word := range words {
		quoted = append(quoted, ShellWord(word))
	}
	return strings.Join(quoted, " ")
}
