package sweep

import (
	"context"
	"errors"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/plan"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/runner"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// This file decides how often one cell is played.

// secondRun returns a function that plays a trial once more. For the first suspect that run begins at once, so that its bug is confirmed sooner.
func (s *scheduler) secondRun(ctx context.Context, t trial.Trial) func() result.CellResult {
	t.Purpose = trial.Confirm
	playAgain := func() result.CellResult {
		r, _ := s.try(ctx, s.at.Baseline, t)
		return r
	}
	if !s.isFirstSuspect(t) {
		return playAgain
	}
	again := make(chan result.CellResult, 1)
	s.running.Go(func() { again <- playAgain() })
	return func() result.CellResult { return <-again }
}

// isFirstSuspect reports true at most once.
func (s *scheduler) isFirstSuspect(t trial.Trial) bool {
	if s.times > 0 {
		return false // --repeat says how often each cell runs
	}
	if s.parallel == 1 {
		return false
	}
	if !plan.Suspects(s.at.Baseline, t) {
		return false
	}
	return !s.hasSuspect.Swap(true)
}

// maxTries is how often a cell of a program that ends is run if its fault does not fire, because a program may group its
// records into different batches in each run. The same holds for a fault that has missed the input.
const maxTries = 3

// runCell plays a trial as often as its result needs.
func (s *scheduler) runCell(ctx context.Context, t trial.Trial) result.CellResult {
	ctx, stop := context.WithCancel(ctx)
	defer stop() // ends a second run that is not needed
	playAgain := s.secondRun(ctx, t)
	r, rec := s.try(ctx, s.at.Baseline, t)
	for try := 1; try < maxTries && r.Outcome == cell.NotReached && ctx.Err() == nil; try++ {
		mayBeChance := s.at.Baseline.Program == spec.Ends || rec.MissedInput
		if !mayBeChance {
			break
		}
		r, rec = s.try(ctx, s.at.Baseline, t)
	}
	t.Purpose = trial.Confirm
	if s.mustAwaitStall(&r) {
		t.AwaitsStall = true
		r, rec = s.tryWithPatience(ctx, t, r, rec)
		playAgain = s.secondRun(ctx, t)
	}
	isWrong := slices.ContainsFunc(r.Problems, func(p result.Problem) bool {
		return p.IsBug() || p.Outcome == cell.Stalled || p.Outcome == cell.Hung || p.Outcome == cell.ProgramFailed
	})
	switch {
	case ctx.Err() != nil:
	case rec.Aborted && isWrong: // the abort may have done that, see AbortsOrphans
		first := r
		r, _ = s.try(ctx, s.at.Baseline, t)
		r.Seconds += first.Seconds
		if r.Breaks {
			r.BrokeAgain = new(first.Breaks)
		}
	case t.Fault == cell.Lag: // it breaks the order on purpose
	case isBacklogOutOfOrder(s.at.Baseline, &r):
		return result.BlameOrder(r, s.at.Baseline.Spec.Input.Topics, "records of several topics were waiting, and the program may read them in any order")
	case s.inOrder != nil && slices.ContainsFunc(r.Problems, result.DependsOnOrder):
		return s.tryInOrder(ctx, t, r)
	case rec.NextFileAt > 0 && slices.ContainsFunc(r.Problems, result.DependsOnOrder):
		return s.tryWithLaterFile(ctx, t, r, rec)
	case s.times == 0 && r.NeedsRepeat() && s.claim(&r):
		again := playAgain()
		r.AddSecondRun(again)
		if !again.Breaks {
			s.unclaim(&r)
		}
	}
	return r
}

// claim reports whether a cell is the first with one of its causes.
func (s *scheduler) claim(c *result.CellResult) (isFirst bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range c.Problems {
		if p.Breaks && !s.repeated[p.CauseKey()] {
			s.repeated[p.CauseKey()], isFirst = true, true
		}
	}
	return isFirst
}

// unclaim lets another cell with the same cause run a second time.
func (s *scheduler) unclaim(c *result.CellResult) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range c.Problems {
		delete(s.repeated, p.CauseKey())
	}
}

// tryInput plays a trial with the input that it names.
func (s *scheduler) tryInput(ctx context.Context, b *baseline.Baseline, t trial.Trial) (result.CellResult, *recording.Recording) {
	r, rec := s.playOnce(ctx, b, t)
	if b.Program == spec.Application && rec.Killed && len(r.Problems) == 0 { // only a run without the kill shows whether the work needs a restart
		t.MayKill = false
		seconds := r.Seconds
		r, rec = s.playOnce(ctx, b, t)
		r.Seconds += seconds
	}
	if len(rec.Expiries) > 0 && r.Breaks {
		r, rec = s.tryWithLeases(ctx, b, t, r, rec)
	}
	return s.failFailureRecords(ctx, b, t, r, rec), rec
}

// tryWithLeases plays a broken cell once more without moving any time, and takes that run if it does not break. The time may have been
// that of an order which a job then cancels as too old.
func (s *scheduler) tryWithLeases(ctx context.Context, b *baseline.Baseline, t trial.Trial, r result.CellResult, rec *recording.Recording) (result.CellResult, *recording.Recording) {
	t.KeepLeases = true
	other, otherRec := s.playOnce(ctx, b, t)
	seconds := r.Seconds + other.Seconds
	if !other.Breaks && other.Outcome != cell.NotReached {
		r, rec = other, otherRec
	}
	r.Seconds = seconds
	return r, rec
}

// record plays a trial, unless the head start has.
func (s *scheduler) record(ctx context.Context, b *baseline.Baseline, t trial.Trial) (*recording.Recording, error) {
	if b == s.at.Baseline {
		if early := s.head.find(t, true); early != nil {
			return early.Wait()
		}
	}
	run, play := s.runOf(b, faults.ScriptOf(b, t.Cell), t), s.runner.Play
	run.At.Waiting = func(what string) { s.at.Waiting(t.Name() + ": " + what) }
	if b.Program == spec.Application {
		play = s.playRequests
	}
	rec, err := play(ctx, run)
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil { // on a busy machine, the sweep's own requests may take seconds
		return play(ctx, run)
	}
	return rec, err
}

// runOf returns a run that does not report what it waits for.
func (s *scheduler) runOf(b *baseline.Baseline, script *play.Script, t trial.Trial) runner.Run {
	run := runner.Run{At: s.at, Script: script, Trial: t}
	run.At.Spec, run.At.Baseline, run.At.Waiting = b.Spec, b, nil
	return run
}

func (s *scheduler) playOnce(ctx context.Context, b *baseline.Baseline, t trial.Trial) (result.CellResult, *recording.Recording) {
	rec, err := s.record(ctx, b, t)
	rec.Refused = b.Spec.Policy.Unusual(rec.Refused) // not sooner, because the cell may have ended before the runs without faults
	if err != nil {
		rec.Error = err.Error()
		return result.Judge(rec, b, s.policy), rec
	}
	r := result.Judge(rec, b, s.policy)
	if wait := judge.LateWait(r.Breaking(), rec, b); wait > 0 {
		rec.Late = s.lateOutputs(b, wait)
		r = result.Judge(rec, b, s.policy)
	}
	if !r.Breaks && slices.ContainsFunc(r.Problems, func(p result.Problem) bool { return p.IsOpen && p.AwaitsInput() }) {
		rec.HeldBack = s.heldBack(b)
		r = result.Judge(rec, b, s.policy)
	}
	if s.recorded != nil {
		s.recorded(rec)
	}
	return r, rec
}
