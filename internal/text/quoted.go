package text

import (
	"slices"
	"strings"
)

// This file tells our own words from what our sentences quote.

// wordsShape matches words as our texts have them, such as record, Kafka, PASSED, exactly-once or offset_commit.
var wordsShape = Regexp(`^(?:[A-Za-z][a-z]{0,15}(?:[A-Z][a-z]{2,}|[A-Z]{3})?|[A-Z]{1,16})(?:[_.-](?:[a-z]{1,16}|[A-Z]{1,16})){0,4}$`)

// mayBeOurWord reports whether a text of ours may have a secret by chance.
func mayBeOurWord(secret string) bool { return IsShort(secret) || wordsShape().MatchString(secret) }

// quotation matches a text in double quotes, which may be cut off, a URL after its scheme, the path of an HTTP request, and a line of a log.
var quotation = Regexp(`"(?:[^"\\]|\\.)*"?|://\S+|\b[A-Z]{3,7} /\S*|Its log: .*`)

// isQuoted reports whether a text of ours has the bytes from start to end from the user or the program.
func isQuoted(s string, start, end int) bool {
	if strings.HasSuffix(s[:start], "'") && strings.HasPrefix(s[end:], "'") {
		return true // a value in SQL. A longer text in such quotes may be a flag of our advice
	}
	lineStart := strings.LastIndexByte(s[:start], '\n') + 1
	line, _, _ := strings.Cut(s[lineStart:], "\n")
	covers := func(at []int) bool { return lineStart+at[0] <= start && start < lineStart+at[1] }
	return slices.ContainsFunc(quotation().FindAllStringIndex(line, -1), covers) || isInQuotedLines(s[:lineStart]+line)
}

// isInQuotedLines reports whether the last line of a text is indented below a line that ends with a colon, which is how an error shows a log.
func isInQuotedLines(s string) bool {
	indentOf := func(line string) int { return len(line) - len(strings.TrimLeft(line, " ")) }
	lines := strings.Split(s, "\n")
	indent := indentOf(lines[len(lines)-1])
	for _, line := range slices.Backward(lines) {
		if indentOf(line) >= indent {
			continue
		}
		if strings.HasSuffix(line, ":") {
			return true
		}
		indent = indentOf(line)
	}
	return false
}
