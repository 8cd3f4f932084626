package histories

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestHistories(t *testing.T) {
	forEachSeed(t, func(t *testing.T, seed uint64) ([]string, string) {
		p := generatePlan(seed)
		return runHistory(t, p, noBug).all(), p.String()
	})
}

func TestPlanSeed(t *testing.T) {
	all := map[string]uint64{}
	for seed := range uint64(200) {
		first, second := generatePlan(seed), generatePlan(seed)
		if diff := cmp.Diff(first.String(), second.String()); diff != "" {
			t.Fatalf("seed %d:\n%s", seed, diff)
		}
		if other, taken := all[first.String()]; taken {
			t.Errorf("seeds %d and %d have the same plan", other, seed)
		}
		all[first.String()] = seed
	}
}

const coverageHistories = 40

// TestHistoriesCoverage checks that histories include everything that the checks are about.
func TestHistoriesCoverage(t *testing.T) {
	seen := map[string]int{}
	for seed := range uint64(coverageHistories) {
		runHistory(t, generatePlan(seed+1), noBug).countEvents(seen)
	}
	for _, what := range []string{
		"stored", "OUT_OF_ORDER_SEQUENCE_NUMBER", "not handled",
		"retry recognized", "stored without a response",
		"batch read", "partition trimmed", "epoch raised", "client killed", "connection cut",
	} {
		if seen[what] == 0 {
			t.Errorf("%d histories have no %q", coverageHistories, what)
		}
	}
	t.Logf("%d histories: %v", coverageHistories, seen)
}

func (w *world) countEvents(seen map[string]int) {
	appended := map[position]bool{}
	for _, d := range w.recorder.deliveries {
		seen[d.outcome]++
		if !d.stored() {
			continue
		}
		if appended[at(d.partition, d.base)] {
			seen["retry recognized"]++
		}
		appended[at(d.partition, d.base)] = true
		if !d.response {
			seen["stored without a response"]++
		}
	}
	seen["batch read"] += len(w.history.read)
	for _, view := range w.finalLogs {
		if view.start > 0 {
			seen["partition trimmed"]++
		}
	}
	for _, p := range w.history.producers {
		if p.raisedEpoch {
			seen["epoch raised"]++
		}
		if p.restarted {
			seen["client killed"]++
		}
	}
	for _, conn := range w.Conns() {
		if conn.WasCut() {
			seen["connection cut"]++
		}
	}
}
