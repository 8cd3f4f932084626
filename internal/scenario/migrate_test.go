package scenario

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// TestStoredFiles opens the files that users may have stored, and compares each value with testdata/stored.txt.
// The files never change. A line of stored.txt changes only with the migration that explains it.
func TestStoredFiles(t *testing.T) {
	files, err := filepath.Glob("testdata/stored/*")
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, file := range files {
		s, err := Read(file)
		if err != nil {
			t.Fatal(err)
		}
		data, err := json.Marshal(s)
		if err != nil {
			t.Fatal(err)
		}
		var value any
		decoder := json.NewDecoder(bytes.NewReader(data))
		decoder.UseNumber() // a seed has 64 bits
		if err := decoder.Decode(&value); err != nil {
			t.Fatal(err)
		}
		got = append(got, leaves(filepath.Base(file)+" ", value)...)
	}
	slices.Sort(got)
	want, err := os.ReadFile("testdata/stored.txt")
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(slices.Sorted(strings.Lines(string(want))), got); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

// leaves returns a line for each scalar in a JSON value.
func leaves(path string, value any) (lines []string) {
	switch value := value.(type) {
	case map[string]any:
		for key, v := range value {
			lines = append(lines, leaves(path+"."+key, v)...)
		}
	case []any:
		for i, v := range value {
			lines = append(lines, leaves(fmt.Sprintf("%s[%d]", path, i), v)...)
		}
	default:
		lines = append(lines, fmt.Sprintf("%s = %v\n", path, value))
	}
	return lines
}

func TestMigrations(t *testing.T) {
	defer func(today []migration) { migrations = today }(migrations)
	migrations = []migration{
		{key: "sweep.gone"},
		{key: "sweep.fail-for", to: "sweep.forbid"},
		{key: "sweep.forbid", value: "dropped"},
		{key: "sweep.forbid", value: "first", to: "second"},
		{key: "sweep.forbid", value: "second", to: "third"},
	}
	for text, want := range map[string]Sweep{
		"{gone: true, quick: true}":           {"quick": true},
		"{gone: [&a x], only: *a}":            {"only": []string{"x"}},
		"{fail-for: [first, dropped, other]}": {"forbid": []string{"third", "other"}},
		"{forbid: dropped}":                   {},
		"{forbid: &a [first], only: *a}":      {"forbid": []string{"third"}, "only": []string{"first"}},
		"{only: &a second, forbid: [*a, ~]}":  {"forbid": []string{"third"}, "only": []string{"second"}},
	} {
		got, err := Parse("", []byte("sweep: "+text))
		if err != nil {
			t.Errorf("%s: %v", text, err)
		} else if diff := cmp.Diff(want, got.Sweep); diff != "" {
			t.Errorf("%s: (-want +got)\n%s", text, diff)
		}
	}
	for _, text := range []string{"gone: true", "sweep: {x: 1}", `"": 1`} {
		_, err := Parse("", []byte(text))
		if err == nil {
			t.Errorf("%s is accepted", text)
		} else if _, offered, _ := strings.Cut(err.Error(), "want"); strings.Contains(offered, "gone") {
			t.Errorf("%s: the error offers a dropped key: %v", text, err)
		}
	}
}

func TestRequiredCopies(t *testing.T) {
	got, err := Parse("", []byte(`sweep: {require-copy: [A, B], dependency: ["A=redis://localhost", "B=mysql://app@localhost/sweep_{run}", "C=redis://localhost:{port:c}"]}`))
	if err != nil {
		t.Fatal(err)
	}
	if copies := got.Sweep.Texts("copy"); !slices.Equal(copies, []string{"B"}) {
		t.Errorf("copy has %q, want only the required dependency with a placeholder", copies)
	}
}
