//go:build linux

package main

import (
	"errors"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestSuites runs the commands in one repository, one after the other. The part a/once fails if it runs again while its mark exists.
func TestSuites(t *testing.T) {
	const script = `set -euo pipefail
source .ci/suites
gates=(a b)
part_a_mended() { test -e .cache/mended; true; }
part_a_once() { mkdir .cache/once; }
part_b_stopped() { test ! -e .cache/stop || { kill -INT $$; false; }; }
part_b_not_here() { echo 'skipped: no engine'; exit 77; }
part_weekly_tier() { test "$FENCEPOST_TESTS" = weekly; }
part_c_edits() { mkdir .cache/edited; test "$FENCEPOST_TESTS" = full; touch edited; }
run_suites "$@"
`
	const commit = "git add -A; git -c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit -qm test; "
	tier.RequireProgram(t, "git", "git")
	// In the background of a script SIGINT is ignored. Without a handler here, bash would inherit that and could not trap it.
	_, stop := signal.NotifyContext(t.Context(), os.Interrupt)
	defer stop()
	dir := t.TempDir()
	ci := filepath.Join(dir, ".ci")
	if err := errors.Join(os.CopyFS(ci, os.DirFS("../../../.ci")), os.WriteFile(filepath.Join(ci, "some"), []byte(script), 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		line, table string
		code        int
	}{
		{"git init -q; echo .cache >.gitignore; " + commit + "bash .ci/some", `failed +a/mended .*mended.log\npassed +a/once .*\npassed +b/stopped .*\nnot run +b/not_here .* no engine`, 1},
		{"touch .cache/mended; bash .ci/some --resume", `passed +a/mended .*\npassed +a/once .*\npassed +b/stopped .*\nnot run +b/not_here .*`, 77},
		{"bash .ci/some a/mended weekly", `passed +a/mended .*\npassed +weekly/tier .*`, 0},
		{"bash .ci/some a/once", `failed +a/once .*`, 1},
		{"rmdir .cache/once; bash .ci/some a/once", `passed +a/once .*`, 0},
		{"touch untracked; bash .ci/some --resume a/once", `failed +a/once .*`, 1},
		{"rmdir .cache/once; bash .ci/some a/once", `passed +a/once .*`, 0},
		{commit + "bash .ci/some --resume a/once", `failed +a/once .*`, 1},
		{"bash .ci/some c", `passed +c/edits .*files changed.*`, 0},
		{"rm edited; bash .ci/some --resume c", `failed +c/edits .*`, 1},
		{"bash .ci/some a/none", `The parts are:\na/mended(\n.+)+`, 2},
		{"touch .cache/stop; bash .ci/some b/stopped a/mended", `not run +b/stopped .* interrupted\nnot run +a/mended .* not begun`, 77},
	} {
		cmd := exec.Command("sh", "-c", c.line)
		cmd.Dir = dir
		output, err := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != c.code || !regexp.MustCompile(`\n\n`+c.table+`\n$`).Match(output) {
			t.Fatalf("%s: got %v, want exit code %d and the table %s:\n%s", c.line, err, c.code, c.table, output)
		}
	}
}
