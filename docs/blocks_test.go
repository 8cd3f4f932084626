package docs_test

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// excuses are the comments before commands that no test can run.
var excuses = []string{"needs Docker", "needs a registry", "needs a hosted cluster"}

// TestCodeIsRun checks that TestCommands or a script of CI runs the commands of every block, unless it has an excuse.
func TestCodeIsRun(t *testing.T) {
	for _, p := range pages(t) {
		for _, b := range p.blocks {
			if err := checkRun(os.DirFS(".."), b); err != nil {
				t.Errorf("%s:%d: %v; see CONTRIBUTING.md", p.file, b.line, err)
			}
		}
	}
}

var commandLine = regexp.MustCompile(`^(\$|fencepost|go|docker|kcat|curl) `)

func checkRun(repository fs.FS, b block) error {
	_, copied := b.marker("from")
	script, inScript := b.marker("run by")
	switch {
	case copied || slices.Contains(excuses, b.mark):
		return nil
	case inScript:
		source, err := fs.ReadFile(repository, script)
		if err != nil {
			return err
		}
		for _, line := range b.lines {
			command, _, _ := strings.Cut(line, " #")
			if command = strings.TrimSpace(command); !regexp.MustCompile(`(?m)\s` + regexp.QuoteMeta(command) + `(;|$)`).Match(source) {
				return fmt.Errorf("%s does not run %q", script, command)
			}
		}
	case slices.Contains([]string{"sh", "bash", "shell"}, b.kind), (b.kind == "" || b.kind == "text") && slices.ContainsFunc(b.lines, commandLine.MatchString):
		return fmt.Errorf("no test runs this block of type %q: use the type console", b.kind)
	}
	return nil
}

func TestCodeIsRunProblems(t *testing.T) {
	repository := fstest.MapFS{"run": {Data: []byte("step() { go run ./bench -short; }\n")}}
	for page, fails := range map[string]bool{
		"```console\n$ fencepost demo\n```":                             false,
		"```text\norders is exactly once\n```":                          false,
		"<!-- needs Docker -->\n```sh\ndocker build .\n```":             false,
		"<!-- run by run -->\n```sh\ngo run ./bench -short  # why\n```": false,
		"<!-- run by run -->\n```sh\ngo run ./bench\n```":               true,
		"<!-- run by none -->\n```sh\ngo run ./bench -short\n```":       true,
		"<!-- needs time -->\n```sh\n./program\n```":                    true,
		"```\nfencepost demo\n```":                                      true,
		"```text\n$ ./program\n```":                                     true,
	} {
		if err := checkRun(repository, readPage("page.md", page).blocks[0]); (err != nil) != fails {
			t.Errorf("got error %v for\n%s", err, page)
		}
	}
}

// TestRenderContents checks that the table of README.md has every page.
func TestRenderContents(t *testing.T) {
	text, err := os.ReadFile("../README.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(text), "## Documentation")
	for _, p := range pages(t) {
		if filepath.Dir(p.file) == "." && !strings.Contains(table, "(docs/"+p.file+")") {
			t.Errorf("the table of README.md has no line for %s", p.file)
		}
	}
}
