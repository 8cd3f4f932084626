package sweep

import (
	"context"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// This file decides whether a program has stalled, or only needs longer. The first run of a cell restarts a silent program soon, so that
// only a cell that seems to stall pays for the long wait.

// mustAwaitStall reports whether a cell seems to stall, and a longer wait can change the result of the sweep.
func (s *scheduler) mustAwaitStall(r *result.CellResult) bool {
	if s.hasAwaitedStall.Load() {
		return false
	}
	hasOtherBug := slices.ContainsFunc(r.Problems, func(p result.Problem) bool { return p.Breaks && p.Outcome != cell.Stalled })
	return hasOpenStall(r) && !hasOtherBug
}

// hasOpenStall reports whether a cell has a stall that the user has not excused.
func hasOpenStall(r *result.CellResult) bool {
	return slices.ContainsFunc(r.Problems, func(p result.Problem) bool { return p.Outcome == cell.Stalled && (p.IsOpen || p.Breaks) })
}

// tryWithPatience plays a cell again that has seemed to stall. It keeps the first run if the second says nothing about that stall.
func (s *scheduler) tryWithPatience(ctx context.Context, t trial.Trial, r result.CellResult, rec *recording.Recording) (result.CellResult, *recording.Recording) {
	patient, patientRec := s.try(ctx, s.at.Baseline, t)
	seconds := r.Seconds + patient.Seconds
	switch {
	case patient.Outcome == cell.NotReached || patient.Outcome == cell.CouldNotRun:
	case patientRec.Ending == recording.TimedOut: // the wait has used up --timeout
		s.hasAwaitedStall.Store(true)
	default:
		r, rec = patient, patientRec
		if hasOpenStall(&r) {
			s.hasAwaitedStall.Store(true)
		}
	}
	r.Seconds = seconds
	return r, rec
}

// awaitStallInFile plays a cell again whose program has not finished an input file in time. The next file then waits as long as the restart.
// For example, an order is retried after a minute, and its payment must not come before that.
func (s *scheduler) awaitStallInFile(ctx context.Context, t trial.Trial, r result.CellResult, rec *recording.Recording) result.CellResult {
	wait := s.at.Spec.Timers.LongestStall()
	wasStuck := rec.StuckBefore > 0 && r.IsOpen && !s.hasAwaitedStall.Load()
	if t.FileDelay >= wait || !wasStuck && !s.mustAwaitStall(&r) {
		return r
	}
	t.AwaitsStall, t.FileDelay, t.ExtraTime = true, wait, t.ExtraTime+wait-t.FileDelay
	patient, _ := s.tryWithPatience(ctx, t, r, rec)
	if patient.Breaks { // the next file may have come too soon again
		r.Seconds = patient.Seconds
		return r
	}
	return patient
}
