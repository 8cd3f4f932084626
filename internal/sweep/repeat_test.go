package sweep

import (
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/server/count"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/program/httpfile"
)

// This file checks that --only accepts the name of a cell, and its pattern in "repeat with".

// CheckRepeats checks each cell that a program can get, also the kill at a record that a replay may call for.
func CheckRepeats(t *testing.T, b *baseline.Baseline) {
	t.Helper()
	var o Options
	if _, applies := faults.Replay(b); applies {
		o.Only = []string{killBeforeCommit(b, b.Spec.Input.Len()-1).Name()}
	}
	if all := o.cellNames(b); o.Only != nil && !slices.Contains(all, o.Only[0]) {
		t.Errorf("--only %s is not among the cells %v", o.Only[0], all)
	}
	all, _ := o.allTrials(b)
	for _, trial := range all {
		for _, pattern := range []string{trial.Name(), cell.AtAnyCall(trial.Cell)} {
			if err := checkPatternOnce(&b.Spec.Program, pattern); err != nil {
				t.Errorf("--only %v", err)
			}
			only := Options{Selection: Selection{Only: []string{pattern}}}
			if !only.includesTrial(b, trial) {
				t.Errorf("--only %s does not select %s", pattern, trial.Name())
			}
		}
	}
}

var checkedPatterns sync.Map

// checkPatternOnce saves seconds, because most programs have the same cells.
func checkPatternOnce(p *spec.Program, pattern string) error {
	key := fmt.Sprint(p.Requests != "", p.ProcessNames(), p.DependencyNames(), pattern)
	if _, isChecked := checkedPatterns.Load(key); isChecked {
		return nil
	}
	err := CheckPattern(p, pattern)
	if err == nil {
		checkedPatterns.Store(key, true)
	}
	return err
}

// checkPlanRepeats checks the cells of an imaginary program, which must have those with the wanted names.
func checkPlanRepeats(t *testing.T, b *baseline.Baseline, want ...string) {
	t.Helper()
	all := new(Options).cellNames(b)
	for _, name := range want {
		if !slices.Contains(all, name) {
			t.Errorf("%s is not among the cells %v", name, all)
		}
	}
	CheckRepeats(t, b)
}

func TestRepeatOfProgramThatEnds(t *testing.T) {
	workload := ended.Workload{Produces: 3, Inits: 3, HandledProduces: 3, HandledInits: 3, Commits: 3, TxnEnds: 3, Brokers: 3}
	profile := trial.Profile{Workload: workload, Outputs: []string{"orders"}, TopicWrites: map[string]count.Writes{"orders": {Batches: 3, Together: []int32{1}}}}
	checkPlanRepeats(t, &baseline.Baseline{Spec: &spec.Spec{}, Program: spec.Ends, Profile: profile}, "produce/after/disconnect/each", "produce/before/one-partition/first",
		"produce/after/long-outage/second", "produce/before/one-partition-fatal/first")
}

// TestRepeatOfService has a service whose only write comes after some reads, and which has a second kind of record.
func TestRepeatOfService(t *testing.T) {
	for name, c := range map[string]struct {
		reads    int
		upstream bool
	}{"the first call": {}, "a later call": {reads: 3}, "the last call": {reads: dependency.MaxPoints - 1}, "a real cluster": {upstream: true}} {
		t.Run(name, func(t *testing.T) {
			var points []dependency.Point
			for n := range c.reads + 1 {
				points = append(points, dependency.Point{Shape: fmt.Sprint("call ", n), Writes: n == c.reads})
			}
			refund := trial.Step{Point: dependency.Point{Shape: "refund", Writes: true}, Dependency: "REFUNDS", Number: c.reads + 1}
			profile := trial.Profile{
				Workload: ended.Workload{Produces: 3, Commits: 3, TxnEnds: 3, Brokers: 3, Upstream: c.upstream}, TxnCommits: 3,
				Inputs: []string{"orders"}, Outputs: []string{"invoices", "audit.v1"}, Group: trial.DynamicGroup, Records: 9, Partitions: 2,
				HasWords: true, Disturbs: true, Instances: 2, IsOrdered: true, Responses: []string{"API", "REFUNDS"},
				Calls: []trial.Calls{{Dependency: "API", Kind: dependency.HTTP, Points: points}, {Dependency: "REFUNDS", Kind: dependency.HTTP}},
				Kinds: []trial.Kind{{Name: "orders-1"}, {Name: "orders-9", Record: 8, Steps: []trial.Step{refund, trial.ProduceStep("audit.v1", dependency.AnyInstance)}}},
			}
			program := spec.Program{Dependencies: []string{"API=stub", "REFUNDS=stub"}}
			b := &baseline.Baseline{Spec: &spec.Spec{Program: program, Input: &spec.Input{}}, Program: spec.Service, Profile: profile}
			checkPlanRepeats(t, b,
				fmt.Sprint("API/before/outage/", c.reads+1), fmt.Sprint("API/before/retry-topic/", c.reads+1), fmt.Sprint("REFUNDS/before/outage/", c.reads+1, "@orders-9"),
				"produce/before/fatal/first-in-audit.v1@orders-9", "input/before/aborted/first", "offset_commit/after/kill/last")
		})
	}
}

func TestRepeatOfApplication(t *testing.T) {
	for _, method := range httpfile.Methods {
		t.Run(method, func(t *testing.T) {
			request := trial.RequestProfile{
				Label: method + " /files", Route: method + "-files",
				Processes: []trial.ProcessProfile{{Name: "api", Instance: 1, Outputs: []string{"files", "audit"}, Produces: 2}},
				Calls:     []trial.Calls{{Dependency: "DB", Points: []dependency.Point{{Writes: true, Txn: &dependency.Transaction{Writes: []dependency.Write{{Shape: "save"}}}}}}},
			}
			further := request
			further.Index, further.Route = 1, trial.OperationName(request.Route, 2)
			program := spec.Program{Requests: "files.http", Processes: []string{"api=./api"}, Dependencies: []string{"DB=postgres://localhost/shop"}}
			b := &baseline.Baseline{Spec: &spec.Spec{Program: program}, Program: spec.Application, Profile: trial.Profile{Requests: []trial.RequestProfile{request, further}}}
			checkPlanRepeats(t, b, "api:DB/after/kill/"+method+"-files.save", "api:produce/before/kill/"+method+"-files@2.audit")
		})
	}
}
