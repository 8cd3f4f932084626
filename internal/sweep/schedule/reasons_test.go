package schedule

import (
	"context"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play/runner"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// sampleRuns returns a run with each sort of result. Each has taken a second.
func sampleRuns(policy result.Policy) map[string]attempt {
	b := &baseline.Baseline{Spec: &spec.Spec{Input: &spec.Input{}, Timers: pace.DefaultTimers}, Program: spec.Service}
	c := cell.New("fetch", cell.After, cell.Kill, cell.First, "")
	run := func(outcome cell.Outcome, problems ...judge.Problem) attempt {
		rec := &recording.Recording{Cell: c}
		if outcome == cell.CouldNotRun {
			rec.Error = "no connection is free"
		}
		r := result.Decided(rec, &judge.Decision{Outcome: outcome, Problems: problems, Compared: true}, policy)
		r.Seconds = 1
		return attempt{setup: setup{b, trial.Trial{Cell: c}}, result: r, recording: rec}
	}
	wrong := func(outcome cell.Outcome, sink string) judge.Problem {
		return judge.Problem{Outcome: outcome, IsWrong: true, Sink: sink}
	}
	unproven := wrong(cell.Lost, "ledger")
	unproven.Unproven = "it may be a cache"
	stall := judge.Problem{Outcome: cell.Stalled}
	return map[string]attempt{
		"a pass":                   run(cell.ExactlyOnce),
		"no fault":                 run(cell.NotReached),
		"an error":                 run(cell.CouldNotRun, wrong(cell.CouldNotRun, "")),
		"a loss":                   run(cell.ExactlyOnce, wrong(cell.Lost, "ledger")),
		"a duplicate":              run(cell.ExactlyOnce, wrong(cell.Duplicated, "ledger")),
		"a loss and a stall":       run(cell.ExactlyOnce, wrong(cell.Lost, "ledger"), stall),
		"an unproven loss":         run(cell.ExactlyOnce, unproven),
		"a loss that may be noted": run(cell.ExactlyOnce, judge.Problem{Outcome: cell.Undecided, Sink: "ledger", MayBeOnlyLogged: true}),
		"a stall":                  run(cell.ExactlyOnce, stall),
		"a hang":                   run(cell.ExactlyOnce, wrong(cell.Hung, "")),
	}
}

// samplePolicies change how the sample runs count.
func samplePolicies() (all []result.Policy) {
	loss := result.Bug{Outcome: cell.Lost, Sink: "ledger", Class: cell.ClassStop}
	only := func(o cell.Outcome) []ended.Selector { return []ended.Selector{{Pattern: o.Word()}} }
	for _, known := range [][]result.Bug{nil, {loss}} {
		for _, o := range []cell.Outcome{cell.Lost, cell.Undecided, cell.Stalled, cell.NotReached, cell.Moved} {
			all = append(all, result.Policy{KnownBugs: known, Seen: known, Allow: only(o)}, result.Policy{KnownBugs: known, Seen: known, Forbid: only(o)})
		}
	}
	return all
}

// provoking gives a run all that any reason needs to apply, apart from its result.
func provoking(a attempt, program spec.ProgramKind) attempt {
	a.baseline.Program, a.baseline.Partitions.Inner = program, []string{"steps"}
	a.baseline.Profile.Commits = 1
	a.trial.Fault, a.trial.FileDelay = "loading", time.Second
	a.recording = &recording.Recording{
		Error: a.recording.Error, Ending: recording.Completed, Killed: true, Aborted: true, MissedInput: true, NextFileAt: 1, ShorterEnd: 1, StuckBefore: 1,
		Expiries: []recording.Expiry{{}},
	}
	return a
}

func patientScheduler(t *testing.T) *Scheduler {
	s := New(t.Context(), Config{})
	s.inOrder = func() *runner.Task[*baseline.Baseline] { return nil }
	return s
}

// TestContractOfReasons merges each result that a reason applies to with each result of the further run.
func TestContractOfReasons(t *testing.T) {
	for _, r := range reasons {
		hasDone, merges := confirm, 0
		for _, program := range []spec.ProgramKind{spec.Service, spec.Application} {
			for _, policy := range samplePolicies() {
				samples, unchanged := sampleRuns(policy), sampleRuns(policy)
				for firstName, first := range samples {
					first = provoking(first, program)
					if r == alone {
						first.recording.Error = "--effects has failed" // a lenient cell may then have any result
					} else if first.result.HasRunError() {
						continue // no further reason is asked
					}
					if !r.applies(patientScheduler(t), first) {
						continue
					}
					for againName, again := range sampleRuns(policy) {
						if again.result.HasRunError() {
							continue // see TestFurtherRunThatCannotRun
						}
						got, takes := r.proposed(patientScheduler(t), first, again)
						hasDone, merges = hasDone|takes, merges+1
						if got.result.Cell != first.result.Cell || !reflect.DeepEqual(first.result, unchanged[firstName].result) {
							t.Errorf("%s, after %s and %s: it has changed the cell or the first run", r.name, firstName, againName)
						}
					}
				}
			}
		}
		if hasDone != r.may || merges == 0 {
			t.Errorf("%s may %s, and its %d merges would %s", r.name, namesOf(r.may), merges, namesOf(hasDone))
		}
	}
}

func namesOf(p power) (names []string) {
	for one, name := range map[power]string{convict: "convict", soften: "soften", acquit: "acquit", settle: "settle", doubt: "doubt"} {
		if p&one != 0 {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func TestMergeBeyondItsPower(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("a run that may only confirm has turned UNDECIDED into PASSED, and nothing has said so")
		}
	}()
	runs := sampleRuns(result.Policy{})
	(&reason{may: confirm, merge: takeAlways}).merged(patientScheduler(t), runs["a stall"], runs["a pass"])
}

// The shorter input shows only a bug of the earlier report, which must not replace the doubt of the first run.
func TestKnownBugSettlesNoDoubt(t *testing.T) {
	policy := samplePolicies()[len(samplePolicies())-1]
	runs := sampleRuns(policy)
	if got := shorterInput.merged(patientScheduler(t), runs["a stall"], runs["a loss"]).result; got.State() != result.Undecided || !got.HasBugs() {
		t.Errorf("got %s with %+v, want the stall and the known loss", got.State(), got.Problems)
	}
}

func TestFurtherRunThatCannotRun(t *testing.T) {
	for _, c := range []struct {
		reason *reason
		first  string
		want   cell.Outcome
	}{
		{secondRun, "a loss", cell.Lost},
		{withoutFault, "a loss", cell.CouldNotRun},
		{shorterInput, "a pass", cell.CouldNotRun},
	} {
		runs := sampleRuns(result.Policy{})
		if got := c.reason.merged(patientScheduler(t), runs[c.first], runs["an error"]).result; got.Outcome != c.want || got.BrokeAgain != nil || got.Seconds != 2 {
			t.Errorf("%s, after %s: got %s in %v s, want %s in 2 s", c.reason.name, c.first, got.Outcome, got.Seconds, c.want)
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
	a := New(t.Context(), Config{}).playAgain(t.Context(), sampleRuns(result.Policy{})["a pass"], []*reason{shorter, second, third}, func(_ context.Context, next setup) attempt {
		got = append(got, run{next.trial.InputEnd, next.trial.Purpose})
		a := sampleRuns(result.Policy{})["a pass"]
		a.setup = next
		return a
	})
	want := []run{{1, trial.Test}, {0, trial.Confirm}, {1, trial.Confirm}, {0, trial.Confirm}, {1, trial.Confirm}}
	if !reflect.DeepEqual(got, want) || a.result.Seconds != 6 {
		t.Errorf("got the runs %v in %v s, want %v in 6 s", got, a.result.Seconds, want)
	}
}
