package sweep_test

import (
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// TestCountedSurplus gives each run of a correct service a heartbeat, and a second one to its last cell, which has lasted longer.
func TestCountedSurplus(t *testing.T) {
	beat := writes("heartbeats", `{"service": "billing"}`)
	for name, c := range map[string]struct {
		counted []string // by --records
		changes []change
		want    result.State
	}{
		"as many heartbeats":    {nil, nil, result.Passed},
		"one more":              {nil, []change{beat}, result.Undecided},
		"more than --records":   {[]string{"heartbeats"}, []change{beat}, result.Failed},
		"beside a lost invoice": {nil, []change{beat, drops("invoices", "o-02")}, result.Failed},
	} {
		t.Run(name, func(t *testing.T) {
			program, runs := (&recordedSweep{design: "txn"}).load(t)
			for _, run := range runs {
				beat(program, run)
				if run.Survey != nil {
					run.Survey.Counted = c.counted
				}
			}
			for _, change := range c.changes {
				change(program, runs[len(runs)-1])
			}
			if r := judge(t, program, runs); r.State() != c.want {
				t.Errorf("the sweep is %s, want %s: %+v", r.State(), c.want, r.Findings)
			}
		})
	}
}
