package main

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// outputOf runs a command line that has to succeed, and returns its standard output.
func outputOf(t *testing.T, args ...string) string {
	t.Helper()
	code, stdout, stderr := runCommand(t, args...)
	if code != exitOK {
		t.Fatalf("fencepost %q: exit code %d\n%s", args, code, stderr)
	}
	return stdout
}

// TestDocs checks that the binary has every page, that the list names it, and that each of its links is a command that works.
func TestDocs(t *testing.T) {
	files, _ := filepath.Glob("../../docs/*.md")
	if len(files) == 0 {
		t.Fatal("found no pages")
	}
	list := outputOf(t, "docs")
	command := regexp.MustCompile(`fencepost docs ([a-z][\w#-]*)`)
	leftOver := regexp.MustCompile(`(?m)^<!--|\]\([^)]*(\.md|#)`)
	links := make(map[string]string)
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".md")
		if name != "README" && !strings.Contains(list, "(fencepost docs "+name+")") {
			t.Errorf("the list does not have %s", name)
		}
		page := outputOf(t, "docs", name)
		if !strings.HasPrefix(page, "# ") || leftOver.MatchString(page) {
			t.Errorf("%s has no title, or has %q", name, leftOver.FindString(page))
		}
		for _, match := range command.FindAllStringSubmatch(page, -1) {
			links[match[1]] = name
		}
	}
	for link, page := range links {
		var out, errors strings.Builder
		if run(t.Context(), []string{"docs", link}, &out, &errors) != exitOK {
			t.Errorf("a link in %s: %s", page, &errors)
		}
	}
}

func TestDocsArguments(t *testing.T) {
	if got := outputOf(t, "docs", "troubleshooting", "no-effect"); !strings.HasPrefix(got, "## No effect\n") {
		t.Errorf("a section as the second argument: got %q", got)
	}
	var out, errors strings.Builder
	const want = "fencepost: unknown page \"recipe\"; did you mean \"recipes\"?\ntry: fencepost docs, to list the pages\n"
	if code := run(t.Context(), []string{"docs", "recipe"}, &out, &errors); code != exitError || errors.String() != want {
		t.Errorf("got exit code %d and %q, want %q", code, &errors, want)
	}
}
