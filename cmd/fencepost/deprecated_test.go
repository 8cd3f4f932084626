package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// outputOf runs a command line that has to succeed, and returns its standard output.
func outputOf(t *testing.T, args ...string) string {
	t.Helper()
	var stdout, stderr strings.Builder
	if code := run(t.Context(), args, &stdout, &stderr); code != exitOK {
		t.Fatalf("fencepost %q: exit code %d\n%s", args, code, &stderr)
	}
	return stdout.String()
}

func TestDeprecatedCheck(t *testing.T) {
	const rule = "drop after produce topic=orders"
	if got, want := outputOf(t, "check", rule), outputOf(t, "explain", rule); got != want || got == "" {
		t.Errorf("check prints %q, explain %q", got, want)
	}
}

func TestDeprecatedMan(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "man1")
	outputOf(t, "man", dir)
	page, err := os.ReadFile(filepath.Join(dir, "fencepost-sweep.1"))
	if err != nil || !strings.Contains(string(page), "--parallel") {
		t.Errorf("the page of sweep does not have --parallel: %v\n%s", err, page)
	}
}

func TestDeprecatedProgress(t *testing.T) {
	for flag, wantFile := range map[string]bool{"--progress": true, "--progress=false": false} {
		root := newRoot()
		sweep, _, err := root.Find([]string{"sweep"})
		if err != nil {
			t.Fatal(err)
		}
		var isFile bool // only a file can be a terminal
		sweep.RunE = func(cmd *cobra.Command, _ []string) error {
			_, isFile = cmd.ErrOrStderr().(*os.File)
			return nil
		}
		root.SetArgs([]string{"sweep", flag, "--", "program"})
		if err := root.Execute(); err != nil || isFile != wantFile {
			t.Errorf("sweep %s: error %v, standard error is a file: %v, want %v", flag, err, isFile, wantFile)
		}
	}
}

func TestDeprecatedRefuse(t *testing.T) {
	var stdout, stderr strings.Builder
	args := []string{"--unknown-producer", "refuse", "--expect", "nothing", "--", "go", "version"}
	if code := run(t.Context(), args, &stdout, &stderr); code != exitOK {
		t.Errorf("--unknown-producer refuse: exit code %d\n%s", code, &stderr)
	}
	file := filepath.Join(t.TempDir(), "scenario.yaml")
	if err := os.WriteFile(file, []byte("unknown-producer: refuse\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if got := outputOf(t, "explain", "--output", "json", file); !strings.Contains(got, `"reject"`) {
		t.Errorf("refuse in a scenario file is read as %s, want reject", got)
	}
}

func TestDeprecatedIsHidden(t *testing.T) {
	help := outputOf(t, "--help") + outputOf(t, "sweep", "--help")
	if found := regexp.MustCompile(`(?m)^  (check|man) |--progress|\brefuse\b`).FindString(help); found != "" {
		t.Errorf("--help has %q", found)
	}
}
