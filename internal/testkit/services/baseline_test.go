package services

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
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
	type statuses = []result.Status
	for _, c := range []struct {
		name   string
		design design
		only   []string
		state  result.State
		want   statuses // of the changed findings
		gist   string
	}{
		{"the same", skips, cells, result.Passed, statuses{result.StillThere}, "no new bug, and the loss after a failed call is marked as known"},
		{"corrected", design{Key: true}, cells, result.Passed, statuses{result.BugGone}, "no new bug, and the loss is gone"},
		{"corrected with a stall", design{OnFailure: staysStuck, Key: true}, cells, result.Undecided, statuses{result.BugGone}, "the loss is gone, and --allow stalled decides the rest"},
		{"a cell is left out", design{Key: true}, []string{"STORE/before/cut/1"}, result.Passed, statuses{result.NotTried}, "the loss was not tried"},
		{"another output", design{Sink: toTable, Key: true}, cells, result.Passed, statuses{result.NotTried}, "the loss was not tried"},
		{"a second bug", design{OnFailure: skipsFailure, Key: true, Latest: true}, cells, result.Failed, statuses{result.BugNew, result.StillThere}, "bug 1, a loss after a stop, is new"},
		{"in a new cell", design{OnBad: dropsBatch, Key: true}, []string{"garbage"}, result.Failed, statuses{result.BugNew, result.NotTried}, "the loss after bad input was not tried before"},
		{"other input", design{OnFailure: skipsFailure, Key: true, Records: 11}, cells, result.Passed, statuses{result.StillThere}, "the input has changed"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := sweepDesign(t, plain(c.design), func(o *sweep.Options) { o.Only, o.Earlier = c.only, saved })
			var got statuses
			for _, f := range r.Changes.Findings {
				got = append(got, f.Status)
			}
			if r.State() != c.state || !slices.Equal(got, c.want) || r.Changes.InputChanged != (c.design.Records > 0) {
				t.Errorf("want %s and %q, got %q:\n%s", c.state, c.want, got, r)
			}
			r.want(t, says(inSummary, c.gist))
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
			withBugIn(o, plain(skips), 13) // after three runs without faults and nine cells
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
		if r.State() != result.Failed || r.Changes.Count(result.BugNew) != 1 {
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
	if r.Passed() || len(r.Cells) != 1 || len(r.Findings) != 1 || r.Cells[0].BrokenRuns != 2 || r.Cells[0].Runs != 5 {
		t.Error(r)
	}
	r.want(t, says(inSummary, "broke in 2 of 5 runs"))
}

func TestList(t *testing.T) {
	r := sweepDesign(t, plain(design{Latest: true}), func(o *sweep.Options) { o.List = true })
	namesCall := func(c result.ListedCell) bool {
		return c.Name() == "STORE/after/cut/1" && strings.Contains(c.Moment, "POST /charges") && strings.Contains(r.String(), c.Moment)
	}
	comparesCalls := func(s compare.Sink) bool {
		return s.Name == compare.CallsSink.Named("POST /charges") && s.Method != compare.NotAtAll
	}
	if !r.Passed() || len(r.Cells) > 0 || len(r.Listed) != 30 || !slices.ContainsFunc(r.Listed, namesCall) || !slices.ContainsFunc(r.Compared, comparesCalls) {
		t.Errorf("want 30 cells that have not run, and POST /charges as a call and as an output:\n%s", r)
	}
}
