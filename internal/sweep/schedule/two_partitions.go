package schedule

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// This file plays the cells that need two partitions, if the others have one. They have a scheduler of their own, with the baseline for two.
// That compares only the outputs on which its runs without faults have agreed.

// newInTwo returns that scheduler, or nil.
func (s *Scheduler) newInTwo() *Scheduler {
	c := s.Config
	if c.At.Baseline == nil || c.At.Baseline.Partitions.Two == nil {
		return nil
	}
	c.At.Baseline = c.At.Baseline.Partitions.Two
	c.At.Spec = c.At.Baseline.Spec
	c.Parallel = 1 // no second run begins early
	return New(s.ctx, c)
}

// RunCell plays a trial as often as its result needs.
func (s *Scheduler) RunCell(t trial.Trial) result.CellResult {
	if t.NeedsTwo {
		return s.inTwo.runUnlessSplit(t)
	}
	r := s.runWithReasons(t)
	if s.inTwo == nil || !faults.Of(t.Cell).NeedsPartitions || r.Breaks {
		return r
	}
	trials, _ := faults.InTwoPartitions(&s.inTwo.At.Baseline.Profile)
	i := slices.IndexFunc(trials, func(other trial.Trial) bool { return other.Name() == t.Name() })
	if i < 0 {
		return r
	}
	trials[i].MayKill = t.MayKill
	return r.Join(s.inTwo.runUnlessSplit(trials[i]))
}

// runUnlessSplit leaves a cell not reached if the two partitions can explain why it breaks.
func (s *Scheduler) runUnlessSplit(t trial.Trial) result.CellResult {
	r := s.runWithReasons(t)
	if !isDueToSplit(&r, s.splitHarm) {
		return r
	}
	const why = "even without faults, the outputs differ if one of two partitions comes late"
	return result.CellResult{Cell: r.Cell, Call: r.Call, Seconds: r.Seconds, Output: r.Output, Outcome: cell.NotReached, Note: why}
}
