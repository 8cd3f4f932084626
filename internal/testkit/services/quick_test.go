package services

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/simtest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

func quick(o *sweep.Options) { o.Quick = true }

// TestQuick counts the wrong programs that a whole sweep finds and --quick does not. A tenth may escape it.
func TestQuick(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	for name, sweepSeed := range map[string]seedSweeper{"services": servicesOf(designOf), "handlers": servicesOf(handlersOf), "applications": sweepAppSeed} {
		t.Run(name, func(t *testing.T) {
			var found, missed, run, leftOut atomic.Int64
			simtest.Each(t, simtest.LongSeeds(2, tier.Weekly, simtest.Range{First: 3500000, Count: 200}), func(t *testing.T, seed uint64) bool {
				seed = 2*seed + 1 // only odd seeds have a flaw
				s := sweepSeed(t, seed, quick)
				run.Add(int64(len(s.Cells)))
				leftOut.Add(int64(s.LeftOutByQuick))
				if s.Broken > 0 {
					found.Add(1)
				} else if whole := sweepSeed(t, seed, func(*sweep.Options) {}); whole.Broken > 0 {
					missed.Add(1)
					t.Logf("design %d: %q is found only by %s", seed, s.model.flaws(), whole.Findings[0].Cells)
				}
				return true
			})
			all := found.Load() + missed.Load()
			t.Logf("--quick finds %d of %d, with %d of %d cells", found.Load(), all, run.Load(), run.Load()+leftOut.Load())
			if missed.Load() > all/10 {
				t.Errorf("--quick misses %d of %d", missed.Load(), all)
			}
		})
	}
}

func TestQuickReport(t *testing.T) {
	d := plain(design{Sink: toTable, Key: true})
	r := sweepDesign(t, d, quick)
	if head := r.headline(t); !r.Passed() || r.LeftOutByQuick < len(r.Cells)/2 || !strings.Contains(head, "; --quick has left out ") {
		t.Errorf("%d cells are left out:\n%s", r.LeftOutByQuick, r)
	}
	if len(r.Kinds) < 2 || slices.ContainsFunc(r.Kinds, func(k result.CoveredKind) bool { return k.Cells == 0 }) {
		t.Errorf("want a cell for each of several kinds:\n%s", r)
	}
	r = sweepDesign(t, d, func(o *sweep.Options) { o.Quick, o.Only = true, []string{"gaps"} })
	if !strings.Contains(r.Error, "--quick has none of the cells that --only selects") {
		t.Errorf("with only a cell that is not quick:\n%s", r)
	}
}

// TestQuickKillsAfterCommit wants that kill beside the held write, which does not restart a service that commits after its work.
func TestQuickKillsAfterCommit(t *testing.T) {
	s := sweepDesign(t, plain(design{Sink: toTable, Key: true}), func(o *sweep.Options) { o.Quick, o.List = true, true })
	for _, name := range []string{"/before/overtaken/", "offset_commit/after/kill/first"} {
		if !strings.Contains(s.String(), name) {
			t.Errorf("want a cell %s:\n%s", name, s)
		}
	}
}

// TestEstimate has a service that takes 20 s to start, and one run at a time.
func TestEstimate(t *testing.T) {
	var notes []string
	var first time.Duration
	serially := func(o *sweep.Options) {
		o.Parallel, o.Progress = 1, func(p sweep.Progress) {
			if strings.Contains(p.Note, "--quick") {
				notes = append(notes, p.Note)
			}
			if p.Parallel > 0 {
				first = p.Left
			}
		}
	}
	d := plain(design{Sink: toTable, Key: true, Startup: 20 * time.Second})
	whole := sweepDesign(t, d, serially)
	if len(notes) != 1 || !strings.Contains(notes[0], "--shard") || first < 5*time.Minute {
		t.Errorf("the cells take %s, and the notes are %q", first, notes)
	}
	listed := sweepDesign(t, d, func(o *sweep.Options) { o.Parallel, o.List = 1, true })
	if ratio := listed.EstimatedSeconds / whole.Seconds; ratio < 0.5 || ratio > 2 || !strings.Contains(listed.headline(t), "a sweep takes about ") {
		t.Errorf("the sweep takes %.0f s of virtual time:\n%s", whole.Seconds, listed)
	}
}
