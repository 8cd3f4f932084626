package services

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/report"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestBaseline compares sweeps with that of a service that skips failed writes.
func TestBaseline(t *testing.T) {
	tier.Need(t, tier.EndToEnd)
	skips := design{OnFailure: skipsFailure, Key: true}
	cells := []string{"STORE/before/*/1", "backlog"}
	save := func(t *testing.T, r *swept) string {
		name := filepath.Join(t.TempDir(), "known.json")
		if err := report.WriteFile(name, r.Result); err != nil {
			t.Fatal(err)
		}
		return name
	}
	saved := save(t, sweepDesign(t, plain(skips), only(cells...)))
	const lost = "lost in POST /charges, after "
	for _, c := range []struct {
		name   string
		design design
		only   []string
		passes bool
		says   []string
	}{
		{"the same", skips, cells, true, []string{"has no new bug; 1 is still there", "still there  " + lost + "a failed call or write", "[known]"}},
		{"corrected", design{Key: true}, cells, true, []string{"has no new bug; 1 is gone", "gone      " + lost}},
		{"corrected with a stall", design{OnFailure: staysStuck, Key: true}, cells, false, []string{"UNDECIDED in", "gone       " + lost, "--allow stalled"}},
		{"a cell is left out", design{Key: true}, []string{"STORE/before/cut/1"}, true, []string{"1 was not tried", "not tried  " + lost}},
		{"another output", design{Sink: toTable, Key: true}, cells, true, []string{"1 was not tried"}},
		{"a second bug", design{OnFailure: skipsFailure, Key: true, Latest: true}, cells, false, []string{"has 1 new bug; 1 is still there", lost + "a stop or handover (bug 1)\n"}},
		{"in a new cell", design{OnBad: dropsBatch, Key: true}, []string{"garbage"}, false, []string{lost + "bad input; this was not tried before"}},
		{"other input", design{OnFailure: skipsFailure, Key: true, Records: 11}, cells, true, []string{"it has changed"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := sweepDesign(t, plain(c.design), func(o *sweep.Options) { o.Only, o.Earlier = c.only, saved })
			for _, want := range c.says {
				if r.Passed() != c.passes || !strings.Contains(r.String(), want) {
					t.Fatalf("want passed=%v and %q:\n%s", c.passes, want, r)
				}
			}
		})
	}
	t.Run("a report with known bugs serves again", func(t *testing.T) {
		since := func(name string) *swept {
			return sweepDesign(t, plain(skips), func(o *sweep.Options) { o.Only, o.Earlier = cells, name })
		}
		if r := since(save(t, since(saved))); !r.Passed() || r.Changes.Count(result.StillThere) != 1 {
			t.Error(r)
		}
	})
	t.Run("a bug that shows only in the second run is not gone", func(t *testing.T) {
		r := sweepDesign(t, plain(design{Key: true}), func(o *sweep.Options) {
			o.Only, o.Earlier, o.Parallel = cells[:1], saved, 1
			withBugIn(o, plain(skips), 12) // after three runs without faults and eight cells
		})
		if r.Changes.Count(result.StillThere) != 1 {
			t.Error(r)
		}
	})
	t.Run("a bug that shows in only one run is new", func(t *testing.T) {
		r := sweepDesign(t, plain(design{Key: true}), func(o *sweep.Options) {
			o.Only, o.Earlier, o.Parallel = []string{"backlog"}, saved, 1
			withBugIn(o, plain(design{Latest: true, Key: true}), 4)
		})
		if r.State() != result.Failed || !strings.Contains(r.String(), "has 1 new bug") {
			t.Error(r)
		}
	})
}

// withBugIn gives some runs of a sweep another design. They count from 1, and have to start one at a time.
func withBugIn(o *sweep.Options, d *design, runs ...int) {
	start, n := o.Start, 0
	o.Start = func(l stage.Launch) (play.Broker, error) {
		n++
		for _, run := range runs {
			if run == n {
				return newWorld(d, l)
			}
		}
		return start(l)
	}
}

func TestRepeat(t *testing.T) {
	r := sweepDesign(t, plain(design{Key: true}), func(o *sweep.Options) {
		o.Only, o.Repeat, o.Parallel = []string{"backlog"}, 5, 1
		withBugIn(o, plain(design{Latest: true, Key: true}), 5, 7)
	})
	if r.Passed() || len(r.Cells) != 1 || len(r.Findings) != 1 || strings.Count(r.String(), "broke in 2 of 5 runs") != 2 {
		t.Error(r)
	}
}

func TestList(t *testing.T) {
	r := sweepDesign(t, plain(design{Latest: true}), func(o *sweep.Options) { o.List = true })
	for _, want := range []string{"has 29 cells; none was run", "compared   calls POST /charges", `the connection was cut after "POST /charges"`} {
		if !r.Passed() || len(r.Cells) > 0 || !strings.Contains(r.String(), want) {
			t.Fatalf("want %q:\n%s", want, r)
		}
	}
}
