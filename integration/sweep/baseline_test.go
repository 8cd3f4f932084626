//go:build unix

package sweep_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestDependencyBaseline takes a service with two independent bugs from red to green. In the weekly tier it runs all cells, and ten sweeps
// against its own report.
func TestDependencyBaseline(t *testing.T) {
	tier.Need(t, tier.Full)
	t.Parallel()
	testDependencyBaseline(t, postgres.Get(t))
}

func testDependencyBaseline(t *testing.T, server sqlServer) {
	saved, same := filepath.Join(t.TempDir(), "known.json"), repeats(server, 10)
	var cells []string
	if !tier.Runs(tier.Weekly) {
		cells, same = []string{"--only", "DATABASE_URL/before/cut/*", "--only", "DATABASE_URL/before/pause/*", "--only", "garbage"}, 0
	}
	// With two partitions, two instances race in the cell join, which then shows the bug checks-first only in some sweeps.
	onePartition := []string{"--topic", "orders:1"}
	sweep := func(t *testing.T, bugs string, flags ...string) result.Result {
		return sweepCommand(t, nil, slices.Concat(dependencyFlags(t, server, "sql-shop"), onePartition, cells, flags), service(t, "sql-shop", bugs))
	}
	wantChanges := func(t *testing.T, bugs string, want ...string) {
		r := sweep(t, bugs, "--baseline", saved)
		var got []string
		for _, c := range r.Changes.Bugs {
			got = append(got, string(c.Status)+": "+string(c.Outcome)+" in "+c.Sink+" after "+string(c.Class))
		}
		if slices.Sort(got); !slices.Equal(got, want) || r.Passed() == strings.HasPrefix(want[0], "new") || r.Changes.InputChanged {
			t.Errorf("passed is %v, with %q; want %q", r.Passed(), got, want)
		}
	}
	const lost, doubled = "lost in ledger after a failed call or write", "duplicated in ledger after a paused instance"

	first := sweep(t, "swallows-errors,checks-first", "--report", saved)
	if len(first.Findings) != 2 {
		t.Fatalf("%d findings, want 2: %+v", len(first.Findings), first.Findings)
	}
	lacksStep := func(row story.Row) bool { return row.Faulty.Mark != "" && row.Usual.Text != "" }
	repeatsInsert := func(row story.Row) bool {
		return row.Faulty.Mark != "" && strings.Contains(row.Faulty.Text, "INSERT INTO ledger")
	}
	for i, isWanted := range []func(story.Row) bool{lacksStep, repeatsInsert} {
		if s := first.Findings[i].Story; s == nil || !slices.ContainsFunc(s.Rows, isWanted) {
			t.Errorf("the story of finding %d does not mark its step: %+v", i+1, s)
		}
	}
	for range same {
		wantChanges(t, "swallows-errors,checks-first", "still there: "+doubled, "still there: "+lost)
	}
	t.Run("one bug is corrected", func(t *testing.T) {
		t.Parallel()
		wantChanges(t, "swallows-errors", "gone: "+doubled, "still there: "+lost)
	})
	t.Run("a third is added", func(t *testing.T) {
		t.Parallel()
		wantChanges(t, "swallows-errors,checks-first,skips-the-rest", "new: lost in ledger after bad input", "still there: "+doubled, "still there: "+lost)
	})
}

func TestBaselineIsNotReplaced(t *testing.T) {
	t.Parallel()
	saved := commandtest.WriteFile(t, "known.json", "the report")
	code, p := commandtest.Run(t, "sweep", "--baseline", saved, "--report", saved, "--", "true")
	if data, _ := os.ReadFile(saved); code != 2 || !strings.Contains(p.Stderr.String(), "would replace") || string(data) != "the report" {
		t.Errorf("exit code %d, and the file has %q", code, data)
	}
}
