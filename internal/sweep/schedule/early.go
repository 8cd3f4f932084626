package schedule

import (
	"context"
	"reflect"
	"slices"
	"sync"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play/runner"
	"github.com/fencepostmq/fencepost/internal/sweep/program/panics"
)

// This file plays first runs by a guess of the baseline, and judges nothing.

// earlyRuns are those that no cell has taken yet. A nil one has none.
type earlyRuns struct {
	endStarts func() // returns when no more begin

	mu   sync.Mutex
	runs []*earlyRun
}

// An earlyRun is the first run of a cell, or the second one of the first suspect.
type earlyRun struct {
	*runner.Pending
	trial trial.Trial
}

// BeginEarly starts the first runs of some trials in the background, in the order of Run, until EndStarts.
func (s *Scheduler) BeginEarly(trials []trial.Trial) {
	// How long a cell with a shorter input waits depends on the results of other cells, see proveShorter.
	trials = lists.Filter(trials, func(t trial.Trial) bool { return t.InputEnd == 0 })
	ctx, stop := context.WithCancel(s.ctx)
	var starting sync.WaitGroup
	s.begun = &earlyRuns{endStarts: func() {
		stop()
		starting.Wait()
	}}
	begin := func(t trial.Trial) {
		run := runner.Go(s.ctx, func() (*recording.Recording, error) { return s.record(s.ctx, s.At.Baseline, t) })
		s.begun.runs = append(s.begun.runs, &earlyRun{run, t})
	}
	starting.Go(func() {
		defer panics.Catch(ctx)
		for i := range s.starts(ctx, trials) { // no cell is done before it is judged
			t := trials[i]
			begin(t)
			if s.isFirstSuspect(t) { // see withSecondRun
				t.Purpose = trial.Confirm
				begin(t)
			}
		}
	})
}

// EndStarts returns when BeginEarly starts no more runs. Those that have begun go on.
func (s *Scheduler) EndStarts() { s.begun.endStarts() }

// TakeOver lets Run use the runs that another scheduler has begun early, after its EndStarts. It returns false if one of them is of no trial.
func (s *Scheduler) TakeOver(other *Scheduler, trials []trial.Trial) bool {
	isUnplanned := func(run *earlyRun) bool {
		return run.trial.Purpose != trial.Confirm && !slices.ContainsFunc(trials, run.isOf)
	}
	if slices.ContainsFunc(other.begun.runs, isUnplanned) {
		return false
	}
	s.early, s.controls = other.begun, other.controls
	s.hasSuspect.Store(other.hasSuspect.Load())
	context.AfterFunc(s.ctx, other.stop)
	return true
}

func (r *earlyRun) isOf(t trial.Trial) bool { return reflect.DeepEqual(r.trial, t) }

// find returns the early run of a trial, or nil. If it takes the run, no later call finds it.
func (e *earlyRuns) find(t trial.Trial, takes bool) *earlyRun {
	if e == nil {
		return nil
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	i := slices.IndexFunc(e.runs, func(run *earlyRun) bool { return run.isOf(t) })
	if i < 0 {
		return nil
	}
	run := e.runs[i]
	if takes {
		e.runs = slices.Delete(e.runs, i, i+1)
	}
	return run
}
