package originals

import (
	"context"
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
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

func TestSQLiteFiles(t *testing.T) {
	sqlite := servertest.Find(t, "sqlite3", "sqlite3")
	t.Chdir(t.TempDir())
	run := func(file string, commands ...string) {
		t.Helper()
		errDir := os.MkdirAll(filepath.Dir(file), 0o700)
		if output, err := exec.Command(sqlite, append([]string{file}, commands...)...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", errors.Join(errDir, err), output)
		}
	}
	const keepLog, insert = ".dbconfig no_ckpt_on_close on", "INSERT INTO paid VALUES (1)"
	for _, file := range []string{"data/no-extension", "logged.db", "removed.db", "read.db", ".cache/tool.db", "fencepost-17/run.db", ".coverage", ".coverage.host.17", ".dev.db"} {
		run(file, "PRAGMA journal_mode = WAL", "CREATE TABLE paid (cents)")
	}
	w := Begin(t.Context(), func(string) {}, SQLiteFiles(FindSQLite("")))
	run("read.db", keepLog, "SELECT * FROM paid")
	run("new.db", "CREATE TABLE paid (cents)")
	run(".cache/tool.db", insert)
	run("fencepost-17/run.db", insert)
	run(".coverage", insert)
	run(".coverage.host.17", insert)
	want(t, w.End())

	run(".dev.db", insert)
	want(t, w.End(), `changed: file ".dev.db".`)

	run("data/no-extension", insert)
	run("logged.db", keepLog, insert)
	if err := os.Remove("removed.db"); err != nil {
		t.Fatal(err)
	}
	want(t, w.End(), `no-extension", file "logged.db" and file "removed.db".`)
}
