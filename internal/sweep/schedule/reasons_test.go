package schedule

import (
	"context"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// sampleRuns returns a run with each sort of result. Each has taken a second.
func sampleRuns() map[string]attempt {
	b := &baseline.Baseline{Spec: &spec.Spec{Input: &spec.Input{}, Timers: pace.DefaultTimers}, Program: spec.Service}
	c := cell.New("fetch", cell.After, cell.Kill, cell.First, "")
	run := func(outcome cell.Outcome, problems ...result.Problem) attempt {
		r := result.CellResult{Cell: c, Outcome: outcome, Seconds: 1, Problems: problems}
		for _, p := range problems {
			r.Breaks, r.IsOpen = r.Breaks || p.Breaks, r.IsOpen || p.IsOpen
		}
		return attempt{setup: setup{b, trial.Trial{Cell: c}}, result: r, recording: &recording.Recording{Cell: c}}
	}
	wrong := func(outcome cell.Outcome) judge.Problem { return judge.Problem{Outcome: outcome, IsWrong: true} }
	return map[string]attempt{
		"a pass":       run(cell.ExactlyOnce),
		"no fault":     run(cell.NotReached),
		"a loss":       run(cell.Lost, result.Problem{Problem: wrong(cell.Lost), Breaks: true}),
		"a duplicate":  run(cell.Duplicated, result.Problem{Problem: wrong(cell.Duplicated), Breaks: true}),
		"allowed loss": run(cell.Lost, result.Problem{Problem: wrong(cell.Lost)}),
		"a stall":      run(cell.Stalled, result.Problem{Problem: judge.Problem{Outcome: cell.Stalled}, IsOpen: true}),
	}
}

// TestContractOfReasons merges each pair of results by each reason, whether that applies or not.
func TestContractOfReasons(t *testing.T) {
	for _, r := range reasons {
		var hasDone power
		for firstName := range sampleRuns() {
			for againName := range sampleRuns() {
				first, again := sampleRuns()[firstName], sampleRuns()[againName]
				s := New(t.Context(), Config{})
				s.repeated = map[string]bool{}
				_, takes := r.proposed(s, first, again)
				hasDone |= takes
				got := r.merged(s, first, again).result
				if got.Seconds != 2 || got.Cell != first.result.Cell {
					t.Errorf("%s, after %s and %s: the cell is %s, with %v s", r.name, firstName, againName, got.Name(), got.Seconds)
				}
				if !reflect.DeepEqual(first.result, sampleRuns()[firstName].result) {
					t.Errorf("%s, after %s and %s: it has changed the first run", r.name, firstName, againName)
				}
			}
		}
		if hasDone != r.may {
			names := map[power]string{confirm: "confirm", acquit: "acquit", convict: "convict", acquit | convict: "acquit and convict"}
			t.Errorf("%s may %s, and its merge would %s", r.name, names[r.may], names[hasDone])
		}
	}
}

func TestEachReasonHasAFile(t *testing.T) {
	if files, err := filepath.Glob("again_*.go"); err != nil || len(files) != len(reasons) {
		t.Errorf("%d files and %d reasons: %v", len(files), len(reasons), err)
	}
}

// TestFurtherRuns has a reason about a run, which also applies to the run of a later reason, and that later one, which does not.
func TestFurtherRuns(t *testing.T) {
	always := func(*Scheduler, attempt) bool { return true }
	shorter := &reason{isAboutRun: true, applies: always, change: func(_ *Scheduler, _ attempt, next *setup) bool {
		next.trial.InputEnd++
		return true
	}}
	second, third := &reason{applies: always, change: asConfirmation}, &reason{applies: always}
	type run struct {
		end     int
		purpose trial.Purpose
	}
	var got []run
	a := New(t.Context(), Config{}).playAgain(t.Context(), sampleRuns()["a pass"], []*reason{shorter, second, third}, func(_ context.Context, next setup) attempt {
		got = append(got, run{next.trial.InputEnd, next.trial.Purpose})
		a := sampleRuns()["a pass"]
		a.setup = next
		return a
	})
	want := []run{{1, trial.Test}, {0, trial.Confirm}, {1, trial.Confirm}, {0, trial.Confirm}, {1, trial.Confirm}}
	if !reflect.DeepEqual(got, want) || a.result.Seconds != 6 {
		t.Errorf("got the runs %v in %v s, want %v in 6 s", got, a.result.Seconds, want)
	}
}
