package main

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
)

// runCommand runs the command in this process.
func runCommand(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	var out, err commandtest.Output // several commands of a single run write at once
	code = run(t.Context(), args, &out, &err)
	return code, out.String(), err.String()
}

func TestRetryWithNewTimestamp(t *testing.T) {
	t.Parallel()
	t.Run("is no first attempt in a cell", func(t *testing.T) {
		t.Parallel()
		code, stdout, stderr := runCommand(t, "sweep", "--verbose", "--only", "produce/before/disconnect/each", "--only", "produce/before/retriable/each", "--", os.Args[0], "resender")
		if code != exitOK || strings.Count(stdout, "exactly once  ") != 2 {
			t.Errorf("exit code %d: %s%s", code, stdout, stderr)
		}
	})
	t.Run("nor in the command that repeats the cell", func(t *testing.T) {
		t.Parallel()
		_, stdout, stderr := runCommand(t, "sweep", "--topic", "out:1", "--only", "produce/after/disconnect/each", "--output", "json", "--", os.Args[0], "resender")
		var r result.Result
		if err := json.Unmarshal([]byte(stdout), &r); err != nil || len(r.Findings) != 1 {
			t.Fatalf("error %v: %s%s", err, stdout, stderr)
		}
		before, rest, _ := strings.Cut(r.Findings[0].Repeat, "'") // only the rule has quotes
		rule, _, _ := strings.Cut(rest, "'")
		code, _, report := runCommand(t, append(strings.Fields(before)[1:], rule, "--", os.Args[0], "resender")...)
		isEachTwice := strings.Count(report, "probably duplicated") == 3 && strings.Contains(report, `offsets 4 and 5 hold value "o-2"`)
		if code != exitFailed || !isEachTwice || !strings.Contains(report, r.Cells[0].Report) {
			t.Errorf("the cell:\n%s\n%s, exit code %d:\n%s", r.Cells[0].Report, r.Findings[0].Repeat, code, report)
		}
	})
	t.Run("which has the sweep's partitions", func(t *testing.T) {
		t.Parallel()
		_, stdout, stderr := runCommand(t, "sweep", "--only", "produce/after/disconnect/each", "--", os.Args[0], "resender")
		if !strings.Contains(stdout, "repeat with: fencepost --seed 42 --partitions 2 ") {
			t.Error(stdout, stderr)
		}
	})
	t.Run("is attempt 1 in a user's rule", func(t *testing.T) {
		t.Parallel()
		code, _, stderr := runCommand(t, "--fault", "disconnect before produce attempt=1 times=all", "--", os.Args[0], "resender")
		if code == exitOK || !strings.Contains(stderr, "panic: ") {
			t.Errorf("exit code %d, want the program to give up: %s", code, stderr)
		}
	})
}
