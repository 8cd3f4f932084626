// Package docs_test checks the pages in docs/, README.md and the tutorial.
//
// It checks the tables and links of every Markdown file of the repository.
//
// It runs the commands in blocks of type console and compares their output and exit code:
//
//	$ COMMAND      runs in bash, in a copy of the examples
//	# exit 1       after a command is its exit code; the default is 0
//	...            in the output matches anything; alone in a line it matches any lines
//	COMMAND &      starts a fencepost on free ports, which the page shows as 9092 and 9644
//	kill %1; wait  stops it and compares its last output
//	go ...         runs in the root of the repository
//
// With -update, the tests write the output into the pages.
//
// Blocks of type fault have fault rules, each with its description below. Other blocks are not
// checked, such as those that need container images.
//
// A comment before a block has a meaning: <!-- file NAME --> writes the block to a file first, and
// <!-- from FILE --> compares it with a file of the repository. <!-- flags of FILE --> marks a command
// for the reader's own service: the test in FILE must use each of its flags.
package docs_test

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/testkit/savedtext"
	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) {
	code := m.Run()
	if code == 0 {
		if err := goleak.Find(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			code = 1
		}
	}
	if workDir != "" {
		os.RemoveAll(workDir)
	}
	os.Exit(code)
}

const manualDir = "../../docs/"

// pages returns all pages.
func pages(t *testing.T) (all []page) {
	t.Helper()
	files, err := filepath.Glob(manualDir + "*.md")
	if err != nil || len(files) == 0 {
		t.Fatalf("found no pages: %v", err)
	}
	for _, file := range append(files, "../../README.md", "../../examples/billing/tutorial/README.md") {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, readPage(file, string(text)))
	}
	return all
}

// TestCommands runs all commands.
func TestCommands(t *testing.T) {
	for _, p := range pages(t) {
		if !slices.ContainsFunc(p.blocks, func(b block) bool { return b.kind == "console" }) {
			continue
		}
		t.Run(p.name(), func(t *testing.T) {
			t.Parallel()
			s := newTranscript(t)
			for _, b := range p.blocks {
				if name, ok := b.marker("file"); ok {
					s.write(t, name, b.text())
				}
				if b.kind == "console" {
					t.Run(fmt.Sprintf("line %d", b.line), func(t *testing.T) { s.run(t, b) })
				}
			}
		})
	}
}

// TestCode compares code with the files that it comes from.
func TestCode(t *testing.T) {
	for _, p := range pages(t) {
		for _, b := range p.blocks {
			file, from := b.marker("from")
			if !from {
				_, given := b.marker("file")
				if !given && b.mark != "needs Docker" && slices.Contains([]string{"go", "python", "java", "js"}, b.kind) {
					t.Errorf("%s:%d: the code needs a comment <!-- from FILE -->", p.file, b.line)
				}
				continue
			}
			source, err := os.ReadFile(filepath.Join("../..", file))
			if err != nil {
				t.Errorf("%s:%d: %v", p.file, b.line, err)
				continue
			}
			if !containsLines(string(source), b.lines) {
				t.Errorf("%s:%d: %s does not contain this:\n%s", p.file, b.line, file, b.text())
			}
		}
	}
}

// TestFaults checks the rules in fault blocks. The indented lines below a rule are its description.
func TestFaults(t *testing.T) {
	for _, p := range pages(t) {
		for _, b := range p.blocks {
			if b.kind == "fault" {
				t.Run(fmt.Sprintf("%s line %d", filepath.Base(p.file), b.line), func(t *testing.T) { checkRules(t, b) })
			}
		}
	}
}

func checkRules(t *testing.T, b block) {
	for _, r := range rules(b.lines) {
		rule, err := fault.Parse(r.text)
		if err != nil {
			t.Error(err)
			continue
		}
		switch {
		case r.description == "" || r.description == rule.Describe():
		case *savedtext.Update:
			replaceIn(t, b.file, r.source, r.text+"\n  "+rule.Describe()+"\n")
		default:
			t.Errorf("%s: got description\n%s\nwant\n%s", r.text, rule.Describe(), r.description)
		}
	}
}

// TestFaultsComplete checks that faults.md has every action and condition.
func TestFaultsComplete(t *testing.T) {
	text, err := os.ReadFile(manualDir + "faults.md")
	if err != nil {
		t.Fatal(err)
	}
	words := []string{"drop", "disconnect", "error CODE", "delay D", "before", "after"}
	_, err = fault.Parse("drop after produce what=1")
	keys := strings.NewReplacer(" or ", ", ").Replace(err.(*fault.SyntaxError).Want)
	words = append(words, strings.Split(keys, ", ")...)
	for _, word := range words {
		if !strings.Contains(string(text), "`"+word) {
			t.Errorf("faults.md does not have `%s`", word)
		}
	}
}

// TestServed compares the table of docs/apis.md with the versions that are served.
func TestServed(t *testing.T) {
	text, err := os.ReadFile(manualDir + "apis.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, found := strings.Cut(string(text), "<!-- served")
	table, _, ended := strings.Cut(rest, "<!-- end -->")
	if !found || !ended {
		t.Fatal("apis.md has no table of served versions")
	}
	got := regexp.MustCompile(`\w+ \d[\d-]*`).FindAllString(table, -1)
	var want []string
	for _, api := range wire.APIs() {
		versions := fmt.Sprintf("%d-%d", api.Min, api.Max)
		if api.Min == api.Max {
			versions = fmt.Sprint(api.Min)
		}
		want = append(want, api.Name+" "+versions)
	}
	slices.Sort(got)
	slices.Sort(want)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the table differs from the served versions (-want +got):\n%s", diff)
	}
}

// TestCodeNames checks that ARCHITECTURE.md and CONTRIBUTING.md name files, functions, types and variables that exist.
func TestCodeNames(t *testing.T) {
	exists := codeNames(t)
	for file, section := range map[string]string{"../../ARCHITECTURE.md": "## Where to find what", "../../CONTRIBUTING.md": "## Adding things"} {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		_, rest, found := strings.Cut(string(text), section)
		if !found {
			t.Errorf("%s has no section %q", file, section)
		}
		rest, _, _ = strings.Cut(rest, "\n## ")
		for _, match := range regexp.MustCompile("`([\\w./]+)`").FindAllStringSubmatch(rest, -1) {
			if !exists[match[1]] {
				t.Errorf("%s names %s, which does not exist", file, match[1])
			}
		}
	}
}

// codeNames returns the names and paths of all files of the repository, and what the Go files declare.
func codeNames(t *testing.T) map[string]bool {
	t.Helper()
	names := make(map[string]bool)
	declaration := regexp.MustCompile(`(?m)^(?:func|type|var) (?:\(\w+ \*?(\w+)\) )?(\w+)`)
	err := fs.WalkDir(os.DirFS("../.."), ".", func(file string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && file != "." && entry.Name()[0] == '.' {
			return fs.SkipDir
		}
		names[file], names[entry.Name()] = true, true
		if path.Ext(file) != ".go" {
			return nil
		}
		code, err := os.ReadFile(filepath.Join("../..", file))
		for _, match := range declaration.FindAllStringSubmatch(string(code), -1) {
			names[match[2]], names[match[1]+"."+match[2]] = true, true
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}
