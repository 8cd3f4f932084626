package sweep

import (
	"context"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/sweep/schedule"
)

// A headStart plays the first cells while the runs without faults still wait for late work. It goes by a guess of the baseline, and judges
// nothing: the scheduler takes its recordings only if those runs confirm the guess. A nil one has no runs.
type headStart struct {
	session   *session
	ctx       context.Context
	stop      context.CancelFunc
	confirmed *baseline.Baseline // the final one, if the guess was right

	cells *schedule.Scheduler // nil unless cells have begun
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
	h.cells = schedule.New(h.ctx, h.session.scheduling(guess, room, gap))
	h.cells.BeginEarly(trials)
}

// takeOver gives the runs to a scheduler. It abandons them all, unless they fit the final baseline and its trials.
func (h *headStart) takeOver(cells *schedule.Scheduler, trials []trial.Trial) {
	if h == nil || h.cells == nil {
		return
	}
	h.cells.EndStarts()
	if h.confirmed != cells.At.Baseline || !cells.TakeOver(h.cells, trials) {
		h.close()
	}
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
		h.cells.EndStarts()
		h.session.runner.AwaitIdle()
	}
}
