package main

import (
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// library is a module whose public types are aliases of internal ones.
var library = map[string]string{
	"go.mod": "module example.com/lib\n\ngo 1.26\n",
	"lib.go": `package lib

import "example.com/lib/internal/first"

type Report = first.Report

const Good = first.Good

type TB interface{ Helper() }

type config struct{}

type Option func(*config)

type Cell struct{ Name string }

func Check(t TB, o Option) (Report, []Cell) { return Report{}, nil }
`,
	"virtual/virtual.go": `package virtual

import "example.com/lib"

func Sweep(options ...lib.Option) {}
`,
	"internal/first/first.go": `package first

type State string

const Good State = "good"

type Report struct {
	Seed   int
	Topics []Topic
}

type Topic struct {
	Counts
	Name string ` + "`json:\"topic\"`" + `
}

type Counts struct{ Records int }

func (t Topic) String() string { return "" }
`,
}

// writeLibrary writes the library with replacements, which apply to paths and to the text.
func writeLibrary(t *testing.T, dir string, oldnew ...string) *tree {
	t.Helper()
	replacer, files := strings.NewReplacer(oldnew...), map[string]string{}
	for name, text := range library {
		files[replacer.Replace(name)] = replacer.Replace(text)
	}
	if len(oldnew) > 0 && maps.Equal(files, library) {
		t.Fatalf("%q changes nothing", oldnew)
	}
	for name, text := range files {
		writeFile(t, filepath.Join(dir, name), text)
	}
	return testTree(t, dir)
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func emptyRelease(t *testing.T) release {
	r := release{t.TempDir()}
	writeFile(t, filepath.Join(r.dir, "commit"), "none\n")
	writeFile(t, filepath.Join(r.dir, "exceptions"), "")
	return r
}

var goKind = kind{"go", goSurface}

func TestGoAPI(t *testing.T) {
	r := emptyRelease(t)
	if err := r.record(writeLibrary(t, t.TempDir()), []kind{goKind}); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name   string
		oldnew []string
		want   string // a missing line, "" for none
	}{
		{"internal package renamed", []string{"first", "second"}, ""},
		{"internal type renamed", []string{"[]Topic", "[]Part", "type Topic", "type Part", "t Topic", "t Part"}, ""},
		{"type moved to an internal package", []string{
			"type Cell struct{ Name string }", "type Cell = first.Case", "type State", "type Case struct{ Name string }\ntype State",
		}, ""},
		{"internal type gets a public name", []string{"type config", "type Topic = first.Topic\ntype config"}, ""},
		{"config of options changed", []string{"*config", "*config, config"}, ""},
		{"field and function added", []string{"Seed ", "New bool\nSeed ", "type config", "func New() {}\ntype config"}, ""},

		{"function removed", []string{"func Check", "func check"}, "Check: func(_, _) (_, []_)"},
		{"function of the package virtual removed", []string{"func Sweep", "func sweep"}, "virtual.Sweep(1) is Option"},
		{"parameter added", []string{"o Option", "o Option, n int"}, "Check: func(_, _) (_, []_)"},
		{"other result", []string{"[]Cell)", "[]Report)"}, "Check()#2[] is Cell"},
		{"field of an internal type removed", []string{"Name string `", "name string `"}, "Report.Topics[].Name: string"},
		{"field of an embedded type changed", []string{"Records int", "Records uint"}, "Report.Topics[].Records: int"},
		{"name in JSON changed", []string{`"topic"`, `"name"`}, `Report.Topics[].Name is "topic" in JSON`},
		{"method of an internal type removed", []string{"String()", "text()"}, "Report.Topics[].String: func() (string)"},
		{"method needs a pointer", []string{"t Topic", "t *Topic"}, "Report.Topics[].String needs no pointer"},
		{"constant changed", []string{`"good"`, `"fine"`}, `Good = "good"`},
		{"method added to an interface", []string{"Helper()", "Helper(); Log()"}, "TB is based on interface{Helper()}"},
		{"no longer comparable", []string{"struct{ Name string }", "struct{ Name string; Tags []string }"}, "Cell is comparable"},
		{"field moved to an embedded type", []string{"struct{ Name string }", "struct{ base }\ntype base struct{ Name string }"}, "Cell{Name}"},
	} {
		t.Run(c.name, func(t *testing.T) {
			missing, err := r.missing(writeLibrary(t, t.TempDir(), c.oldnew...), goKind)
			if err != nil || c.want == "" && len(missing) > 0 || c.want != "" && !slices.Contains(missing, c.want) {
				t.Errorf("missing %q, want %q; error: %v", missing, c.want, err)
			}
		})
	}
}

func TestException(t *testing.T) {
	r := emptyRelease(t)
	if err := r.record(writeLibrary(t, t.TempDir()), []kind{goKind}); err != nil {
		t.Fatal(err)
	}
	writeFile(t, filepath.Join(r.dir, "exceptions"), "Check: func(_, _) (_, []_) => Check: func(_, ..._) (_, []_)\n")
	if err := r.check(writeLibrary(t, t.TempDir(), "o Option", "o ...Option"), []kind{goKind}, io.Discard); err != nil {
		t.Errorf("the listed change fails: %v", err)
	}
	if r.check(writeLibrary(t, t.TempDir(), "o Option", "o Option, n int"), []kind{goKind}, io.Discard) == nil {
		t.Error("another change of the same function passes")
	}
}

func TestRecordCommit(t *testing.T) {
	needTool(t, "git")
	r, repository := emptyRelease(t), t.TempDir()
	git := func(args ...string) string {
		t.Helper()
		settings := []string{"-C", repository, "-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"}
		out, err := output(exec.Command("git", append(settings, args...)...))
		if err != nil {
			t.Fatal(err)
		}
		return strings.TrimSpace(out)
	}
	commit := func(oldnew ...string) string {
		writeLibrary(t, repository, oldnew...)
		git("add", ".")
		git("commit", "-m", "a release")
		return git("rev-parse", "HEAD")
	}
	git("init")
	first, added, removed := commit(), commit("type config", "func New() {}\ntype config"), commit("func Check", "func check")
	for _, c := range []struct {
		revision, wantCommit string
		wantNew              bool
	}{{first, first, false}, {added, added, true}, {removed, added, true}, {"no-such-commit", added, true}} {
		err := r.recordCommit(repository, c.revision, []kind{goKind})
		if got, _ := r.commit(); got != c.wantCommit || (err == nil) != (c.revision == c.wantCommit) {
			t.Errorf("record %s: the release is %s, want %s; error: %v", c.revision, got, c.wantCommit, err)
		}
		lines, err := r.lines(goKind)
		if err != nil || slices.Contains(lines, "New: func()") != c.wantNew || !slices.Contains(lines, "Check(1) is TB") {
			t.Errorf("record %s: lines %q, error %v", c.revision, lines, err)
		}
	}
}
