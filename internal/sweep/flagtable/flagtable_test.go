package flagtable

import (
	"encoding/json"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// The root package checks the Go API in TestProgramHasEachFlag. The Python package passes on every keyword, and its tests
// try each key of the schema.

func read(t *testing.T, path string) []byte {
	t.Helper()
	data, err := os.ReadFile("../../../" + path)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// TestSchema checks that the JSON schema has the keys of the table, with their types and limits.
func TestSchema(t *testing.T) {
	type key struct {
		Type    string
		Ref     string `json:"$ref"`
		Maximum int
	}
	var schema struct {
		Properties struct {
			Sweep struct{ Properties map[string]key }
		}
	}
	if err := json.Unmarshal(read(t, "internal/scenario/scenario.schema.json"), &schema); err != nil {
		t.Fatal(err)
	}
	kinds := map[reflect.Type]key{
		reflect.TypeFor[*string]():        {Type: "string"},
		reflect.TypeFor[*time.Duration](): {Type: "string"},
		reflect.TypeFor[*[]string]():      {Ref: "#/$defs/texts"},
		reflect.TypeFor[*bool]():          {Type: "boolean"},
		reflect.TypeFor[*int]():           {Type: "integer"},
	}
	keys := schema.Properties.Sweep.Properties
	delete(keys, "command")
	for _, flag := range new(Values).Flags() {
		want, isKnown := kinds[reflect.TypeOf(flag.Field)]
		want.Maximum = flag.Max
		if !isKnown {
			t.Errorf("%s has the unknown kind %T", flag.Name, flag.Field)
		} else if keys[flag.Name] != want {
			t.Errorf("the schema has %+v for %s, want %+v", keys[flag.Name], flag.Name, want)
		}
		delete(keys, flag.Name)
	}
	for name := range keys {
		t.Errorf("the schema has the key %s, and the table does not", name)
	}
}

func TestNodeDeclaresEachFlag(t *testing.T) {
	options := string(regexp.MustCompile(`(?s)interface SweepOptions.*?\n}`).Find(read(t, "packages/node/index.d.ts")))
	for _, flag := range new(Values).Flags() {
		name := regexp.MustCompile(`-.`).ReplaceAllStringFunc(flag.Name, func(s string) string { return strings.ToUpper(s[1:]) })
		if !strings.Contains(options, "\n  "+name+"?:") {
			t.Errorf("SweepOptions lacks %s", name)
		}
	}
}

func TestJavaHasEachFlag(t *testing.T) {
	withoutMethod := []string{ // users pass them to Sweep.flags
		"input-key", "input-format", "service", "calls", "calls-key", "setup", "teardown", "template", "signal", "wait", "last", "abort-transactions",
		"timeout", "disturb", "instances", "listen", "only", "fail-fast", "parallel", "ordered", "schema", "key-schema",
	}
	source := read(t, "packages/java/fencepost/src/main/java/io/github/fencepostmq/Sweep.java")
	for _, flag := range new(Values).Flags() {
		hasMethod := regexp.MustCompile(`return flags\("--` + flag.Name + `[="]`).Match(source)
		if hasMethod == slices.Contains(withoutMethod, flag.Name) {
			t.Errorf("--%s needs either a method of Sweep or an entry in withoutMethod", flag.Name)
		}
	}
}
