package manual

import (
	"os"
	"strings"
	"testing"
)

// TestMoved checks that each name of an earlier release prints a part of today's manual, and hides none.
func TestMoved(t *testing.T) {
	m := Manual{os.DirFS("../..")}
	for old := range moved {
		if text, err := m.Read(old); err != nil || !strings.HasPrefix(text, "#") {
			t.Errorf("%s: got %q and error %v", old, text, err)
		}
		if _, err := m.find(old); err == nil {
			t.Errorf("%s is a page again", old)
		}
	}
	for reference, want := range map[string]string{
		"services":                        "# Describe your program",
		"applications":                    "## Requests",
		"judging":                         "# What is right",
		"dependencies":                    "## Databases and APIs",
		"running":                         "# Read a report",
		"fixing":                          "## Findings",
		"sweep":                           "## A program that ends",
		"running#select-and-allow-cells":  "## Select and allow cells",
		"docs/Judging.md#When-a-run-ends": "## Waiting",
		"fixing#the-story-of-a-record":    "## Findings",
		"recipes":                         "# Recipes",
	} {
		text, err := m.Read(reference)
		if got, _, _ := strings.Cut(text, "\n"); got != want {
			t.Errorf("%s: got %q and error %v, want %q", reference, got, err, want)
		}
	}
}

// TestMovedOutside checks that the page about releases names a section that exists.
func TestMovedOutside(t *testing.T) {
	got, err := Manual{os.DirFS("../..")}.Read("docs/releasing.md")
	if err != nil {
		t.Fatal(err)
	}
	_, target, _ := strings.Cut(strings.TrimSpace(got), repositoryURL)
	file, anchor, _ := strings.Cut(target, "#")
	source, err := os.ReadFile("../../" + file)
	if err != nil {
		t.Fatalf("%q names no file: %v", got, err)
	}
	if _, err := section(parse(string(source)), anchor); err != nil {
		t.Errorf("%s: %v", file, err)
	}
}
