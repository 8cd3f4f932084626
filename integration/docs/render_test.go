package docs_test

import (
	"bytes"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	gfm "github.com/yuin/goldmark/extension/ast"
	"github.com/yuin/goldmark/text"
)

// TestRender parses every Markdown file of the repository as GitHub does, and checks its tables and links.
func TestRender(t *testing.T) {
	found := 0
	walkRepository(t, func(file string) {
		if path.Ext(file) == ".md" {
			found++
			for _, problem := range renderProblems(os.DirFS("../.."), file) {
				t.Error(problem)
			}
		}
	})
	if found == 0 {
		t.Fatal("found no pages")
	}
}

// walkRepository visits the files of the repository, apart from test data and what tools have installed or built.
func walkRepository(t *testing.T, visit func(file string)) {
	t.Helper()
	err := fs.WalkDir(os.DirFS("../.."), ".", func(file string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case !entry.IsDir():
			visit(file)
		case slices.Contains([]string{".git", ".cache", ".venv", "dist", "node_modules", "target", "testdata"}, entry.Name()):
			return fs.SkipDir
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// A document is a Markdown file, parsed as GitHub Flavored Markdown.
type document struct {
	files  fs.FS
	file   string
	source []byte
	root   ast.Node
}

func parseDocument(files fs.FS, file string) (document, error) {
	source, err := fs.ReadFile(files, file)
	root := goldmark.New(goldmark.WithExtensions(extension.GFM)).Parser().Parse(text.NewReader(source))
	return document{files, file, source, root}, err
}

// walk visits a node and its descendants.
func walk(n ast.Node, visit func(ast.Node)) {
	visit(n)
	for child := n.FirstChild(); child != nil; child = child.NextSibling() {
		walk(child, visit)
	}
}

// renderProblems returns the broken tables and links of a file.
func renderProblems(files fs.FS, file string) (problems []string) {
	d, err := parseDocument(files, file)
	if err != nil {
		return []string{err.Error()}
	}
	walk(d.root, func(n ast.Node) {
		if problem := d.problem(n); problem != "" {
			problems = append(problems, fmt.Sprintf("%s:%d: %s", file, 1+bytes.Count(d.source[:start(n)], []byte("\n")), problem))
		}
	})
	return problems
}

// start returns the position in the source of the block that holds a node, or of the first cell of a table or row.
func start(n ast.Node) int {
	for n.Type() == ast.TypeInline {
		n = n.Parent()
	}
	for ; n != nil; n = n.FirstChild() {
		if n.Type() == ast.TypeBlock && n.Lines().Len() > 0 {
			return n.Lines().At(0).Start
		}
	}
	return 0
}

var (
	tableRow = regexp.MustCompile(`(?m)^\s*\|.*\|\s*$`)

	// unparsedLink matches what is left of [text](target) or [text][label] if it is not a link.
	unparsedLink = regexp.MustCompile(`\]\(|\[[^\]]+\]\[[^\]]*\]`)
)

func (d document) problem(n ast.Node) string {
	switch n := n.(type) {
	case *ast.Link:
		return d.linkProblem(string(n.Destination))
	case *ast.Image:
		return d.linkProblem(string(n.Destination))
	case *gfm.Table:
		if n.ChildCount() == 1 {
			return "the table has no rows"
		}
	case *gfm.TableRow:
		if got, want := d.cells(n), n.Parent().FirstChild().ChildCount(); got != want {
			return fmt.Sprintf(`the row has %d cells, the header %d; write | in a cell as \|, and end a table with an empty line`, got, want)
		}
	case *ast.Paragraph, *ast.TextBlock, *ast.HTMLBlock, *gfm.TableCell:
		if tableRow.Match(n.Lines().Value(d.source)) {
			return "rows outside of a table"
		}
		if unparsedLink.MatchString(d.plain(n, false)) {
			return "a link is shown as text"
		}
	}
	return ""
}

// cells counts the cells of a row in the source, because the parser adds missing cells and drops extra ones.
func (d document) cells(row ast.Node) int {
	line, _, _ := bytes.Cut(d.source[bytes.LastIndexByte(d.source[:start(row)], '\n')+1:], []byte("\n"))
	cells := strings.Trim(strings.ReplaceAll(string(line), `\|`, "x"), "> \t\r")
	return 1 + strings.Count(strings.TrimSuffix(strings.TrimPrefix(cells, "|"), "|"), "|")
}

// plain returns the text of a node without markup.
func (d document) plain(n ast.Node, withCode bool) string {
	var b strings.Builder
	walk(n, func(n ast.Node) {
		if t, ok := n.(*ast.Text); ok && (withCode || n.Parent().Kind() != ast.KindCodeSpan) {
			b.Write(t.Value(d.source))
		}
	})
	return b.String()
}

// ownURL matches the start of a link to this repository. The READMEs of packages need such links.
var ownURL = regexp.MustCompile(`^https://github\.com/fencepostmq/fencepost/(blob|tree)/main`)

func (d document) linkProblem(link string) string {
	u, err := url.Parse(ownURL.ReplaceAllString(link, ""))
	switch {
	case err != nil:
		return err.Error()
	case link == "":
		return "a link has no target"
	case u.Scheme != "" || u.Host != "":
		return ""
	}
	file := path.Join(path.Dir(d.file), u.Path)
	if u.Path == "" {
		file = d.file
	} else if path.IsAbs(u.Path) {
		file = path.Join(".", u.Path)
	}
	if _, err := fs.Stat(d.files, file); err != nil {
		return fmt.Sprintf("link to %s: no such file", link)
	}
	if u.Fragment == "" || path.Ext(file) != ".md" {
		return ""
	}
	if target, err := parseDocument(d.files, file); err != nil || !target.anchors()[u.Fragment] {
		return fmt.Sprintf("link to %s: no such heading", link)
	}
	return ""
}

var notInAnchor = regexp.MustCompile(`[^\p{L}\p{M}\p{N}_ -]`)

// anchors returns the ids that GitHub gives the headings.
func (d document) anchors() map[string]bool {
	all := make(map[string]bool)
	walk(d.root, func(n ast.Node) {
		if n.Kind() != ast.KindHeading {
			return
		}
		name := strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(d.plain(n, true)), ""), " ", "-")
		id := name
		for i := 1; all[id]; i++ {
			id = fmt.Sprintf("%s-%d", name, i)
		}
		all[id] = true
	})
	return all
}

func TestRenderProblems(t *testing.T) {
	const header = "| a | b |\n|---|---|\n"
	const advice = `; write | in a cell as \|, and end a table with an empty line`
	for _, c := range []struct {
		name, page string
		want       []string
	}{
		{"a table", header + "| `x \\| y` | |\n| | 2 |\n", nil},
		{"a comment in a table", header + "<!-- x -->\n| 1 | 2 |\n", []string{"1: the table has no rows", "4: rows outside of a table"}},
		{"an empty line in a table", header + "| 1 | 2 |\n\n| 3 | 4 |\n", []string{"5: rows outside of a table"}},
		{"a short delimiter row", "| a | b | c |\n|---|---|\n| 1 | 2 | 3 |\n", []string{"1: rows outside of a table"}},
		{"a pipe in code", header + "| `x | y` | 2 |\n", []string{"3: the row has 3 cells, the header 2" + advice}},
		{"text after a table", header + "| 1 | 2 |\ntext\n", []string{"4: the row has 1 cells, the header 2" + advice}},
		{"code", "```\n| 1 | 2 |\n[a](no.md)\n```\n`[a](no.md)`\n", nil},
		{"links", "# Top\n[a](b.md#the---flag-v2) [b](../docs/b.md#same-1) [c](#top) [d](/docs) [e](https://example.com/x)\n", nil},
		{"a missing file", "text\n\n[a](no.md)\n", []string{"3: link to no.md: no such file"}},
		{"a missing image", "![a](no.png)\n", []string{"1: link to no.png: no such file"}},
		{"a missing heading", "[a](b.md#same-2)\n", []string{"1: link to b.md#same-2: no such heading"}},
		{"a reference to a missing file", "[a][x]\n\n[x]: no.md\n", []string{"1: link to no.md: no such file"}},
		{"an undefined reference", "[a][x]\n", []string{"1: a link is shown as text"}},
		{"a space in a target", "[a](b .md)\n", []string{"1: a link is shown as text"}},
		{"a URL of the repository", "[a](https://github.com/fencepostmq/fencepost/blob/main/b.md)\n",
			[]string{"1: link to https://github.com/fencepostmq/fencepost/blob/main/b.md: no such file"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := renderProblems(fstest.MapFS{
				"docs/a.md": {Data: []byte(c.page)},
				"docs/b.md": {Data: []byte("# The `--flag` (v2)\n## Same\n## Same\n")},
			}, "docs/a.md")
			for i := range got {
				got[i] = strings.TrimPrefix(got[i], "docs/a.md:")
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("the problems differ (-want +got):\n%s", diff)
			}
		})
	}
}
