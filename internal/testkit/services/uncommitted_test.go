package services

import (
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// TestWaitForCommit plays one run at a time, and counts how many of the first two wait as long as a commit may take.
func TestWaitForCommit(t *testing.T) {
	const rare = 30 * time.Second
	for name, c := range map[string]struct {
		design design
		cell   string
		want   cell.Outcome
		waits  int
	}{
		"never commits":               {design{Commits: never}, "backlog", cell.ExactlyOnce, 1},
		"never commits, and is late":  {design{Commits: never, Works: timedBatches, BatchSize: 5, FlushAfter: 9 * time.Second}, "backlog", cell.ExactlyOnce, 2},
		"commits rarely":              {design{Commits: timerDone, CommitEvery: rare}, "STORE/before/overtaken/1", cell.ExactlyOnce, 2},
		"commits rarely, and wrongly": {design{Commits: timerFetched, CommitEvery: rare}, "STORE/before/overtaken/1", cell.Lost, 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.design.Sink, c.design.Key = toTable, true
			diary := &diary{}
			s := sweepDesign(t, plain(c.design), func(o *sweep.Options) {
				o.Only, o.Parallel = []string{c.cell + firstKind}, 1
				diary.follow(o)
			})
			if len(s.Cells) != 1 || s.Cells[0].Outcome != c.want || s.Passed() != (c.want == cell.ExactlyOnce) {
				t.Fatalf("want one cell that is %s:\n%s", c.want, s)
			}
			waits := 0
			for _, r := range diary.plain[:2] {
				if r.length >= rare {
					waits++
				}
			}
			if waits != c.waits {
				t.Errorf("%d runs without faults have waited, want %d", waits, c.waits)
			}
		})
	}
}

// TestSnapshotsWithoutCommits has a service whose records overwrite each other, so one run feeds them one by one.
func TestSnapshotsWithoutCommits(t *testing.T) {
	diary := &diary{}
	s := sweepDesign(t, plain(design{Commits: never, Sink: toBalance, Key: true}), func(o *sweep.Options) {
		o.List = true
		diary.follow(o)
	})
	for _, r := range diary.plain {
		if steps := len(r.Survey.Alone); steps >= 8 {
			if limit := time.Duration(steps) * pace.DefaultTimers.Quiet; r.length >= limit {
				t.Errorf("%d steps take %v, want less than %v", steps, r.length, limit)
			}
			return
		}
	}
	t.Errorf("no run has fed the records one by one:\n%s", s)
}
