package result

import (
	"os"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/google/go-cmp/cmp"
)

// TestReleasedReport reads a report that commit d36e6622 has written.
func TestReleasedReport(t *testing.T) {
	r, err := ReadEarlier("testdata/report-format1.json")
	if err != nil {
		t.Fatal(err)
	}
	want := []Bug{{cell.WrongValue, "too high", "accounts", "", cell.ClassPause}, {cell.WrongValue, "too high", "accounts", "", cell.ClassFailure}}
	if diff := cmp.Diff(want, Policy{}.Since(r).KnownBugs); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
	var plan []string
	for _, c := range r.Cells {
		plan = append(plan, c.Name())
	}
	now, _ := ReadEarlier("testdata/report-format1.json")
	now.Changes = now.changesSince(r, "", plan, true)
	now.Summarize()
	if c := now.Changes; c.InputChanged || len(c.Bugs) != 2 || c.Of(want[0]).Status != StillThere || c.Of(want[1]).Status != StillThere || c.Count(StillThere) != len(now.Findings) {
		t.Errorf("against itself: %+v", c)
	}
	for i := range now.Cells {
		now.Cells[i] = CellResult{Cell: now.Cells[i].Cell, Outcome: cell.ExactlyOnce}
	}
	now.Changes = now.changesSince(r, "", plan, true)
	now.Summarize()
	if c := now.Changes; c.Count(BugGone) != len(r.Findings) || len(c.Findings) != len(r.Findings) {
		t.Errorf("want the %d findings that the report has listed to be gone: %+v", len(r.Findings), c)
	}
}

func TestReportAsSaved(t *testing.T) {
	released, err := os.ReadFile("testdata/report-format1.json")
	if err != nil {
		t.Fatal(err)
	}
	want := []Bug{{cell.WrongValue, "too high", "größen", "", cell.ClassPause}, {cell.WrongValue, "too high", "größen", "", cell.ClassFailure}}
	for name, content := range fixture.AsSaved(strings.ReplaceAll(string(released), "accounts", "größen")) {
		r, err := parseEarlier(content)
		if diff := cmp.Diff(want, Policy{}.Since(r).KnownBugs); err != nil || diff != "" {
			t.Errorf("%s: %v (-want +got)\n%s", name, err, diff)
		}
	}
}

func TestNoReport(t *testing.T) {
	for content, want := range map[string]string{
		"":                         "it is not JSON: the file is empty",
		"{\r\n<<<<<<< HEAD\r\n}":   "it is not JSON: line 2: ",
		"{\n\"a\": \"K\xf6ln\"}":   "line 2: the text is not UTF-8",
		"0 of 13 cells break":      "it is not JSON",
		`{"cells": [{"api": "pro`:  "it is not JSON",
		"[]":                       "it is no report of a sweep;",
		"null":                     "it is no report of a sweep;",
		`{"topics": ["orders"]}`:   "it is no report of a sweep;",
		`{"cells": [{"id": "1"}]}`: "it is no report of a sweep;",
		`{"cells": 3}`:             "its field cells has a number",
		`{"cells": []}`:            "has run no cell",
	} {
		name := t.TempDir() + "/known.json"
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := ReadEarlier(name); err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: got %v, want %q", content, err, want)
		}
	}
}

// TestReportWithTooManyItems has small files that would take gigabytes of memory.
func TestReportWithTooManyItems(t *testing.T) {
	const cell = `"api": "produce", "fault": "kill", "outcome": "lost"`
	list := func(item string, n int) string { return "[" + strings.Repeat(item+",", n-1) + item + "]" }
	for name, content := range map[string]string{
		"cells":    `{"cells": ` + list("{}", maxInList+1) + "}",
		"findings": `{"findings": ` + list("0", maxInList+1) + "}",
		"problems": `{"cells": ` + list("{"+cell+`, "problems": `+list("0", 1000)+"}", maxItems/1000+1) + "}",
	} {
		if _, err := parseEarlier([]byte(content)); err == nil || !strings.Contains(err.Error(), "more than 100000 items in a list") {
			t.Errorf("%s: got %v", name, err)
		}
	}
	if _, err := parseEarlier([]byte(`{"cells": [{` + cell + `, "output": "\"` + strings.Repeat("{},", maxInList+1) + `"}]}`)); err != nil {
		t.Errorf("items in a text: %v", err)
	}
}
