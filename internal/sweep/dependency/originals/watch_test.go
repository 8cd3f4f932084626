package originals

import (
	"context"
	"errors"
	"maps"
	"strings"
	"testing"
)

func want(t *testing.T, warnings []string, parts ...string) {
	t.Helper()
	if len(warnings) != len(parts) {
		t.Fatalf("got %q, want %q", warnings, parts)
	}
	for i, part := range parts {
		if !strings.Contains(warnings[i], part) {
			t.Errorf("got %q, want %q", warnings[i], part)
		}
	}
}

func TestWatch(t *testing.T) {
	var printed []string
	var err error
	now := Fingerprint{"a": "1", "b": "1", "same": "1"}
	take := func(context.Context) (Fingerprint, error) { return maps.Clone(now), err }
	w := Begin(t.Context(), func(s string) { printed = append(printed, s) }, Source{Name: "DB", Take: take})
	now["a"] = "2"
	w.EndRun()
	now = Fingerprint{"a": "1", "c": "1", "same": "1"}
	w.EndRun()
	want(t, printed, "DB has changed: a.")
	want(t, w.End(), "DB has changed: a, b and c.")
	err = errors.New("it is gone")
	want(t, w.End(), "cannot check DB for changes: it is gone", "a, b and c")
}
