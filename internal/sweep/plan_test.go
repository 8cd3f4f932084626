package sweep

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/process"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

func names(cells []Cell) (all []string) {
	for _, c := range cells {
		all = append(all, c.Name())
	}
	return all
}

func cellsOf(trials []Trial) (cells []Cell) {
	for _, t := range trials {
		cells = append(cells, t.Cell)
	}
	return cells
}

func TestCells(t *testing.T) {
	for _, cells := range [][]Cell{possibleCells(3, false), cellsOf(possibleServiceTrials(3, false, "DATABASE_URL"))} {
		for _, c := range cells {
			if _, err := fault.Parse(c.Rule); err != nil && c.Rule != "" || c.moment("") == "" {
				t.Errorf("%s: %v, or no moment in %q", c.Name(), err, c.moment(""))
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
		if err := new(Program).CheckPattern(pattern); (err == nil) != ok {
			t.Errorf("%q: %v", pattern, err)
		}
	}
}

func TestCellsOnRequest(t *testing.T) {
	for only, want := range map[string][]string{
		"end_txn/after/*/*": {"end_txn/after/kill/first"}, "end_txn/after/*/last": {"end_txn/after/kill/last"},
		"input/*/disturb": {"input/before/disturb/first"}, "aborted": {"input/before/aborted/first"},
	} {
		s := Selection{Only: []string{only}}
		includes := func(t Trial) bool { return s.includesService(&Load{}, t) }
		if got := names(cellsOf(s.choose(possibleServiceTrials(0, false), possibleServiceTrials(0, false), includes))); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", only, got, want)
		}
	}
}

// TestShards has machines that count different requests. No cell may run twice, and none that all have may be left out.
func TestShards(t *testing.T) {
	var got []string
	for i := 1; i <= 3; i++ {
		s, n := Selection{Shard: Shard{i, 3}}, 1+i
		plan := endedTrials(StrictCells(Workload{Produces: n, HandledProduces: n}, time.Second))
		cells := cellsOf(s.choose(plan, endedTrials(possibleCells(0, false)), func(t Trial) bool { return s.Includes(t.Cell) }))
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
		name   string
		b      Baseline
		memory int64
		want   int
	}{
		{"a script that waits", Baseline{Cost: process.Usage{CPU: 100 * time.Millisecond}}, 0, maxParallel},
		{"a JVM", Baseline{Service: true, Cost: process.Usage{CPU: 3 * time.Second}, Length: 9 * time.Second}, 0, 4},
		{"an application of two JVMs", Baseline{Service: true, App: &Application{}, Cost: process.Usage{CPU: 4 * time.Second}, Length: 9 * time.Second}, 0, 4},
		{"a program that computes", Baseline{Cost: process.Usage{CPU: 20 * time.Second}, Length: 10 * time.Second}, 0, 2},
		{"little memory", Baseline{Cost: process.Usage{Memory: 900 * mib}}, 1000 * mib, 1},
		{"a real cluster", Baseline{Cost: process.Usage{Memory: mib}, Load: Load{Workload: Workload{Upstream: true}}}, 0, maxParallelUpstream},
		{"an unknown cost", Baseline{}, 0, 2},
	} {
		c.b.Spec = &Spec{members: []stage.Member{{Name: "api"}, {Name: "worker"}}}
		if got, _ := c.b.parallelism(2, c.memory); got != c.want {
			t.Errorf("%s: %d runs at a time, want %d", c.name, got, c.want)
		}
	}
}

// TestGentleCells has sweeps that must not get the cells with a second instance, bad input and so on.
func TestGentleCells(t *testing.T) {
	usual := Load{Workload: Workload{Produces: 3, Commits: 3}, Inputs: []string{"orders"}, Group: dynamicGroup, Records: enoughRecords, Partitions: 2, HasWords: true}
	const all = "pause handover overtaken ahead alone tombstone garbage gaps"
	for name, c := range map[string]struct {
		change    func(*Load)
		selection Selection
		want      string
	}{
		"a member of a group":       {func(*Load) {}, Selection{}, all},
		"kills are skipped":         {func(*Load) {}, Selection{Skip: []string{"kill"}}, ""},
		"a real cluster":            {func(l *Load) { l.Upstream = true }, Selection{Only: []string{"*", "gaps"}}, "gaps"},
		"one instance":              {func(l *Load) { l.Instances = 1 }, Selection{}, "overtaken ahead alone tombstone garbage gaps"},
		"a static member":           {func(l *Load) { l.Group = staticGroup }, Selection{}, "overtaken ahead alone tombstone garbage gaps"},
		"two static members":        {func(l *Load) { l.Group, l.Instances = staticGroup, 2 }, Selection{}, strings.Replace(all, "handover", "handover side-by-side", 1)},
		"no group":                  {func(l *Load) { l.Group, l.Commits = noGroup, 0 }, Selection{}, "tombstone garbage gaps"},
		"an aggregate":              {func(l *Load) { l.HasTotals, l.HasWords = true, false }, Selection{}, "pause handover overtaken"},
		"one partition":             {func(l *Load) { l.Partitions = 1 }, Selection{}, "pause overtaken ahead alone tombstone garbage gaps"},
		"a member of a share group": {func(l *Load) { l.Commits, l.Acknowledges = 0, 3 }, Selection{}, "pause overtaken tombstone garbage gaps"},
	} {
		l := usual
		c.change(&l)
		trials, left := l.plan()
		var faults []string
		for _, trial := range trials {
			if trial.fault.isGentle(trial.Cell) && c.selection.includesService(&l, trial) {
				faults = appendNew(faults, trial.Fault)
			}
		}
		if got := strings.Join(faults, " "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
		if isPlanned := c.want == all || l.Instances == 2 || c.selection.Skip != nil || l.Upstream; !isPlanned && left == nil {
			t.Errorf("%s: no reason for what is left out", name)
		}
	}
}

func TestNewKey(t *testing.T) {
	taken := []string{"o-09", "o-08", "ana", "\x00\x00\x00\x01", "\x00\x00\x00~"}
	for like, want := range map[string]string{"o-08": "o-07", "ana": "anb", "\x00\x00\x00\x01": "\x00\x00\x00}", "": "fencepost"} {
		if got := newKey([]byte(like), func(key []byte) bool { return slices.Contains(taken, string(key)) }); string(got) != want {
			t.Errorf("like %q: got %q, want %q", like, got, want)
		}
	}
}

func TestHiddenCalls(t *testing.T) {
	const why = "compression hides the calls: turn it off"
	want := Untried{What: "faults at DB", Why: why}
	for name, l := range map[string]Load{
		"a service":              {Workload: Workload{Commits: 1}, Records: 1, Calls: []Calls{{Dependency: "DB", Obstacle: why}}},
		"one call that is plain": {Records: 1, Calls: []Calls{{Dependency: "DB", Obstacle: why, Points: []dependency.Point{{Shape: "find"}}}}},
		"an application":         {Requests: []RequestLoad{{}}, Calls: []Calls{{Dependency: "DB", Obstacle: why}}},
	} {
		b := &Baseline{Spec: &Spec{}, Service: true, Load: l}
		_, left := new(Options).allTrials(b)
		if got := slices.DeleteFunc(left, func(u Untried) bool { return u.What != want.What }); !slices.Equal(got, []Untried{want}) {
			t.Errorf("%s: not tried are %v, want %v", name, got, want)
		}
		o := Options{Selection: Selection{Only: []string{"DB/after/kill/*"}}}
		if _, _, err := o.plan(b); err == nil || !strings.Contains(err.Error(), why) || strings.Contains(err.Error(), "--dependency") {
			t.Errorf("%s: with --only the error is %v", name, err)
		}
	}
}

func TestKillCoversItsProcess(t *testing.T) {
	produce := &stage.Point{Requests: "produce"}
	route := func(name string) RequestLoad {
		return RequestLoad{Label: name, Route: name, Shares: []Share{
			{Process: "api", Instance: 1, Outputs: []string{"orders"}},
			{Process: "worker", Instance: 3, Inputs: []string{"orders"}, Commits: 1, Group: dynamicGroup, FirstWork: produce},
		}}
	}
	l := &Load{Requests: []RequestLoad{route("POST-orders"), route("POST-refunds")}}
	all, _ := l.plan()
	pause := all[slices.IndexFunc(all, func(t Trial) bool { return t.Name() == "worker:fetch/after/pause/POST-orders" })]
	for pattern, want := range map[string]bool{"kill": true, "worker:offset_commit/before/kill": true, "api:kill": false, "POST-refunds": false, "cut": false} {
		if got := l.matchesKill(pause.Cell, pattern); got != want {
			t.Errorf("%s covers the pause: %v, want %v", pattern, got, want)
		}
	}
}

func TestFirstWorkAfterHandler(t *testing.T) {
	insert := trace.Act{Event: trace.Event{Instance: 1, Dependency: "DB", Text: "INSERT INTO audit"}}
	send := trace.Act{Event: trace.Event{Instance: 1}, Topic: "events"}
	point := func(nth int) dependency.Point { return dependency.Point{Text: insert.Text, Writes: true, Nth: nth} }
	r := RequestLoad{Calls: []Calls{{Dependency: "DB", Points: []dependency.Point{point(1), point(2)}}}}
	acts := []trace.Act{insert, send, insert, send}
	if got := r.firstWrite(acts, "run", func(i int) bool { return i >= 2 }); got.Call.Nth != 2 {
		t.Errorf("the consumer's insert is %+v", got)
	}
	if got := r.firstWrite(acts, "run", func(i int) bool { return i == 3 }); got.Requests != "produce topic=events nth=2" {
		t.Errorf("the consumer's Produce is %+v", got)
	}
}
