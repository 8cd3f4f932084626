package result

import (
	"compress/gzip"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// TestStoredReports opens the reports that users may have stored. Each field of their cells, findings and notes keeps its value.
func TestStoredReports(t *testing.T) {
	files, _ := filepath.Glob("testdata/report-*")
	if len(files) == 0 {
		t.Fatal("found no reports")
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			data := readStored(t, file)
			r, err := parseEarlier(data)
			if err != nil {
				t.Fatal(err)
			}
			again, err := json.Marshal(r)
			if err != nil {
				t.Fatal(err)
			}
			var stored, opened struct{ Cells, Findings, Notes any }
			if err := json.Unmarshal(data, &stored); err != nil {
				t.Fatal(err)
			}
			if err := json.Unmarshal(again, &opened); err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(stored, opened, cmp.FilterPath(isAdded, cmp.Ignore()), cmp.FilterPath(isQuiet, cmp.Ignore())); diff != "" {
				t.Errorf("(-stored +opened)\n%s", diff)
			}
		})
	}
}

// isAdded reports whether only the opened report has a field, as after a migration.
func isAdded(p cmp.Path) bool {
	field, isField := p.Last().(cmp.MapIndex)
	if !isField {
		return false
	}
	stored, _ := field.Values()
	return !stored.IsValid()
}

// isQuiet matches a field that says nothing about a sweep. It told the package for Python not to warn of a note.
func isQuiet(p cmp.Path) bool {
	field, isField := p.Last().(cmp.MapIndex)
	return isField && field.Key().String() == "quiet"
}

func readStored(t *testing.T, name string) []byte {
	t.Helper()
	file, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	var content io.Reader = file
	if filepath.Ext(name) == ".gz" {
		if content, err = gzip.NewReader(file); err != nil {
			t.Fatal(err)
		}
	}
	data, err := io.ReadAll(content)
	if err != nil {
		t.Fatal(err)
	}
	return data
}
