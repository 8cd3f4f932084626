package sweep

import (
	"context"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/shortfall"
)

// playRequests plays a cell, and the runs without faults that it has to be compared with.
func (s *scheduler) playRequests(ctx context.Context, at play.Setting, script *play.Script, t cell.Trial) (*recording.Recording, error) {
	a := at.Baseline.App
	without := make(chan struct{})
	s.needs.Go(func() {
		defer close(without)
		s.need(at, cell.Trial{LeftOut: []int{t.RequestIndex}}) //nolint:errcheck // a cell that depends on it gets the error below
	})
	if s.serially {
		<-without
	}
	r, err := s.play(ctx, at, script, t)
	if err != nil || r.Ending != recording.Completed {
		return r, err
	}
	if shortfall.IsUsual(a, r) {
		return r, nil
	}
	<-without
	run, got := r.Requests, a.Comparer.View(r.Outputs)
	sets, _ := a.Combinations(run.Exchanges)
	for _, plan := range baseline.Plans(sets, t.Pair) {
		if shortfall.Closest(a, a.Known(run.Exchanges), len(run.Exchanges)-1, got).IsRight() {
			break
		}
		if err := s.need(at, plan); err != nil {
			return r, err
		}
	}
	return r, nil
}

// need plays a run without faults that a cell is compared with, unless another cell has.
func (s *scheduler) need(at play.Setting, plan cell.Trial) error {
	at.Waiting = nil
	return at.Baseline.App.Need(plan, func() (*recording.Recording, error) {
		r, err := s.play(s.shared, at, play.PlainRequests, plan)
		if err != nil && s.shared.Err() != nil {
			return r, baseline.ErrStopped
		}
		if err == nil {
			err = play.FailureOf(at.Spec, r)
		}
		if err == nil && s.recorded != nil {
			s.recorded(r)
		}
		return r, err
	})
}
