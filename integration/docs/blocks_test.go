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

// excuses are the comments before commands that no test can run, and before those of integration/docker/test, which counts its blocks.
var excuses = []string{"needs Docker", "needs a registry", "needs a hosted cluster"}

// TestCodeIsRun checks that TestCommands or a script of CI runs the commands of every block, unless it has an excuse.
func TestCodeIsRun(t *testing.T) {
	for _, p := range pages(t) {
		for _, b := range p.blocks {
			if err := checkRun(os.DirFS("../.."), b); err != nil {
				t.Errorf("%s:%d: %v; see integration/README.md", p.file, b.line, err)
			}
		}
	}
}

var commandLine = regexp.MustCompile(`^(\$|fencepost|go|docker|kcat|curl) `)

func checkRun(repository fs.FS, b block) error {
	_, copied := b.marker("from")
	script, inScript := b.marker("run by")
	test, hasFlags := b.marker("flags of")
	reader, isRead := b.marker("read by")
	switch {
	case isRead:
		_, err := fs.Stat(repository, reader)
		return err
	case hasFlags:
		return checkFlags(repository, test, b)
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

// flagName matches a flag of fencepost or of the JVM, and the variable of a --dependency.
var flagName = regexp.MustCompile(`--[a-z][a-z-]*|-XX:[+\w=]+|[A-Z_]+_URL=`)

// checkFlags checks a command for the user's own service: a test must sweep one of ours with the same flags.
func checkFlags(repository fs.FS, test string, b block) error {
	source, err := fs.ReadFile(repository, test)
	if err != nil {
		return err
	}
	used := flagName.FindAllString(string(source), -1)
	for _, name := range flagName.FindAllString(b.text(), -1) {
		if !slices.Contains(used, name) {
			return fmt.Errorf("%s does not use %s", test, name)
		}
	}
	return nil
}

func TestCodeIsRunProblems(t *testing.T) {
	repository := fstest.MapFS{"run": {Data: []byte("step() { go run ./bench -short; }\nsweep --input-key id\n")}}
	for page, fails := range map[string]bool{
		"```console\n$ fencepost demo\n```":                             false,
		"```text\norders is exactly once\n```":                          false,
		"<!-- needs Docker -->\n```sh\ndocker build .\n```":             false,
		"<!-- run by run -->\n```sh\ngo run ./bench -short  # why\n```": false,
		"<!-- run by run -->\n```sh\ngo run ./bench\n```":               true,
		"<!-- run by none -->\n```sh\ngo run ./bench -short\n```":       true,
		"<!-- flags of run -->\n```sh\nfencepost --input-key a\n```":    false,
		"<!-- flags of run -->\n```sh\nfencepost --input a\n```":        true,
		"<!-- read by run -->\n```sh\nfencepost sweep\n```":             false,
		"<!-- read by none -->\n```sh\nfencepost sweep\n```":            true,
		"<!-- needs time -->\n```sh\n./program\n```":                    true,
		"```\nfencepost demo\n```":                                      true,
		"```text\n$ ./program\n```":                                     true,
	} {
		if err := checkRun(repository, readPage("page.md", page).blocks[0]); (err != nil) != fails {
			t.Errorf("got error %v for\n%s", err, page)
		}
	}
}

// TestRenderContents checks that the manual's first page links to every other page.
func TestRenderContents(t *testing.T) {
	text, err := os.ReadFile(manualDir + "README.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range pages(t) {
		if filepath.Base(p.file) != "README.md" && !strings.Contains(string(text), "("+filepath.Base(p.file)+")") {
			t.Errorf("docs/README.md has no link to %s", p.file)
		}
	}
}

// TestRenderReferences checks the pages and headings that messages and comments name.
// Only a comment may name a file of docs, because a user who reads a message may have only the binary.
func TestRenderReferences(t *testing.T) {
	repository := os.DirFS("../..")
	anchors := 0
	walkRepository(t, func(file string) {
		if !slices.Contains([]string{".go", ".py", ".js", ".ts", ".java", ".yaml", ".json", ".html"}, filepath.Ext(file)) || isAboutManual(file) {
			return
		}
		source, err := fs.ReadFile(repository, file)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(source)) {
			for _, match := range reference.FindAllStringSubmatch(line, -1) {
				link := match[0]
				switch {
				case match[1] != "":
					link = "docs/" + match[1] + ".md" + match[2]
				case match[3] != "":
					link = "docs/troubleshooting.md#" + match[3]
					anchors++
				case !commentLine.MatchString(line) && !strings.HasSuffix(file, "_test.go"):
					t.Errorf("%s names %s outside of a comment: write fencepost docs PAGE", file, link)
				}
				if problem := (document{files: repository, file: "README.md"}).linkProblem(link); problem != "" {
					t.Errorf("%s: %s", file, problem)
				}
			}
		}
	})
	if anchors == 0 {
		t.Error("no error links to docs/troubleshooting.md")
	}
}

var (
	// reference matches a file of the manual, the command that prints a page, and a call of sweep.See.
	reference   = regexp.MustCompile(`\bdocs/[\w-]+\.md(?:#[\w-]+)?|\bfencepost docs ([a-z][\w-]*)(#[\w-]+)?|\bSee\("([\w-]+)"\)`)
	commentLine = regexp.MustCompile(`^\s*(//|#)|\s// `)
)

// isAboutManual reports whether a file tests or prints pages. Such a file names pages that do not exist.
func isAboutManual(file string) bool {
	return strings.HasPrefix(file, "docs/") || strings.HasPrefix(file, "integration/docs/") || strings.HasPrefix(file, "internal/manual/")
}
