package schedule

import (
	"context"
	"fmt"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/runner"
)

// playRequests plays a cell, and the runs without faults that it has to be compared with.
func (s *Scheduler) playRequests(ctx context.Context, run runner.Run) (*recording.Recording, error) {
	b, a := run.At.Baseline, run.At.Baseline.App
	// This run comes first, because the cell can end as soon as it has a state that is known to be right.
	without := s.beginPlan(b, trial.Trial{LeftOut: []int{run.Trial.RequestIndex}})
	r, err := s.Runner.Play(ctx, run)
	if err != nil || r.Ending != recording.Completed {
		return r, err
	}
	if shortfall.IsUsual(a, r) {
		return r, nil
	}
	without.Wait() // a cell that depends on it gets the error below
	exchanges, got := r.Requests.Exchanges, a.Comparer.View(r.Outputs)
	sets, _ := a.Combinations(exchanges)
	for _, plan := range baseline.Plans(sets, run.Trial.Pair) {
		if shortfall.Closest(a, a.Known(exchanges), len(exchanges)-1, got).IsRight() {
			break
		}
		deviation := a.Deviation(plan)
		if deviation == "" {
			continue // the baseline has that run
		}
		if _, err := s.beginPlan(b, plan).Wait(); err != nil {
			return r, fmt.Errorf("a run without faults that %s has failed: %w", deviation, err)
		}
	}
	return r, nil
}

// beginPlan queues a run of baseline.Plans, which adds its states to the baseline.
func (s *Scheduler) beginPlan(b *baseline.Baseline, plan trial.Trial) *runner.Pending {
	run := s.runOf(b, play.PlainRequests, plan)
	run.Check = func(r *recording.Recording) error {
		if err := play.FailureOf(b.Spec, r); err != nil {
			return err
		}
		if s.Recorded != nil {
			s.Recorded(r)
		}
		b.App.Add(r)
		return nil
	}
	return s.beginControl(run)
}
