package sweep_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

func TestNoteOnAnotherRegistry(t *testing.T) {
	file := filepath.Join(t.TempDir(), "order.json")
	if err := os.WriteFile(file, []byte(`{"type": "object"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	recorded := &recordedSweep{design: "relay", bug: "logs-errors"}
	_, runs := recorded.load(t)
	for _, c := range []struct {
		schema, dependency string
		want               bool
	}{
		{"orders=" + file, "SCHEMA_REGISTRY_URL", true},
		{"orders=" + file, "PAYMENTS_URL", false},
		{"orders=bare:" + file, "SCHEMA_REGISTRY_URL", false},
		{"invoices=" + file, "SCHEMA_REGISTRY_URL", false},
	} {
		p := recorded.program("service", "")
		p.Schemas.Values, p.Dependencies = []string{c.schema}, []string{c.dependency + "=http://127.0.0.1:8081"}
		program, err := spec.New(p, pace.Timers{}, 0, func(string) {})
		if err != nil {
			t.Fatal(err)
		}
		b, err := baseline.Calibrate(program, spec.Service, runs[0], runs[1])
		if err != nil {
			t.Fatal(err)
		}
		isForbiddable := func(n note.Note) bool { return n.Name == "registry" && slices.Contains(note.Names, n.Name) }
		if slices.ContainsFunc(b.Notes, isForbiddable) != c.want {
			t.Errorf("%+v: got the notes %v", c, b.Notes)
		}
	}
}
