package manual

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

// TestMoved checks that each name of an earlier release prints a part of today's manual, and hides none.
func TestMoved(t *testing.T) {
	m := Manual{os.DirFS("../..")}
	for old, next := range moved {
		if strings.Contains(next, "#") && !hasSection(next) {
			t.Errorf("%s has moved to %s, which does not exist", old, next)
		}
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
		"databases#mongodb":               "### MongoDB",
		"recipes":                         "# Recipes",
	} {
		text, err := m.Read(reference)
		if got, _, _ := strings.Cut(text, "\n"); got != want {
			t.Errorf("%s: got %q and error %v, want %q", reference, got, err, want)
		}
	}
}

// hasSection reports whether today's manual has the section of a reference such as clients#java.
func hasSection(reference string) bool {
	page, anchor, _ := strings.Cut(reference, "#")
	source, err := os.ReadFile("../../docs/" + page + ".md")
	if err != nil {
		return false
	}
	_, err = section(parse(string(source)), anchor)
	return err == nil
}

// TestReleased checks that each section of an earlier release prints a part of today's manual.
func TestReleased(t *testing.T) {
	m := Manual{os.DirFS("../..")}
	for line := range strings.Lines(released) {
		page, sections, _ := strings.Cut(line, " ")
		for anchor := range strings.FieldsSeq(sections) {
			if text, err := m.Read(page + "#" + anchor); err != nil || !strings.HasPrefix(text, "#") {
				t.Errorf("%s#%s: got %q and error %v", page, anchor, text, err)
			}
		}
	}
}

func TestDroppedSection(t *testing.T) {
	const page = "# Recipes\n\n## Debezium\n"
	m := Manual{fstest.MapFS{"docs/recipes.md": {Data: []byte(page)}}}
	if got, err := m.Read("docs/Recipes.md#Avro"); got != page {
		t.Errorf("got %q and error %v, want the whole page", got, err)
	}
	if got, err := m.Read("recipes#h2"); err == nil {
		t.Errorf("got %q for a section of another page, want an error", got)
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
