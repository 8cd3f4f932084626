package main

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/fencepostmq/fencepost/internal/web"
)

// runCommand runs the command in this process.
func runCommand(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	var out, err commandtest.Output // several commands of a single run write at once
	code = run(t.Context(), args, &out, &err)
	return code, out.String(), err.String()
}

// decode returns the JSON that a command has printed.
func decode[T any](t *testing.T, printed string) (value T) {
	t.Helper()
	if err := json.Unmarshal([]byte(printed), &value); err != nil {
		t.Fatalf("%v: %s", err, printed)
	}
	return value
}

// outcomes returns the outcome of each cell.
func outcomes(r result.Result) (all []string) {
	for _, c := range r.Cells {
		all = append(all, string(c.Outcome))
	}
	return all
}

func TestRetryWithNewTimestamp(t *testing.T) {
	t.Parallel()
	t.Run("is no first attempt in a cell", func(t *testing.T) {
		t.Parallel()
		code, stdout, stderr := runCommand(t, "sweep", "--output", "json", "--only", "produce/before/disconnect/each", "--only", "produce/before/retriable/each", "--", os.Args[0], "resender")
		if code != exitOK || !slices.Equal(outcomes(decode[result.Result](t, stdout)), []string{"exactly once", "exactly once"}) {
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
		code, _, report := runCommand(t, append(strings.Fields(before)[1:], rule, "--output", "json", "--", os.Args[0], "resender")...)
		v := decode[web.Verdict](t, report[strings.Index(report, "{\n"):])
		if code != exitFailed || len(v.Topics) != 1 || len(v.Topics[0].Findings) != 3 {
			t.Fatalf("%s, exit code %d:\n%s", r.Findings[0].Repeat, code, v.Text)
		}
		for i, f := range v.Topics[0].Findings {
			isTwice := f.Kind == verdict.ProbablyDuplicated && len(f.Copies) == 2 && f.Copies[1].Offset == int64(2*i+1)
			if !isTwice || !strings.Contains(r.Cells[0].Report, f.Text) {
				t.Errorf("want each record twice, in the cell:\n%s\nand in the run:\n%s", r.Cells[0].Report, v.Text)
			}
		}
	})
	t.Run("which has the sweep's partitions", func(t *testing.T) {
		t.Parallel()
		_, stdout, stderr := runCommand(t, "sweep", "--only", "produce/after/disconnect/each", "--", os.Args[0], "resender")
		if !strings.Contains(stdout, "fencepost --seed 42 --partitions 2 ") {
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
