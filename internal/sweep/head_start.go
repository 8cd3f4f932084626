package sweep

import (
	"context"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play/runner"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// A headStart plays the first cells while the runs without faults still wait for late work. It goes by a guess of the baseline, and judges
// nothing: the scheduler takes its recordings only if those runs confirm the guess. A nil one has no runs.
type headStart struct {
	session   *session
	ctx       context.Context
	stop      context.CancelFunc
	confirmed *baseline.Baseline // the final one, if the guess was right

	// These are nil unless cells have begun.
	cells     *scheduler
	endStarts func() // returns when no more cells begin

	mu   sync.Mutex
	runs []*earlyRun // that no cell has taken yet
}

// An earlyRun is the first run of a cell, or the second one of the first suspect.
type earlyRun struct {
	*runner.Pending
	trial trial.Trial
}

// newHeadStart ends the last one. The new one outlives the runs without faults.
func (s *session) newHeadStart() *headStart {
	s.head.close()
	s.head = &headStart{session: s}
	s.head.ctx, s.head.stop = context.WithCancel(s.ctx)
	return s.head
}

// waitingRuns is how many runs without faults go on beside a head start. It needs room for as many, the probe and the snapshots.
const waitingRuns = 2

// makeRoom returns how many runs may begin early, and the time between two starts. It is 0 unless they can be abandoned without a trace.
func (h *headStart) makeRoom(guess *baseline.Baseline) (runs int, gap time.Duration) {
	switch {
	case h.isAbandoned():
	case h.session.tuning.HasUntriedArchive(): // see tryArchives
	case !guess.Spec.HasOnlyCopies():
	case guess.Profile.Upstream:
	case len(guess.Survey.OtherServers) > 0: // the sweep may not know yet that one is a database
	default:
		runs, gap = h.session.options.parallelism(guess)
	}
	if runs < 2*waitingRuns {
		return 0, 0
	}
	h.session.runner.SetLimit(runs)
	return runs - waitingRuns, gap
}

// beginCells starts cells in the order of the scheduler, until that takes over.
func (h *headStart) beginCells(guess *baseline.Baseline) {
	room, gap := h.makeRoom(guess)
	if room == 0 || h.session.options.List {
		return
	}
	trials, _, err := h.session.options.planCells(guess, &result.Result{})
	if err != nil {
		return // the final plan has the error, too
	}
	// How long a cell with a shorter input waits depends on the results of other cells, see tryShorter.
	trials = lists.Filter(trials, func(t trial.Trial) bool { return t.InputEnd == 0 })
	h.cells = h.session.newScheduler(h.ctx, guess, room, gap)
	ctx, stop := context.WithCancel(h.ctx)
	var starting sync.WaitGroup
	h.endStarts = func() {
		stop()
		starting.Wait()
	}
	starting.Go(func() {
		for i := range h.cells.starts(ctx, trials) { // no cell is done before it is judged
			t := trials[i]
			h.begin(t)
			if h.cells.isFirstSuspect(t) { // see secondRun
				t.Purpose = trial.Confirm
				h.begin(t)
			}
		}
	})
}

func (h *headStart) begin(t trial.Trial) {
	run := runner.Go(func() (*recording.Recording, error) { return h.cells.record(h.ctx, h.cells.at.Baseline, t) })
	h.runs = append(h.runs, &earlyRun{run, t})
}

// takeOver gives the runs to a scheduler. It abandons them all, unless they fit the final baseline and its trials.
func (h *headStart) takeOver(cells *scheduler, trials []trial.Trial) {
	if h == nil || h.cells == nil {
		return
	}
	h.endStarts()
	isUnplanned := func(run *earlyRun) bool { return !run.isSecond() && !slices.ContainsFunc(trials, run.isOf) }
	if h.confirmed != cells.at.Baseline || slices.ContainsFunc(h.runs, isUnplanned) {
		h.close()
		return
	}
	cells.head, cells.controls = h, h.cells.controls
	cells.hasSuspect.Store(h.cells.hasSuspect.Load())
	context.AfterFunc(cells.ctx, h.stop)
}

func (r *earlyRun) isSecond() bool { return r.trial.Purpose == trial.Confirm }

func (r *earlyRun) isOf(t trial.Trial) bool { return reflect.DeepEqual(r.trial, t) }

// find returns the early run of a trial, or nil. If it takes the run, no later call finds it.
func (h *headStart) find(t trial.Trial, takes bool) *earlyRun {
	if h == nil {
		return nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	i := slices.IndexFunc(h.runs, func(run *earlyRun) bool { return run.isOf(t) })
	if i < 0 {
		return nil
	}
	run := h.runs[i]
	if takes {
		h.runs = slices.Delete(h.runs, i, i+1)
	}
	return run
}

// abandon ends all runs, and lets none begin.
func (h *headStart) abandon() {
	if h != nil {
		h.stop()
	}
}

func (h *headStart) isAbandoned() bool { return h == nil || h.ctx.Err() != nil }

func (h *headStart) abandonUnconfirmed() {
	if h != nil && h.confirmed == nil {
		h.stop()
	}
}

// close returns when no process of its runs is left. All other runs must have been stopped.
func (h *headStart) close() {
	h.abandon()
	if h != nil && h.cells != nil {
		h.endStarts()
		h.session.runner.AwaitIdle()
	}
}
