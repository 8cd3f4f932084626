package commandtest

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
)

// ReportFile returns a file for --report, and a function that reads its JSON once the command has ended.
func ReportFile[Report any](t *testing.T) (file string, read func() Report) {
	file = filepath.Join(t.TempDir(), "report.json")
	return file, func() (r Report) {
		t.Helper()
		data, err := os.ReadFile(file)
		if err == nil {
			err = json.Unmarshal(data, &r)
		}
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
}
