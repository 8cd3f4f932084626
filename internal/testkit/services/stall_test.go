package services

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/google/go-cmp/cmp"
)

// TestStallWaits has the silence that each run of a cell has waited for before it restarted the program, in the order of the runs.
func TestStallWaits(t *testing.T) {
	const s = time.Second
	stuck, slow := design{OnFailure: staysStuck, Key: true}, design{OnFailure: retriesLater, RetryAfter: 60 * s, Key: true}
	allowance, err := sweep.ParseSelector(new(spec.Program), "*=stalled")
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		design  design
		timeout time.Duration
		allowed []ended.Selector
		want    cell.Outcome
		waits   []time.Duration
	}{
		"no stall, no second run":    {design: design{Key: true}, want: cell.ExactlyOnce, waits: []time.Duration{0, 0}},
		"each slow retry is awaited": {design: slow, want: cell.ExactlyOnce, waits: []time.Duration{35 * s, 0, 35 * s, 0}},
		"one proof is enough":        {design: stuck, want: cell.Stalled, waits: []time.Duration{35 * s, 70 * s, 35 * s}},
		"half of a short timeout":    {design: stuck, timeout: 60 * s, want: cell.Stalled, waits: []time.Duration{20 * s, 30 * s, 20 * s}},
		"an allowed stall":           {design: stuck, allowed: []ended.Selector{allowance}, want: cell.Stalled, waits: []time.Duration{35 * s, 35 * s}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var mu sync.Mutex
			var waits []time.Duration
			r := sweepDesign(t, plain(c.design), func(o *sweep.Options) {
				o.Only, o.Parallel, o.Timeout, o.Allow = []string{"STORE/before/cut/1@1", "STORE/before/503/1@1"}, 1, c.timeout, c.allowed
				o.Recorded = func(rec *recording.Recording) {
					mu.Lock()
					defer mu.Unlock()
					if rec.Cell.Fault != "" {
						waits = append(waits, rec.Stalled.Round(s))
					}
				}
			})
			if len(r.Cells) != 2 || slices.ContainsFunc(r.Cells, func(got result.CellResult) bool { return got.Outcome != c.want }) {
				t.Errorf("want two cells that are %s:\n%s", c.want, r)
			}
			if diff := cmp.Diff(c.waits, waits); diff != "" {
				t.Errorf("the waits differ (-want +got):\n%s", diff)
			}
		})
	}
}

// TestStallInRebalance has two instances that wait for full batches. The first gets the rest only in the rebalance after the second has ended.
func TestStallInRebalance(t *testing.T) {
	d := design{Commits: timerDone, CommitEvery: time.Second, Works: fullBatches, BatchSize: 5, Sink: toTable, Graceful: true, AtLeastOnce: true, RunsTwice: true, Partitions: 3}
	if r := sweepDesign(t, plain(d), only("side-by-side")); !r.Passed() || r.Cells[0].Outcome != cell.ExactlyOnce || r.Cells[0].Restarts > 0 {
		t.Error(r)
	}
}

// TestStallInApplication has processes that go on by themselves, but later than the first run of a cell waits.
func TestStallInApplication(t *testing.T) {
	for name, c := range map[string]struct {
		design appDesign
		cell   string
	}{
		"a relay waits for its own lease": {appDesign{Flow: viaOutbox, PollEvery: time.Second, Marks: true, Lease: time.Hour}, "fatal"},
		"a worker retries after a minute": {
			appDesign{Flow: onlySends, Books: booksRows, Idempotent: true, Commits: afterRecord, OnFailure: retriesLater, RetryAfter: time.Minute}, "STORE/before/cut/*",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.design.Orders = 2
			if r := sweepApp(t, &c.design, c.cell); !r.Passed() || r.Cells[0].Outcome != cell.ExactlyOnce || r.Cells[0].Restarts > 0 {
				t.Error(r)
			}
		})
	}
}
