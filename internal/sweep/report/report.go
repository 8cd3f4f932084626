// Package report writes the result of a sweep as text, JSON, JUnit XML or HTML.
package report

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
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
		return writeJSON(w, r)
	case JUnit:
		return writeJUnit(w, r)
	case HTML:
		return writeHTML(w, r)
	}
	_, err := io.WriteString(w, palette(color).report(r))
	return err
}

// writeJSON writes only ASCII, because a later sweep must find the same names in the report, however a shell has saved it.
func writeJSON(w io.Writer, r *sweep.Result) error {
	encoded, err := json.MarshalIndent(newJSONReport(r), "", "  ")
	if err != nil {
		return err
	}
	_, err = w.Write(append(text.ASCIIJSON(encoded), '\n'))
	return err
}

// WriteFile writes a report in the format of the file's ending.
func WriteFile(name string, r *sweep.Result) error {
	f, err := os.Create(name)
	if err == nil {
		err = errors.Join(Write(f, r, FormatOf(name), false), f.Close())
	}
	if err != nil {
		return fmt.Errorf("--report: %w", err)
	}
	return nil
}

// CheckBaseline returns an error if a report would replace the earlier one that the sweep is compared with.
func CheckBaseline(baseline, name string) error {
	a, errA := os.Stat(baseline)
	b, errB := os.Stat(name)
	if errA == nil && errB == nil && os.SameFile(a, b) {
		return fmt.Errorf("--report %s would replace the report of --baseline, and so accept each new bug: write another file", name)
	}
	return nil
}

// A jsonReport is a result that begins as the other formats do. Its fields hide those of the same name in the result.
type jsonReport struct {
	Conclusion string          `json:"result"`
	Passed     bool            `json:"passed"`
	Compared   []compare.Sink  `json:"compared,omitempty"`
	Tried      []string        `json:"tried"`
	NotTried   []cell.Untried  `json:"not_tried"`
	Notes      []baseline.Note `json:"notes"`
	Overview   string          `json:"overview"` // the beginning of the text report, for the messages of the packages
	*sweep.Result
}

func newJSONReport(r *sweep.Result) jsonReport {
	whole := *r
	whole.Cells, whole.Findings = orEmpty(r.Cells), orEmpty(r.Findings)
	return jsonReport{conclusion(r), passed(r), r.Compared, orEmpty(r.Tried), orEmpty(r.NotTried), orEmpty(r.Notes), palette(false).overviewText(r), &whole}
}

// orEmpty keeps a list from being null in JSON.
func orEmpty[T any](list []T) []T { return append([]T{}, list...) }

// closing returns the last lines of a report. The last one counts the cells that break. The lines before it say why a
// sweep has not passed apart from those.
func closing(r *sweep.Result) []string {
	lines := []string{couldNotRun(r), counted(len(r.NotRun), "cell was not run", "cells were not run"), forbidden(r)}
	lines = slices.DeleteFunc(lines, func(l string) bool { return l == "" })
	if r.Interrupted {
		lines = append(lines, "the sweep was interrupted")
	} else if r.Error != "" {
		lines = append(lines, "the sweep failed")
	}
	return append(lines, fmt.Sprintf("%d of %d cells break (seed %d)", r.Broken-r.CouldNotRun, len(r.Cells), r.Seed))
}

// cellReport returns the report of a cell, with what the program did at a dependency.
func cellReport(c sweep.CellResult) string {
	s := c.Report
	for _, p := range c.Problems {
		if !strings.Contains(s, p.Because) {
			s = strings.Replace(s, p.Text, p.Text+"\n  "+p.Because, 1)
		}
	}
	return s
}
