package main

import (
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/scenario"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

const repositoryRoot = "../../.."

var released = release{"released"}

func testTree(t *testing.T, dir string) *tree {
	t.Helper()
	source, err := newTree(dir, released.scenarios())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(source.close)
	return source
}

func needTool(t *testing.T, name string) {
	t.Helper()
	tier.Need(t, tier.EndToEnd)
	_, err := exec.LookPath(name)
	tier.Require(t, name, err == nil, ".ci/run install")
}

func TestReleasedScenariosOpen(t *testing.T) {
	want, err := released.lines(kind{name: "stored"})
	if err != nil || len(want) == 0 {
		t.Fatalf("%d lines, error %v", len(want), err)
	}
	for _, line := range want {
		name, _, _ := strings.Cut(line, " ")
		s, err := scenario.Read(filepath.Join(released.scenarios(), name))
		if err != nil {
			t.Fatal(err)
		}
		text, err := json.Marshal(s)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := storedLines(name, string(text)); !slices.Contains(got, line) {
			t.Errorf("%s is lost; the file is read as %s, error %v", line, text, err)
		}
	}
}

// An edit changes the real sources.
type edit struct {
	kind     string
	files    string // a pattern
	old, new string
	line     string // what the check reports as removed, or what the surface has after an addition
}

const (
	openAPIFile = "internal/web/page/openapi.yaml"
	schemaFile  = "internal/scenario/scenario.schema.json"
	javaFiles   = "packages/java/fencepost/src/main/java/io/github/fencepostmq/*.java"
	pythonFiles = "packages/python/src/fencepost/*.py"
)

var removals = []edit{
	{"go", "kafkatest/*.go", "func (b *Broker) Release(", "func (b *Broker) Resume(", "Broker.Release: func(string) (error)"},
	{"command", "cmd/fencepost/*.go", `"rebalance GROUP"`, `"shuffle GROUP"`, "fencepost rebalance"},
	{"command", "cmd/fencepost/*.go", `"idle-timeout"`, `"idle"`, "fencepost --idle-timeout VALUE"},
	{"command", "cmd/fencepost/*.go", "`console|json`", "`console`", "fencepost --log-format json"},
	{"http", openAPIFile, "\n  /healthz:", "\n  /health:", "GET /healthz"},
	{"http", openAPIFile, "name: faults-only", "name: faults", "GET /events query faults-only"},
	{"http", openAPIFile, " leader_epoch: {", " epoch: {", "GET /brokers 200 application/json.partitions[].leader_epoch"},
	{"http", openAPIFile, "required: [error]", "required: []", "error application/json.error is always there"},
	{"scenario", schemaFile, `"brokers": {`, `"nodes": {`, "scenario.brokers"},
	{"scenario", schemaFile, `, "nothing"`, "", "scenario.expect = nothing"},
	{"scenario", schemaFile, "|value$", "", "scenario.identity = value"},
	{"stored", "internal/scenario/*.go", "s.Brokers = ", "_ = ", "format1-docs-scenario.yaml .brokers = 3"},
	{"report", "internal/sweep/report/result/*.go", `json:"input_topics`, `json:"topics`, ".input_topics[]: string"},
	{"metrics", "internal/web/*.go", `"records_aborted_total"`, `"aborted_total"`, "fencepost_records_aborted_total: counter"},
	{"python", pythonFiles, "def add_fault(", "def _add_fault(", "Fencepost.add_fault"},
	{"python", pythonFiles, "times: int = 1", "n: int = 1", "Fencepost.wait_fired(times)"},
	{"python", pythonFiles, "def fencepost(", "def kafka(", "pytest fixture fencepost"},
	{"node", "packages/node/index.js", ", binary", "", "exports binary"},
	{"node", "packages/node/index.d.ts", "  readonly caFile?: string", "", "declares Fencepost.caFile"},
	{"java", javaFiles, "public void addFault(", "void addFault(", "io.github.fencepostmq.Fencepost.addFault(String): void"},
}

var additions = []edit{
	{"go", "kafkatest/*.go", "type Broker struct {", "type Broker struct {\nExtra int", "Broker.Extra: int"},
	{"command", "cmd/fencepost/*.go", `"rebalance GROUP",`, `"shuffle GROUP", Aliases: []string{"rebalance"}, Hidden: true,`, "fencepost shuffle"},
	{"http", openAPIFile, "\n  /healthz:", "\n  /extra:\n    get: {summary: Extra}\n  /healthz:", "GET /extra"},
	{"scenario", schemaFile, `"brokers": {`, `"extra": {}, "brokers": {`, "scenario.extra"},
	{"report", "internal/sweep/report/result/*.go", "type Result struct {", "type Result struct {\nExtra int", ".Extra: number"},
	{"metrics", "internal/web/*.go", "[]simpleMetric{", `[]simpleMetric{{"extra", "Extra.", gauge, func(*sample) uint64 { return 0 }},`, "fencepost_extra: gauge"},
	{"python", pythonFiles, "def add_fault(self, rule: str", "def add_fault(self, rule: str, extra: int = 0", "Fencepost.add_fault(extra)"},
	{"node", "packages/node/index.js", "module.exports = {", "module.exports = { extra: 1,", "exports extra"},
	{"java", javaFiles, "public void addFault(", "public void extra() {} public void addFault(", "io.github.fencepostmq.Fencepost.extra(): void"},
}

func TestRemovalFails(t *testing.T) {
	forEachKind(t, removals, func(t *testing.T, source *tree, k kind, lines []string) {
		if len(lines) == 0 {
			t.Error("no test removes something of this kind")
		}
		var out strings.Builder
		if err := released.check(source, []kind{k}, &out); err == nil {
			t.Error("the check passes")
		} else if out.Len() == 0 {
			t.Fatal(err)
		}
		for _, line := range lines {
			if !strings.Contains(out.String(), ": "+line+"\n") {
				t.Errorf("the check does not report %q:\n%s", line, &out)
			}
		}
	})
}

func TestAdditionPasses(t *testing.T) {
	tier.Need(t, tier.Full) // it compiles the command once more
	forEachKind(t, additions, func(t *testing.T, source *tree, k kind, lines []string) {
		var current []string
		remember := kind{k.name, func(source *tree) (_ []string, err error) {
			current, err = k.extract(source)
			return current, err
		}}
		var out strings.Builder
		if err := released.check(source, []kind{remember}, &out); err != nil {
			t.Errorf("%v\n%s", err, &out)
		}
		for _, line := range lines {
			if !slices.Contains(current, line) {
				t.Errorf("the surface does not have %q", line)
			}
		}
	})
}

// forEachKind runs a test for each kind, with a tree that has the edits, and with the lines of the edits of that kind.
func forEachKind(t *testing.T, edits []edit, test func(t *testing.T, source *tree, k kind, lines []string)) {
	tier.Need(t, tier.EndToEnd)
	// The go command reads the real directory with an overlay, because its cache has nothing for a copy.
	compiled, copied := testTree(t, repositoryRoot), testTree(t, t.TempDir())
	for _, pattern := range []string{openAPIFile, schemaFile, javaFiles, pythonFiles, "packages/node/*.*"} {
		for name, text := range readFiles(t, compiled, pattern) {
			writeFile(t, copied.path(name), text)
		}
	}
	sources, lines := map[string]*tree{"stored": compiled}, map[string][]string{}
	for _, e := range edits {
		sources[e.kind], lines[e.kind] = copied, append(lines[e.kind], e.line)
		if strings.HasSuffix(e.files, ".go") {
			sources[e.kind] = compiled
		}
		e.apply(t, sources[e.kind])
	}
	for _, k := range kinds {
		t.Run(k.name, func(t *testing.T) {
			if tool, ok := map[string]string{"python": "python3", "node": "node", "java": "javac"}[k.name]; ok {
				needTool(t, tool)
			}
			test(t, sources[k.name], k, lines[k.name])
		})
	}
}

func (e edit) apply(t *testing.T, source *tree) {
	t.Helper()
	found := false
	for name, text := range readFiles(t, source, e.files) {
		if !strings.Contains(text, e.old) || strings.HasSuffix(name, "_test.go") {
			continue
		}
		found, text = true, strings.ReplaceAll(text, e.old, e.new)
		if !strings.HasSuffix(name, ".go") {
			writeFile(t, source.path(name), text)
		} else if err := source.replace(name, []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	if !found {
		t.Fatalf("%s no longer has %q: change this edit to fit the sources", e.files, e.old)
	}
}

// readFiles returns the text of the files that match a pattern, by their path in the tree.
func readFiles(t *testing.T, source *tree, pattern string) map[string]string {
	t.Helper()
	paths, err := filepath.Glob(source.path(pattern))
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{}
	for _, path := range paths {
		name := filepath.ToSlash(path[len(source.dir)+1:])
		if replaced, ok := source.overlay[path]; ok {
			path = replaced
		}
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		files[name] = string(text)
	}
	return files
}

func TestUsage(t *testing.T) {
	if err := run(nil, io.Discard); err == nil || !strings.Contains(err.Error(), "root of the repository") {
		t.Errorf("in another directory: %v", err)
	}
	t.Chdir(repositoryRoot)
	for args, want := range map[string]string{"record": "usage", "rust": `unknown kind "rust"`} {
		if err := run([]string{args}, io.Discard); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("surface %s: %v, want %s", args, err, want)
		}
	}
}
