package phrase

import (
	"errors"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// shownLines is how many lines of a program's output an error has.
const shownLines = 10

// WithOutput returns an error that ends with the last lines of an output, safe for a terminal.
func WithOutput(message, output string) error {
	lines := strings.Split(strings.TrimRight(output, "\r\n"), "\n")
	if last := text.PrintableLines(strings.Join(lines[max(0, len(lines)-shownLines):], "\n")); last != "" {
		message += ":\n" + Indent(last)
	}
	return errors.New(message)
}

// Indent indents each line of a text.
func Indent(text string) string { return "  " + strings.ReplaceAll(text, "\n", "\n  ") }
