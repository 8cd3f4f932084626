package sweep

import (
	"context"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/result"
	"github.com/fencepostmq/fencepost/internal/sweep/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/spec"
)

// This file plays a cell again with a shorter input, if a later record or request may have overwritten its damage. In production, the
// lost one may be the last.

// try plays a trial. If that passes although its state was wrong on the way, a run that ends there decides.
func (s *scheduler) try(ctx context.Context, b *baseline.Baseline, t cell.Trial) (result.CellResult, *recording.Recording, error) {
	if t.InputEnd > 0 {
		return s.tryShorter(ctx, b, t)
	}
	r, rec, err := s.tryInput(ctx, b, t)
	if err != nil || rec.ShorterEnd == 0 || r.HasDamage() {
		return r, rec, err
	}
	if rec.Ending != recording.Completed { // it has not come to the later records
		return r, rec, nil
	}
	t.InputEnd = rec.ShorterEnd
	shorter, shorterRec, err := s.tryShorter(ctx, b, t)
	r.Seconds += shorter.Seconds
	if err != nil || !shorter.HasDamage() {
		return r, rec, err
	}
	shorter.Seconds = r.Seconds
	shorter.KeepNotesOf(r)
	shorter.KeepFollowUpsOf(r)
	return shorter, shorterRec, nil
}

// tryShorter plays a trial whose input ends early. It is not reached if the runs without faults cannot judge it.
func (s *scheduler) tryShorter(ctx context.Context, b *baseline.Baseline, t cell.Trial) (result.CellResult, *recording.Recording, error) {
	t.AwaitsRetry = !s.hasAwaitedRetry.Load()
	r, rec, err := s.tryInput(ctx, b, t)
	if err != nil || r.Outcome == cell.NotReached {
		return r, rec, err
	}
	if !s.isProof(ctx, b, &r, rec) {
		const why = "the rows after a part of the input prove nothing"
		return result.CellResult{Cell: r.Cell, Call: r.Call, Seconds: r.Seconds, Output: r.Output, Outcome: cell.NotReached, Note: why}, rec, nil
	}
	if r.Breaks && r.HasDamage() { // the sweep fails anyway
		s.hasAwaitedRetry.Store(true)
	}
	return r, rec, nil
}

func (s *scheduler) isProof(ctx context.Context, b *baseline.Baseline, r *result.CellResult, rec *recording.Recording) bool {
	if b.Program == spec.Application {
		return !r.HasDamage() || s.control(ctx, b, play.ControlOfRequests, rec.InputEnd) != nil
	}
	if rec.Error != "" || !shortfall.CanJudge(b, rec) {
		return false
	}
	if !r.HasDamage() {
		return true
	}
	outputs := s.control(ctx, b, play.Control, rec.InputEnd)
	return outputs != nil && b.Stepwise.Confirms(rec.Outputs, outputs, rec.InputEnd)
}

type controlKey struct {
	base *baseline.Baseline
	end  int
}

// A control is a run without faults with a shorter input. Cells take turns at a channel, because virtual time stops at a lock.
type control struct {
	turn    chan struct{}
	outputs compare.Run
}

// control returns the outputs of that run, or nil if it fails. It plays the run unless another cell has.
func (s *scheduler) control(ctx context.Context, b *baseline.Baseline, script *play.Script, end int) compare.Run {
	stored, _ := s.controls.LoadOrStore(controlKey{b, end}, &control{turn: make(chan struct{}, 1)})
	c := stored.(*control)
	c.turn <- struct{}{}
	defer func() { <-c.turn }()
	if c.outputs != nil {
		return c.outputs
	}
	at := s.at
	at.Spec, at.Baseline, at.Waiting = b.Spec, b, nil
	if r, err := s.play(ctx, at, script, cell.Trial{InputEnd: end}); err == nil && r.Ending == recording.Completed {
		c.outputs = r.Outputs
	}
	return c.outputs
}
