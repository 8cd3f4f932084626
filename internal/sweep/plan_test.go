package sweep

import (
	"slices"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/sweep/process"
)

func names(cells []Cell) (all []string) {
	for _, c := range cells {
		all = append(all, c.Name())
	}
	return all
}

func TestCells(t *testing.T) {
	for _, cells := range [][]Cell{possibleCells(3, false), possibleServiceCells(3, false)} {
		for _, c := range cells {
			if _, err := fault.Parse(c.Rule); err != nil && c.Rule != "" || c.moment() == "" {
				t.Errorf("%s: %v, or no moment in %q", c.Name(), err, c.moment())
			}
		}
		if unique := slices.Compact(slices.Sorted(slices.Values(names(cells)))); len(unique) != len(cells) {
			t.Errorf("%d names for %d cells", len(unique), len(cells))
		}
	}
	w := Workload{Produces: 3, Inits: 1, HandledProduces: 3, HandledInits: 1, Commits: 3, TxnEnds: 3, Brokers: 3}
	if slices.ContainsFunc(StrictCells(w, time.Second), Cell.isLenient) || slices.ContainsFunc(LenientCells(w), func(c Cell) bool { return !c.isLenient() }) {
		t.Error("isLenient does not tell the two kinds of cells apart")
	}
}

func TestCheckPattern(t *testing.T) {
	for pattern, ok := range map[string]bool{
		"produce/after/*/*": true, "disconnect": true, "each": true, "init_producer_id/before/drop/first": true, "*": true, "kill": true, "aborted": true,
		"offset_commit/after/kill": true, "produce/before/fatal/first-in-audit": true,
		"produce/aftr/*/*": false, "prodce": false, "": false, "[": false, "init_producer_id/after/drop/each": false,
	} {
		if err := CheckPattern(pattern); (err == nil) != ok {
			t.Errorf("%q: %v", pattern, err)
		}
	}
}

func TestCellsOnRequest(t *testing.T) {
	for only, want := range map[string][]string{
		"end_txn/after/*/*": {"end_txn/after/kill/first"}, "end_txn/after/*/last": {"end_txn/after/kill/last"},
		"input": {"input/before/disturb/first"}, "aborted": {"input/before/aborted/first"},
	} {
		s := Selection{Only: []string{only}}
		if got := names(s.choose(possibleServiceCells(0, false), possibleServiceCells(0, false), s.includesService)); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", only, got, want)
		}
	}
}

// TestShards has machines that count different requests. No cell may run twice, and none that all have may be left out.
func TestShards(t *testing.T) {
	var got []string
	for i := 1; i <= 3; i++ {
		s, n := Selection{Shard: Shard{i, 3}}, 1+i
		cells := s.choose(StrictCells(Workload{Produces: n, HandledProduces: n}, time.Second), possibleCells(0, false), s.Includes)
		if len(cells) < 8 {
			t.Errorf("shard %d has only %d cells", i, len(cells))
		}
		got = append(got, names(cells)...)
	}
	for _, name := range names(StrictCells(Workload{Produces: 2, HandledProduces: 2}, time.Second)) {
		if !slices.Contains(got, name) {
			t.Errorf("no shard has %s", name)
		}
	}
	if slices.Sort(got); len(slices.Compact(slices.Clone(got))) != len(got) {
		t.Errorf("two shards have the same cell: %v", got)
	}
}

func TestParallelism(t *testing.T) {
	const mib = 1 << 20
	for _, c := range []struct {
		name string
		s    sweep
		want int
	}{
		{"a script that waits", sweep{cost: process.Usage{CPU: 100 * time.Millisecond}}, maxParallel},
		{"a JVM", sweep{serves: true, cost: process.Usage{CPU: 3 * time.Second}, result: Result{BaselineSeconds: 9}}, 4},
		{"a program that computes", sweep{cost: process.Usage{CPU: 20 * time.Second}, result: Result{BaselineSeconds: 10}}, 2},
		{"little memory", sweep{Options: Options{Memory: 1000 * mib}, cost: process.Usage{Memory: 900 * mib}}, 1},
		{"a real cluster", sweep{load: serviceLoad{Workload: Workload{Upstream: true}}}, maxParallelUpstream},
		{"the flag", sweep{Options: Options{Parallel: 50}}, 50},
	} {
		if got, _ := c.s.parallelism(2); got != c.want {
			t.Errorf("%s: %d runs at a time, want %d", c.name, got, c.want)
		}
	}
}
