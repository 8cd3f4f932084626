package sweep

import (
	"context"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/result"
)

// A headStart plays the first cells while the runs without faults still wait for late work. It goes by a guess of the baseline, and judges
// nothing: the scheduler takes its recordings only if those runs confirm the guess. A nil one has no runs.
type headStart struct {
	session   *session
	ctx       context.Context
	stop      context.CancelFunc
	running   sync.WaitGroup
	cells     *scheduler         // that plays them, or nil
	confirmed *baseline.Baseline // the final one, if the guess was right

	mu          sync.Mutex
	isTakenOver bool
	runs        []*earlyRun // that no cell has taken yet
}

// An earlyRun is the first run of a cell, or the second one of the first suspect.
type earlyRun struct {
	trial cell.Trial
	ended chan struct{}
	rec   *recording.Recording
	err   error
}

// newHeadStart ends the last one. The new one outlives ctx, which is that of the runs without faults.
func (s *session) newHeadStart(ctx context.Context) *headStart {
	s.head.close()
	s.head = &headStart{session: s}
	s.head.ctx, s.head.stop = context.WithCancel(context.WithoutCancel(ctx))
	return s.head
}

// waitingRuns is how many runs without faults go on beside a head start. It needs room for as many, the probe and the snapshots.
const waitingRuns = 2

// room returns how many runs may begin early, and the time between two starts. It is 0 unless they can be abandoned without a trace.
func (h *headStart) room(guess *baseline.Baseline) (runs int, gap time.Duration) {
	switch {
	case h.isAbandoned():
	case !guess.Spec.HasOnlyCopies():
	case guess.Profile.Upstream:
	case len(guess.Survey.OtherServers) > 0: // the sweep may not know yet that one is a database
	default:
		runs, gap = h.session.options.parallelism(guess)
	}
	if runs < 2*waitingRuns {
		return 0, 0
	}
	return runs - waitingRuns, gap
}

// beginCells starts cells in the order of the scheduler, until that takes over.
func (h *headStart) beginCells(guess *baseline.Baseline) {
	room, gap := h.room(guess)
	if room == 0 || h.session.options.List {
		return
	}
	trials, _, err := h.session.options.planCells(guess, &result.Result{})
	if err != nil {
		return // the final plan has the error, too
	}
	h.cells = h.session.newScheduler(guess)
	h.cells.shared = h.ctx
	h.running.Go(func() {
		for _, i := range h.cells.startOrder(trials)[:min(room, len(trials))] {
			if trials[i].InputEnd > 0 {
				continue // how long it waits depends on the results of other cells, see tryShorter
			}
			h.cells.admission.await(h.ctx)
			if !h.begin(guess, trials[i]) {
				return
			}
			if second := trials[i]; h.cells.isFirstSuspect(second) { // see secondRun
				second.KeepOrphans = true
				h.begin(guess, second)
			}
			sleep(h.ctx, gap)
		}
	})
}

// begin reports whether it is still the turn of the head start.
func (h *headStart) begin(guess *baseline.Baseline, t cell.Trial) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.isTakenOver || h.isAbandoned() {
		return false
	}
	run := &earlyRun{trial: t, ended: make(chan struct{})}
	h.runs = append(h.runs, run)
	h.running.Go(func() {
		defer close(run.ended)
		run.rec, run.err = h.cells.record(h.ctx, guess, t)
	})
	return true
}

// takeOver gives the runs to a scheduler. It abandons them all, unless they fit the final baseline and its trials.
func (h *headStart) takeOver(cells *scheduler, trials []cell.Trial) {
	if h == nil {
		return
	}
	h.mu.Lock()
	h.isTakenOver = true
	isUnplanned := func(run *earlyRun) bool { return !run.isSecond() && !slices.ContainsFunc(trials, run.isOf) }
	fits := h.confirmed == cells.at.Baseline && !slices.ContainsFunc(h.runs, isUnplanned)
	h.mu.Unlock()
	if !fits {
		h.close()
	}
	cells.head = h
	cells.hasSuspect.Store(slices.ContainsFunc(h.runs, (*earlyRun).isSecond))
}

func (r *earlyRun) isSecond() bool { return r.trial.KeepOrphans }

func (r *earlyRun) isOf(t cell.Trial) bool { return reflect.DeepEqual(r.trial, t) }

// find returns the early run of a trial, or nil. If it takes the run, no later call finds it.
func (h *headStart) find(t cell.Trial, takes bool) *earlyRun {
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

// close returns when no process of its runs is left.
func (h *headStart) close() {
	if h == nil {
		return
	}
	h.stop()
	h.running.Wait()
	if h.cells != nil {
		h.cells.needs.Wait()
	}
	h.runs = nil
}
