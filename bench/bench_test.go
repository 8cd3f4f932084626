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
		runBaseline(os.Args[2:], os.Stdout) // the test fails when it gets no response
		return
	}
	m.Run()
}

func TestBench(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	smallTest := []workload{{name: smallTestName, metrics: []metric{{name: "median time, ms"}}}}
	suiteSend := []workload{{name: suiteSendName, metrics: []metric{{name: "ms with franz-go's defaults"}, {name: "ms with no linger"}}}}
	t.Run("against the baseline", func(t *testing.T) { checkTables(t, []string{"-short"}, workloads, suiteSend, smallTest) })
	t.Run("with a data folder", func(t *testing.T) {
		checkTables(t, []string{"-short", "-data"}, dataWorkloads(goal{}), append(dataWorkloads(goal{}), restartWorkload))
	})
}

func TestGrowth(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	var out strings.Builder
	if err := run(t.Context(), []string{"-short", "-growth"}, &out); err != nil {
		t.Fatal(err)
	}
	for _, row := range []string{"delete 20 topics", "a start after 20", "add 2 rules", "create 20 ACLs", "compact one record, beside 2 MB"} {
		if !strings.Contains(out.String(), "\n| "+row) {
			t.Errorf("no row begins with %q in:\n%s", row, &out)
		}
	}
}

// checkTables runs bench, which must print a table for each list of workloads, and delete its temporary files.
func checkTables(t *testing.T, args []string, want ...[]workload) {
	tmp := t.TempDir()
	t.Setenv("TMPDIR", tmp)
	var out strings.Builder
	if err := run(t.Context(), args, &out); err != nil {
		t.Fatal(err)
	}
	tables := strings.Split(out.String(), "\n\n")[1:]
	if len(tables) != len(want) {
		t.Fatalf("want %d tables in:\n%s", len(want), &out)
	}
	for i, table := range tables {
		for _, w := range want[i] {
			for _, m := range w.metrics {
				if row := "| " + w.name + ": " + m.name + " |"; !strings.Contains(table, row) {
					t.Errorf("no row begins with %q in:\n%s", row, table)
				}
			}
		}
	}
	if left, err := os.ReadDir(tmp); err != nil || len(left) > 0 {
		t.Errorf("the temporary files %v are left, error %v", left, err)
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
