// Package report writes the result of a sweep as text, JSON, JUnit XML or HTML.
package report

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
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

// Write writes a report. Only text has a style.
func Write(w io.Writer, r *result.Result, format Format, style Style) error {
	r = r.WithoutLogsOfPasses()
	switch format {
	case JSON:
		return writeJSON(w, r)
	case JUnit:
		return writeJUnit(w, r)
	case HTML:
		return writeHTML(w, r)
	}
	lines := textWriter{Style: style}
	lines.report(r)
	_, err := io.WriteString(w, lines.String())
	return err
}

// WriteFile writes a report in the format of the file's ending.
func WriteFile(name string, r *result.Result) error {
	f, err := os.Create(name)
	if err == nil {
		err = errors.Join(Write(f, r, FormatOf(name), Style{}), f.Close())
	}
	if err != nil {
		return fmt.Errorf("--report: %w", err)
	}
	return nil
}

// cellReport returns the report of a cell, with what the program did at a dependency.
func cellReport(c result.CellResult) string {
	s := c.Report
	for _, p := range c.Problems {
		if !strings.Contains(s, p.Because) {
			s = strings.Replace(s, p.Text, p.Text+"\n  "+p.Because, 1)
		}
	}
	return s
}
