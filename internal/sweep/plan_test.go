package sweep

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/text"
)

func names(cells []cell.Cell) (all []string) {
	for _, c := range cells {
		all = append(all, c.Name())
	}
	return all
}

func cellsOf(trials []trial.Trial) (cells []cell.Cell) {
	for _, t := range trials {
		cells = append(cells, t.Cell)
	}
	return cells
}

func TestCells(t *testing.T) {
	for _, cells := range [][]cell.Cell{ended.PossibleCells(3, false), cellsOf(faults.PossibleServiceTrials(3, false, "DATABASE_URL"))} {
		for _, c := range cells {
			if _, err := fault.Parse(c.Rule); err != nil && c.Rule != "" || faults.MomentOf(c, "") == "" {
				t.Errorf("%s: %v, or no moment in %q", c.Name(), err, faults.MomentOf(c, ""))
			}
		}
		if unique := slices.Compact(slices.Sorted(slices.Values(names(cells)))); len(unique) != len(cells) {
			t.Errorf("%d names for %d cells", len(unique), len(cells))
		}
	}
	w := ended.Workload{Produces: 3, Inits: 1, HandledProduces: 3, HandledInits: 1, Commits: 3, TxnEnds: 3, Brokers: 3}
	if slices.ContainsFunc(ended.StrictCells(w, ended.Lengths{Delay: time.Second}), ended.IsLenient) || slices.ContainsFunc(append(ended.LenientCells(w, nil, ended.Lengths{}), ended.LateCommitCells(w, time.Second)...), func(c cell.Cell) bool { return !ended.IsLenient(c) }) {
		t.Error("isLenient does not tell the two kinds of cells apart")
	}
}

func TestCheckPattern(t *testing.T) {
	for pattern, ok := range map[string]bool{
		"produce/after/*/*": true, "disconnect": true, "each": true, "init_producer_id/before/drop/first": true, "*": true, "kill": true, "aborted": true,
		"offset_commit/after/kill": true, "produce/before/fatal/first-in-audit": true, "@events-9": true, "kill@1": true, "kil@1": false,
		"produce/aftr/*/*": false, "prodce": false, "": false, "[": false, "init_producer_id/after/drop/each": false,
	} {
		if err := CheckPattern(new(spec.Program), pattern); (err == nil) != ok {
			t.Errorf("%q: %v", pattern, err)
		}
	}
}

func TestCellsOnRequest(t *testing.T) {
	for only, want := range map[string][]string{
		"offset_commit/after/k*/*": {"offset_commit/after/kill/first"}, "end_txn/after/*/last": {"end_txn/after/kill/last", "end_txn/after/error/last", "end_txn/after/disconnect/last"},
		"input/*/disturb": {"input/before/disturb/first"}, "aborted": {"input/before/aborted/first"},
	} {
		s := Selection{Only: []string{only}}
		includes := func(t trial.Trial) bool { return s.includesService(&trial.Profile{}, t) }
		if got := names(cellsOf(s.choose(faults.PossibleServiceTrials(0, false), faults.PossibleServiceTrials(0, false), includes))); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", only, got, want)
		}
	}
}

// TestShards has machines that count different requests. No cell may run twice, and none that all have may be left out.
func TestShards(t *testing.T) {
	var got []string
	for i := 1; i <= 3; i++ {
		s, n := Selection{Shard: Shard{i, 3}}, 1+i
		plan := trial.EndedTrials(ended.StrictCells(ended.Workload{Produces: n, HandledProduces: n}, ended.Lengths{Delay: time.Second}))
		cells := cellsOf(s.choose(plan, trial.EndedTrials(ended.PossibleCells(0, false)), func(t trial.Trial) bool { return s.Includes(t.Cell) }))
		if len(cells) < 8 {
			t.Errorf("shard %d has only %d cells", i, len(cells))
		}
		got = append(got, names(cells)...)
	}
	for _, name := range names(ended.StrictCells(ended.Workload{Produces: 2, HandledProduces: 2}, ended.Lengths{Delay: time.Second})) {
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
		name   string
		b      baseline.Baseline
		memory int64
		want   int
	}{
		{"a script that waits", baseline.Baseline{Cost: process.Usage{CPU: 100 * time.Millisecond}}, 0, maxParallel},
		{"a JVM", baseline.Baseline{Program: spec.Service, Cost: process.Usage{CPU: 3 * time.Second}, Length: 9 * time.Second}, 0, 4},
		{"an application of two JVMs", baseline.Baseline{Program: spec.Application, App: &baseline.Application{}, Cost: process.Usage{CPU: 4 * time.Second}, Length: 9 * time.Second}, 0, 4},
		{"a program that computes", baseline.Baseline{Cost: process.Usage{CPU: 20 * time.Second}, Length: 10 * time.Second}, 0, 2},
		{"little memory", baseline.Baseline{Cost: process.Usage{Memory: 900 * mib}}, 1000 * mib, 1},
		{"a real cluster", baseline.Baseline{Cost: process.Usage{Memory: mib}, Profile: trial.Profile{Workload: ended.Workload{Upstream: true}}}, 0, maxParallelUpstream},
		{"an unknown cost", baseline.Baseline{}, 0, 2},
	} {
		c.b.Spec = &spec.Spec{Members: []spec.Member{{Name: "api"}, {Name: "worker"}}}
		if got, _ := parallelism(&c.b, 2, c.memory); got != c.want {
			t.Errorf("%s: %d runs at a time, want %d", c.name, got, c.want)
		}
	}
}

// TestGentleCells has sweeps that must not get the cells with a second instance, bad input and so on.
func TestGentleCells(t *testing.T) {
	usual := trial.Profile{Workload: ended.Workload{Produces: 3, Commits: 3}, Inputs: []string{"orders"}, Group: trial.DynamicGroup, Records: faults.EnoughRecords, Partitions: 2, HasWords: true}
	const all = "metadata partition-error disconnect loading pause handover join overtaken ahead alone tombstone garbage gaps mid-poll"
	for name, c := range map[string]struct {
		change    func(*trial.Profile)
		selection Selection
		want      string
	}{
		"a member of a group":       {func(*trial.Profile) {}, Selection{}, all},
		"kills are skipped":         {func(*trial.Profile) {}, Selection{Skip: []string{"kill"}}, ""},
		"a real cluster":            {func(profile *trial.Profile) { profile.Upstream = true }, Selection{Only: []string{"*", "gaps"}}, "gaps"},
		"one instance":              {func(profile *trial.Profile) { profile.Instances = 1 }, Selection{}, "metadata partition-error disconnect loading overtaken ahead alone tombstone garbage gaps mid-poll"},
		"a static member":           {func(profile *trial.Profile) { profile.Group = trial.StaticGroup }, Selection{}, "metadata partition-error disconnect loading overtaken ahead alone tombstone garbage gaps mid-poll"},
		"no commits":                {func(profile *trial.Profile) { profile.Commits = 0 }, Selection{Only: []string{"handover", "join"}}, "handover"},
		"two static members":        {func(profile *trial.Profile) { profile.Group, profile.Instances = trial.StaticGroup, 2 }, Selection{}, strings.Replace(all, "join", "join side-by-side", 1)},
		"no group":                  {func(profile *trial.Profile) { profile.Group, profile.Commits = trial.NoGroup, 0 }, Selection{}, "metadata partition-error disconnect tombstone garbage gaps mid-poll"},
		"an aggregate":              {func(profile *trial.Profile) { profile.HasTotals, profile.HasWords = true, false }, Selection{}, "metadata partition-error disconnect loading pause handover join overtaken mid-poll"},
		"one partition":             {func(profile *trial.Profile) { profile.Partitions = 1 }, Selection{}, "metadata disconnect loading pause overtaken ahead alone tombstone garbage gaps mid-poll"},
		"a member of a share group": {func(profile *trial.Profile) { profile.Commits, profile.Acknowledges = 0, 3 }, Selection{}, "metadata pause overtaken tombstone garbage gaps mid-poll"},
	} {
		profile := usual
		c.change(&profile)
		trials, left := faults.Plan(&profile)
		var lenient []string
		for _, trial := range trials {
			if faults.Of(trial.Cell).IsLenient(trial.Cell) && c.selection.includesService(&profile, trial) {
				lenient = text.AppendNew(lenient, trial.Fault)
			}
		}
		if got := strings.Join(lenient, " "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
		if isPlanned := c.want == all || profile.Instances == 2 || c.selection.Skip != nil || profile.Upstream; !isPlanned && left == nil {
			t.Errorf("%s: no reason for what is left out", name)
		}
	}
}

func TestHiddenCalls(t *testing.T) {
	const why = "compression hides the calls: turn it off"
	for name, profile := range map[string]trial.Profile{
		"a service":              {Workload: ended.Workload{Commits: 1}, Records: 1, Calls: []trial.Calls{{Dependency: "DB", Obstacle: why}}},
		"one call that is plain": {Records: 1, Calls: []trial.Calls{{Dependency: "DB", Obstacle: why, Points: []dependency.Point{{Shape: "find"}}}}},
		"an application":         {Requests: []trial.RequestProfile{{}}, Calls: []trial.Calls{{Dependency: "DB", Obstacle: why}}},
	} {
		b := &baseline.Baseline{Spec: &spec.Spec{}, Program: spec.Service, Profile: profile}
		_, left := new(Options).allTrials(b)
		if got := slices.DeleteFunc(left, func(u trial.Untried) bool { return !strings.Contains(u.What, "DB") }); len(got) != 1 || got[0] != (trial.Untried{What: got[0].What, Why: why}) {
			t.Errorf("%s: not tried are %v, want one entry with the obstacle", name, got)
		}
		o := Options{Selection: Selection{Only: []string{"DB/after/kill/*"}}}
		if _, _, err := o.plan(b); err == nil || !strings.Contains(err.Error(), why) || strings.Contains(err.Error(), "--dependency") {
			t.Errorf("%s: with --only the error is %v", name, err)
		}
	}
}

func TestKillCoversItsProcess(t *testing.T) {
	produce := &trial.Point{Requests: "produce"}
	route := func(name string) trial.RequestProfile {
		return trial.RequestProfile{Label: name, Route: name, Processes: []trial.ProcessProfile{
			{Name: "api", Instance: 1, Outputs: []string{"orders"}},
			{Name: "worker", Instance: 3, Inputs: []string{"orders"}, Commits: 1, Group: trial.DynamicGroup, FirstWork: produce},
		}}
	}
	profile := &trial.Profile{Requests: []trial.RequestProfile{route("POST-orders"), route("POST-refunds")}}
	all, _ := faults.Plan(profile)
	pause := all[slices.IndexFunc(all, func(t trial.Trial) bool { return t.Name() == "worker:fetch/after/pause/POST-orders" })]
	for pattern, want := range map[string]bool{"kill": true, "worker:offset_commit/before/kill": true, "api:kill": false, "POST-refunds": false, "cut": false} {
		if got := faults.MatchesKill(profile, pause.Cell, pattern); got != want {
			t.Errorf("%s covers the pause: %v, want %v", pattern, got, want)
		}
	}
}

func TestFirstWorkAfterHandler(t *testing.T) {
	insert := trace.Act{Event: trace.Event{Instance: 1, Dependency: "DB", Text: "INSERT INTO audit"}}
	send := trace.Act{Event: trace.Event{Instance: 1}, Topic: "events"}
	point := func(nth int) dependency.Point { return dependency.Point{Text: insert.Text, Writes: true, Nth: nth} }
	r := trial.RequestProfile{Calls: []trial.Calls{{Dependency: "DB", Points: []dependency.Point{point(1), point(2)}}}}
	acts := []trace.Act{insert, send, insert, send}
	if got := r.FirstWrite(acts, "run", func(i int) bool { return i >= 2 }); got.Call.Nth != 2 {
		t.Errorf("the consumer's insert is %+v", got)
	}
	if got := r.FirstWrite(acts, "run", func(i int) bool { return i == 3 }); got.Requests != "produce topic=events nth=2" {
		t.Errorf("the consumer's Produce is %+v", got)
	}
}
