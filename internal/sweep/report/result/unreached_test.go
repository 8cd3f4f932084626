package result

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

func atCall(phase, fault, position string, at dependency.Point) trial.Trial {
	return trial.Trial{Cell: cell.New("DB", phase, fault, position, ""), Point: trial.Point{Dependency: "DB", Call: at}}
}

func TestUnreachedCells(t *testing.T) {
	type trials = []trial.Trial
	write, read := dependency.Point{Shape: "insert", Writes: true}, dependency.Point{Shape: "select"}
	cut, cutOfRefund, lostResponse := atCall(cell.Before, "cut", "2", write), atCall(cell.Before, "cut", "2@events-4", write), atCall(cell.After, "cut", "2", write)
	outage, pause, cutOfRead := atCall(cell.Before, cell.Outage, "2", write), atCall(cell.Before, cell.Pause, "2", write), atCall(cell.Before, "cut", "1", read)
	ofTimer := atCall(cell.Before, "cut", "3", dependency.Point{Shape: "delete", Writes: true, IsOccasional: true})
	for name, c := range map[string]struct {
		reached, missed, inOtherShards trials
		flags                          string
		wasMissed                      bool // in the report of --baseline
		want                           State
	}{
		"no cell is reached":                      {missed: trials{pause}, want: Undecided},
		"the same as in the earlier report":       {missed: trials{pause}, wasMissed: true, want: Undecided},
		"a basic fault":                           {reached: trials{cut}, missed: trials{outage}, want: Undecided},
		"a lost response is no failure":           {reached: trials{cut}, missed: trials{lostResponse}, want: Undecided},
		"that is allowed":                         {reached: trials{cut}, missed: trials{outage}, flags: "--allow outage=not-reached", want: Passed},
		"that is forbidden":                       {reached: trials{cut}, missed: trials{outage}, flags: "--forbid outage=not-reached", want: Failed},
		"nothing has gone wrong in that cell":     {reached: trials{cut}, missed: trials{outage}, flags: "--forbid outage", want: Undecided},
		"the earlier report has that gap":         {reached: trials{cut}, missed: trials{outage}, wasMissed: true, want: Passed},
		"another kind has hit the write":          {reached: trials{cutOfRefund}, missed: trials{cut}, want: Passed},
		"other faults, reads and chance writes":   {reached: trials{cut}, missed: trials{pause, cutOfRead, ofTimer}, want: Passed},
		"an empty shard":                          {inOtherShards: trials{cut}, want: Passed},
		"a shard with only lenient cells":         {missed: trials{outage, pause}, inOtherShards: trials{cut}, want: Passed},
		"a shard with only a strict cell":         {missed: trials{cutOfRead}, inOtherShards: trials{cut}, want: Undecided},
		"another shard answers for a basic fault": {reached: trials{outage}, missed: trials{cutOfRefund}, inOtherShards: trials{cut}, want: Passed},
	} {
		t.Run(name, func(t *testing.T) {
			policy, r := policyOf(t, c.flags), &Result{}
			if c.wasMissed {
				policy = policy.Since(&Result{Cells: []CellResult{{Cell: c.missed[0].Cell, Outcome: cell.NotReached}}})
			}
			plan := Plan{Selected: c.inOtherShards, IsShard: c.inOtherShards != nil}
			add := func(all trials, outcome cell.Outcome) {
				for _, x := range all {
					run := CellResult{Cell: x.Cell, Outcome: outcome}
					run.conclude(nil, policy)
					r.Cells, plan.Chosen = append(r.Cells, run), append(plan.Chosen, x)
				}
			}
			add(c.missed, cell.NotReached)
			add(c.reached, cell.ExactlyOnce)
			r.DoubtUnreached(&baseline.Baseline{Program: spec.Service}, plan)
			r.Summarize()
			if r.State() != c.want || c.want == Undecided && len(r.Question.Values) != 1 {
				t.Errorf("got %s with the question %+v, want %s", r.State(), r.Question, c.want)
			}
		})
	}
}
