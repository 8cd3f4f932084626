package ended

import (
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
)

func TestOutageSetsSingleCrashes(t *testing.T) {
	w := Workload{Produces: 3, HandledProduces: 3, Inits: 1, HandledInits: 1, Brokers: 3}
	l := Lengths{Delay: time.Second, Outage: 7 * time.Minute, DefaultOutage: RealOutage}
	long := map[string]int{}
	for _, c := range AllCells(w, SharedPartition{}, []Topic{{Name: "a", Pattern: "a"}, {Name: "b", Pattern: "b"}}, l) {
		isLong := strings.Contains(c.Rule, " 7m0s ")
		if isLong {
			long[c.Fault]++
		}
		if isLong != (l.OutageIn(c) == l.Outage) {
			t.Errorf("%q gets %s more", c.Rule, l.OutageIn(c))
		}
	}
	if want := map[string]int{cell.Crash: 8, cell.Lose: 1, cell.LongOutage: 4}; !maps.Equal(long, want) {
		t.Errorf("the long faults are %v, want %v", long, want)
	}
	w.Upstream = true
	if got := ClusterFaults(w, l)[0].Produce; got != CrashAction {
		t.Errorf("in front of a real cluster, got %q", got)
	}
}
