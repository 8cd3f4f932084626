package sweep

import (
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

func TestPatternsOfApplications(t *testing.T) {
	p := &spec.Program{Requests: "orders.http", Processes: []string{"api=./api", "worker=./worker"}, Dependencies: []string{"DB=postgres://localhost/shop"}}
	cell := cell.Cell{Process: "worker", API: "DB", Phase: cell.After, Fault: cell.Kill, Position: "POST-orders.2", Request: "POST /orders (line 9)"}
	if want := "worker:DB/after/kill/POST-orders.2"; cell.Name() != want {
		t.Errorf("the name is %s, want %s", cell.Name(), want)
	}
	for pattern, want := range map[string]bool{
		"kill": true, "DB/after/kill": true, "DB/*/*/*": true, "worker": true, "worker:kill": true, "*:DB": true, cell.Name(): true,
		"POST-orders": true, "POST-*": true, "DB/after/kill/POST-orders": true,
		"api": false, "api:kill": false, "worker:cut": false, "POST-orders.1": false, "POST-payments": false, "twice": false, "lose": false, "crash": false, "pause": false, "garbage": false, "worker:fetch/after/kill/first": false, "produce/after/kill/POST-orders": false,
		"worker:DB/after/cut/POST-orders.stream": false,
	} {
		if err := CheckPattern(p, pattern); err != nil || cell.Matches(pattern) != want {
			t.Errorf("%s: matches is not %t, or %v", pattern, want, err)
		}
	}
	for _, pattern := range []string{"relay", "relay:kill", "api:kil", "gaps", "produce/after/kill/first", "OTHER/after/kill/POST-orders.1"} {
		if CheckPattern(p, pattern) == nil {
			t.Errorf("%s is accepted", pattern)
		}
	}
}

func TestPatternOfTwoParts(t *testing.T) {
	p := &spec.Program{Processes: []string{"billing=./billing", "relay=./relay"}}
	c := cell.Cell{Process: "billing", API: "offset_commit", Phase: cell.After, Fault: cell.Kill, Position: "first@events-9", Kind: "events-9"}
	for pattern, want := range map[string]bool{
		"offset_commit/after": true, "billing:offset_commit/after": true, "offset_commit/after@events-9": true,
		"offset_commit/before": false, "produce/after": false, "relay:offset_commit/after": false, "offset_commit/after@1": false,
	} {
		if err := CheckPattern(p, pattern); err != nil || c.Matches(pattern) != want {
			t.Errorf("%s: matches is not %t, or %v", pattern, want, err)
		}
	}
	for _, pattern := range []string{"offset_commit/aft", "offset_commit/after/", "after/kill", "offset_commit/*", "*/after", "*/*"} {
		if c.Matches(pattern) || CheckPattern(p, pattern) == nil {
			t.Errorf("%s matches, or is accepted", pattern)
		}
	}
}

// TestSelectorsOfStoredScenarios has the values of forbid that commit 0afee729 takes for any program, apart from those that are migrated.
func TestSelectorsOfStoredScenarios(t *testing.T) {
	values := strings.Fields(`unserved unknown-topic empty-topic uncommitted blocked stale teardown bypass twice new-topic undecided repeated given-up
		still-failing idle failing-call moved doubled registry outside-clone no-effect no-confirmation differs background expired no-record sigterm rebalance
		order shared-key resent topic-order refused low-commit original-changed unproven lag transaction-timeout huge-numbers`)
	for _, p := range []*spec.Program{{}, {Requests: "orders.http"}} {
		for _, value := range values {
			if _, err := ParseSelector(p, value); err != nil {
				t.Errorf("with the requests %q: %v", p.Requests, err)
			}
		}
		if _, err := ParseSelector(p, "blokced"); err == nil {
			t.Error("a misspelled value is accepted")
		}
	}
}

func TestPatternOfStream(t *testing.T) {
	p := &spec.Program{Processes: []string{"billing=./billing", "relay=./relay"}, Dependencies: []string{"DB=postgres://localhost/shop"}}
	if err := CheckPattern(p, "relay:DB/after/cut/stream"); err != nil {
		t.Error(err)
	}
}

func TestOtherShardIsNotAdvised(t *testing.T) {
	profile := trial.Profile{Workload: ended.Workload{Commits: 1}, Inputs: []string{"orders"}, Records: 3, HasWords: true}
	b := &baseline.Baseline{Spec: &spec.Spec{Input: &spec.Input{}}, Program: spec.Service, Profile: profile}
	for index := 1; index <= 2; index++ {
		o := Options{Selection: Selection{Only: []string{"*", "aborted"}, Shard: Shard{index, 2}}}
		_, left, err := o.plan(b)
		if err != nil || slices.ContainsFunc(left, func(u trial.Untried) bool { return strings.Contains(u.Flag, "--only aborted") }) {
			t.Errorf("shard %d has not tried %v: %v", index, left, err)
		}
	}
}
