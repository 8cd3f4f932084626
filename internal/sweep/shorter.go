package sweep

import (
	"context"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// This file plays a cell again with a shorter input, if a later record or request may have overwritten its damage. In production, the
// lost one may be the last.

// try plays a trial. If that passes although its state was wrong on the way, a run that ends there decides.
func (s *scheduler) try(ctx context.Context, b *baseline.Baseline, t trial.Trial) (result.CellResult, *recording.Recording) {
	if t.InputEnd > 0 {
		return s.tryShorter(ctx, b, t)
	}
	r, rec := s.tryInput(ctx, b, t)
	if rec.ShorterEnd == 0 || r.ReportsDamage() { // allowed damage does not keep the cell from finding other damage
		return r, rec
	}
	if rec.Ending != recording.Completed { // it has not come to the later records
		return r, rec
	}
	t.InputEnd = rec.ShorterEnd
	shorter, shorterRec := s.tryShorter(ctx, b, t)
	r.Seconds += shorter.Seconds
	if !shorter.ReportsDamage() {
		r.AddDamageOf(shorter)
		return r, rec
	}
	shorter.Seconds = r.Seconds
	shorter.KeepNotesOf(r)
	shorter.KeepFollowUpsOf(r)
	return shorter, shorterRec
}

// tryShorter plays a trial whose input ends early. It is not reached if the runs without faults cannot judge it.
func (s *scheduler) tryShorter(ctx context.Context, b *baseline.Baseline, t trial.Trial) (result.CellResult, *recording.Recording) {
	t.AwaitsRetry = !s.hasAwaitedRetry.Load()
	r, rec := s.tryInput(ctx, b, t)
	if r.Outcome == cell.NotReached {
		return r, rec
	}
	if !s.isProof(b, &r, rec) {
		const why = "the rows after a part of the input prove nothing"
		return result.CellResult{Cell: r.Cell, Call: r.Call, Seconds: r.Seconds, Output: r.Output, Outcome: cell.NotReached, Note: why}, rec
	}
	if r.Breaks && r.HasDamage() { // the sweep fails anyway
		s.hasAwaitedRetry.Store(true)
	}
	return r, rec
}

func (s *scheduler) isProof(b *baseline.Baseline, r *result.CellResult, rec *recording.Recording) bool {
	shorter := trial.Trial{InputEnd: rec.InputEnd}
	if b.Program == spec.Application {
		return !r.HasDamage() || s.control(s.runOf(b, play.ControlOfRequests, shorter)) != nil
	}
	if rec.Error != "" || !shortfall.CanJudge(b, rec) {
		return false
	}
	if !r.HasDamage() {
		return true
	}
	outputs := s.control(s.runOf(b, play.Control, shorter))
	return outputs != nil && b.Stepwise.Confirms(rec.Outputs, outputs, rec.InputEnd)
}
