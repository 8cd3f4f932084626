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
)

func TestResumableSteps(t *testing.T) {
	const script = `set -euo pipefail
source .ci/resumable
step_mended() { test -e mended; true; }
step_once() { mkdir once; }
step_stopped() { test ! -e stop || { kill -INT $$; false; }; }
step_impossible() { echo 'skipped: no engine'; exit 77; }
run_resumable "$@"
`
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
		{"bash .ci/some", `failed +mended .*mended.log\npassed +once .*\npassed +stopped .*\nnot run +impossible .* no engine`, 1},
		{"touch mended; bash .ci/some --resume", `passed +mended .*\npassed +once .*\npassed +stopped .*\nnot run +impossible .*`, 77},
		{"bash .ci/some mended", `passed +mended .*`, 0},
		{"bash .ci/some once", `failed +once .*`, 1},
		{"touch stop; bash .ci/some stopped mended", `not run +stopped .* interrupted\nnot run +mended .* not begun`, 77},
	} {
		cmd := exec.Command("sh", "-c", c.line)
		cmd.Dir = dir
		output, err := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != c.code || !regexp.MustCompile(`\n\n`+c.table+`\n$`).Match(output) {
			t.Fatalf("%s: got %v, want exit code %d and the table %s:\n%s", c.line, err, c.code, c.table, output)
		}
	}
}
