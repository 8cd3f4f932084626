// Package report writes the result of a sweep as text, JSON, JUnit XML or HTML.
package report

import (
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A Format is a form of the report.
type Format string

// The formats.
const (
	Text  Format = "text"
	JSON  Format = "json"
	JUnit Format = "junit"
	HTML  Format = "html"
)

// FormatOf returns the format for the ending of a file's name. Any other than .json, .xml and .html is text.
func FormatOf(name string) Format {
	switch strings.ToLower(filepath.Ext(name)) {
	case ".json":
		return JSON
	case ".xml":
		return JUnit
	case ".html", ".htm":
		return HTML
	}
	return Text
}

// Write writes a report. Only text has colours.
func Write(w io.Writer, r *sweep.Result, format Format, color bool) error {
	switch format {
	case JSON:
		e := json.NewEncoder(text.JSONWriter{Writer: w})
		e.SetIndent("", "  ")
		return e.Encode(r)
	case JUnit:
		return writeJUnit(w, r)
	case HTML:
		return writeHTML(w, r)
	}
	_, err := io.WriteString(w, palette(color).report(r))
	return err
}

// summary returns the last line of a report.
func summary(r *sweep.Result) string {
	return fmt.Sprintf("%d of %d cells break (seed %d)", r.Broken, len(r.Cells), r.Seed)
}

// ShellQuote formats the words of a command for a shell.
func ShellQuote(words ...string) string {
	var all []string
	for _, w := range words {
		if w == "" || strings.ContainsFunc(w, func(r rune) bool { return !strings.ContainsRune(shellSafe, r) }) {
			w = "'" + strings.ReplaceAll(w, "'", `'\''`) + "'"
		}
		all = append(all, w)
	}
	return strings.Join(all, " ")
}

// shellSafe has the characters that need no quotes.
const shellSafe = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789@%+=:,./_-"
