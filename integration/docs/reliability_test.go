package docs_test

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	namedTest   = regexp.MustCompile("`((?:Test|Fuzz)\\w+)`")
	writtenTest = regexp.MustCompile(`(?m)^func ((?:Test|Fuzz)\w+)\(\w+ \*testing\.[TF]\)`)
)

const guaranteesPage = "../../internal/testkit/README.md"

// TestReliability checks that each guarantee names a test, and that these tests exist.
func TestReliability(t *testing.T) {
	text, err := os.ReadFile(guaranteesPage)
	if err != nil {
		t.Fatal(err)
	}
	written, guarantees, inTable := writtenTests(t), 0, false
	for n, line := range strings.Split(string(text), "\n") {
		named := namedTest.FindAllStringSubmatch(line, -1)
		header := strings.HasPrefix(line, "| guarantee ")
		inTable = header || inTable && strings.HasPrefix(line, "|")
		if inTable && !header && strings.HasPrefix(line, "| ") {
			guarantees++
			if len(named) == 0 {
				t.Errorf("%s:%d: this guarantee names no test: %s", guaranteesPage, n+1, line)
			}
		}
		for _, name := range named {
			if !written[name[1]] {
				t.Errorf("%s:%d: there is no test %s", guaranteesPage, n+1, name[1])
			}
		}
	}
	if guarantees == 0 {
		t.Errorf("%s has no guarantees", guaranteesPage)
	}
}

// TestMethodPages checks the commands behind the manual's guarantees and figures, as TestCodeIsRun and TestCommands do for its own pages.
func TestMethodPages(t *testing.T) {
	t.Parallel()
	for _, file := range []string{guaranteesPage, "../../bench/README.md"} {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, b := range readPage(file, string(text)).blocks {
			t.Run(fmt.Sprintf("%s line %d", filepath.Base(filepath.Dir(file)), b.line), func(t *testing.T) {
				if err := checkRun(os.DirFS("../.."), b); err != nil {
					t.Error(err)
				}
				if b.kind == "console" {
					newTranscript(t).run(t, b)
				}
			})
		}
	}
}

// writtenTests returns the names of all tests in this repository.
func writtenTests(t *testing.T) map[string]bool {
	t.Helper()
	names := map[string]bool{}
	err := filepath.WalkDir("../..", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && (d.Name() == "testdata" || d.Name() == ".git") {
			return filepath.SkipDir
		}
		if !strings.HasSuffix(path, "_test.go") {
			return nil
		}
		source, err := os.ReadFile(path)
		for _, found := range writtenTest.FindAllSubmatch(source, -1) {
			names[string(found[1])] = true
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}
