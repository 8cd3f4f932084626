//go:build unix

package main

import (
	"os"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestMain lets the test binary serve as the baseline, which bench starts as a process.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == baselineCommand {
		runBaseline(os.Args[2:], os.Stdout) //nolint:errcheck // the test fails when it gets no response
		return
	}
	m.Run()
}

func TestBench(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	var out strings.Builder
	if err := run(t.Context(), []string{"-short"}, &out); err != nil {
		t.Fatal(err)
	}
	for _, w := range workloads {
		for _, m := range w.metrics {
			if row := "| " + w.name + ": " + m.name + " |"; !strings.Contains(out.String(), row) {
				t.Errorf("no row begins with %q in:\n%s", row, &out)
			}
		}
	}
}

func TestGoal(t *testing.T) {
	for _, c := range []struct {
		goal  goal
		ratio float64
		want  string
	}{
		{atLeast(0.9), 0.896, "at least 0.90"}, {atLeast(0.9), 0.89, "at least 0.90: **missed**"},
		{atMost(1.15), 1.154, "at most 1.15"}, {atMost(1.15), 1.16, "at most 1.15: **missed**"}, {goal{}, 3, ""},
	} {
		if got := c.goal.judge(c.ratio); got != c.want {
			t.Errorf("%+v with the ratio %v: got %q, want %q", c.goal, c.ratio, got, c.want)
		}
	}
}
