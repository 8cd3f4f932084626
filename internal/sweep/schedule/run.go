package schedule

import (
	"context"
	"reflect"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/plan"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/runner"
	"github.com/fencepostmq/fencepost/internal/sweep/program/panics"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// This file plays one cell.

// runWithReasons plays a trial with the scheduler's own baseline, as often as its result needs.
func (s *Scheduler) runWithReasons(t trial.Trial) result.CellResult {
	ctx, stop := context.WithCancel(s.ctx)
	defer stop() // ends a second run that is not needed
	first := setup{s.At.Baseline, t}
	playOnce := s.withSecondRun(ctx, first)
	return s.playAgain(ctx, s.playOnce(ctx, first), reasons, playOnce).result
}

// withSecondRun returns playOnce. For the first suspect the second run begins at once, so that its bug is confirmed sooner.
func (s *Scheduler) withSecondRun(ctx context.Context, second setup) playFunc {
	if !s.isFirstSuspect(second.trial) {
		return s.playOnce
	}
	second.trial.Purpose = trial.Confirm
	begun := make(chan attempt, 1)
	s.running.Go(func() {
		defer close(begun)
		defer panics.Catch(ctx)
		begun <- s.playOnce(ctx, second)
	})
	return func(ctx context.Context, next setup) attempt {
		if next.baseline == second.baseline && reflect.DeepEqual(next.trial, second.trial) {
			if a, ok := <-begun; ok {
				return a
			}
		}
		return s.playOnce(ctx, next)
	}
}

// isFirstSuspect reports true at most once.
func (s *Scheduler) isFirstSuspect(t trial.Trial) bool {
	if s.Times > 0 {
		return false // --repeat says how often each cell runs
	}
	if s.Parallel == 1 {
		return false
	}
	if !plan.Suspects(s.At.Baseline, t) {
		return false
	}
	return !s.hasSuspect.Swap(true)
}

// playOnce plays and judges one run, with the controls that it needs.
func (s *Scheduler) playOnce(ctx context.Context, at setup) attempt {
	a, t := attempt{setup: at}, at.trial
	if t.InputEnd > 0 {
		t.AwaitsRetry = !s.hasAwaitedRetry.Load()
	}
	a.result, a.recording = s.judge(ctx, at.baseline, t)
	if t.InputEnd > 0 {
		s.proveShorter(&a)
	}
	blameOrderOfBacklog(&a)
	return a
}

// record plays a trial, unless the head start has.
func (s *Scheduler) record(ctx context.Context, b *baseline.Baseline, t trial.Trial) (*recording.Recording, error) {
	if b == s.At.Baseline {
		if early := s.early.find(t, true); early != nil {
			return early.Wait()
		}
	}
	run, playRun := s.runOf(b, faults.ScriptOf(b, t.Cell), t), s.Runner.Play
	run.At.Waiting = func(what string) { s.At.Waiting(t.Name() + ": " + what) }
	if b.Program == spec.Application && !t.Swap.IsSet() { // a swap is compared with no other run
		playRun = s.playRequests
	}
	return playRun(ctx, run)
}

// runOf returns a run that does not report what it waits for.
func (s *Scheduler) runOf(b *baseline.Baseline, script *play.Script, t trial.Trial) runner.Run {
	run := runner.Run{At: s.At, Script: script, Trial: t}
	run.At.Spec, run.At.Baseline, run.At.Waiting = b.Spec, b, nil
	return run
}

func (s *Scheduler) judge(ctx context.Context, b *baseline.Baseline, t trial.Trial) (result.CellResult, *recording.Recording) {
	rec, err := s.record(ctx, b, t)
	rec.Refused = b.Spec.Policy.Unusual(rec.Refused) // not sooner, because the cell may have ended before the runs without faults
	if err != nil {
		rec.Error, rec.IsMachineError = err.Error(), isMachineError(err, rec)
		return result.Judge(rec, b, s.Policy), rec
	}
	r := result.Judge(rec, b, s.Policy)
	if len(r.Problems) > 0 && hasMetFullDisk(rec, b) {
		rec.Error, rec.IsMachineError = "the program's log says that a disk is full, so this run proves nothing", true
		return result.Judge(rec, b, s.Policy), rec
	}
	if wait := judge.LateWait(r.Breaking(), rec, b); wait > 0 {
		rec.Late = s.lateOutputs(b, wait)
		r = result.Judge(rec, b, s.Policy)
	}
	if judge.NeedsPaceControl(r.Breaking(), rec, b) {
		rec.Paced = s.control(s.runOf(b, play.PaceControl, trial.Trial{}))
		r = result.Judge(rec, b, s.Policy)
	}
	if !r.Breaks && slices.ContainsFunc(r.Problems, func(p result.Problem) bool { return p.IsOpen && p.AwaitsInput() }) {
		rec.HeldBack = s.heldBack(b)
		r = result.Judge(rec, b, s.Policy)
	}
	if s.Recorded != nil {
		s.Recorded(rec)
	}
	return r, rec
}
