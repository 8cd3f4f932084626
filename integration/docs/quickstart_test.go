package docs_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

// TestQuickstart runs the commands of quickstart.md with its .env, and looks for its excerpts in their output.
func TestQuickstart(t *testing.T) {
	t.Parallel()
	const shownURL = "postgres://billing:secret@localhost/billing"
	s := newTranscript(t)
	database := servertest.StartPostgres(t).NewDatabase(t, "")
	var commands, excerpts []string
	var sample string
	for _, b := range readPage("quickstart.md", readText(t, manualDir+"quickstart.md")).blocks {
		if name, isFile := b.marker("file"); isFile {
			s.write(t, name, strings.ReplaceAll(b.text(), shownURL, database))
		}
		switch b.kind {
		case "sh":
			commands = append(commands, b.lines...)
		case "json":
			sample = b.text()
		case "text":
			excerpts = append(excerpts, b.text())
		}
	}
	if !strings.Contains(s.files[".env"], database) {
		t.Fatal(".env has another database than the test replaces")
	}
	if len(commands) != 3 || len(excerpts) != 3 {
		t.Fatalf("got the commands %q and %d excerpts, want one of each for init, the list and the sweep", commands, len(excerpts))
	}
	addWrongConsumer(t, s)

	for _, run := range []struct {
		command, excerpt string
		code             int
	}{
		{commands[0], excerpts[0], 0},
		{commands[1], excerpts[1], 0},
		{commands[2] + " --only DATABASE_URL/after/kill", excerpts[2], 1},
	} {
		output, code := s.bash(t, run.command)
		if code != run.code {
			t.Fatalf("$ %s\ngot exit code %d, want %d:\n%s", run.command, code, run.code, output)
		}
		checkExcerpt(t, manualDir+"quickstart.md", run.excerpt, output)
		s.write(t, "orders.jsonl", sample) // the reader does that after init
	}
}

// addWrongConsumer writes the file that the reader brings: ./billing.
func addWrongConsumer(t *testing.T, s *transcript) {
	t.Helper()
	if output, code := s.bash(t, "go build -C examples/billing/go"); code != 0 {
		t.Fatal(output)
	}
	const script = "#!/bin/sh\nexec examples/billing/go/billing -wrong\n"
	if err := os.WriteFile(filepath.Join(s.dir, "billing"), []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
}
