package text

import (
	"strings"
	"unicode/utf8"
)

var (
	// unbroken matches a word with the spaces before it. A flag stays with its value, and the command that prints a page stays whole.
	unbroken = Regexp(` *(fencepost docs \S+|--[a-z-]+ '[^']*'\S*|--[a-z-]+ [^-\s]\S*|[^ ]+)`)
	color    = Regexp("\x1b\\[[0-9;]*m")
)

// Width returns the number of characters in a line, without the codes of its colours.
func Width(line string) int { return utf8.RuneCountInString(color().ReplaceAllString(line, "")) }

// Wrap breaks head+line between the words of line. Further lines are indented as far as head is long. A width of 0 breaks nothing.
func Wrap(head, line string, width int) (lines []string) {
	if width == 0 {
		return []string{head + line}
	}
	last := head
	for i, word := range unbroken().FindAllString(line, -1) {
		if i > 0 && Width(last+word) > width {
			lines = append(lines, last)
			last, word = strings.Repeat(" ", Width(head)), strings.TrimLeft(word, " ")
		}
		last += word
	}
	return append(lines, last)
}
