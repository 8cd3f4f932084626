package schedule

import (
	"maps"
	"slices"
	"sync"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/play/runner"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// This file finds out whether a cell breaks only because the sweep has put related records into different partitions.
//
// The runs without faults usually disagree then, but they may agree by chance. So the first broken cell waits for runs in which one partition
// comes last. If that alone does harm, the sweep begins again as after a disagreement.
//
// To replay the cell with one partition would hide real bugs, such as a seek back in only one of the partitions of a poll.

// isDueToSplit reports whether the harm that a late partition does without faults can explain why a cell breaks. It calls harm only if it must.
func isDueToSplit(c *result.CellResult, harm func() []compare.Finding) bool {
	if c.Fault == cell.Lag {
		return false // it breaks the order on purpose
	}
	for _, p := range c.Problems {
		if !p.Breaks || p.Outcome == cell.Duplicated {
			continue
		}
		if slices.ContainsFunc(harm(), func(f compare.Finding) bool { return mayCause(f, p.Outcome) }) {
			return true
		}
	}
	return false
}

// mayCause reports whether some harm can show as an outcome. A row with an old status may count as a lost update, but a record in a topic
// is not lost because the order has changed one of its fields.
func mayCause(harm compare.Finding, outcome cell.Outcome) bool {
	isOnlyField := harm.Kind == compare.WrongValue && !phrase.IsTable(harm.Sink)
	return !isOnlyField || outcome != cell.Lost
}

// holdingBackOnce returns a function that waits for holdBackPartitions, which its first call begins.
func (s *Scheduler) holdingBackOnce() func() []compare.Finding {
	// The callers wait for a task, because virtual time stands still while one waits for the lock of OnceValue.
	task := sync.OnceValue(func() *runner.Task[[]compare.Finding] {
		return runner.Go(s.ctx, func() ([]compare.Finding, error) { return s.holdBackPartitions(), nil })
	})
	return func() []compare.Finding {
		harm, _ := task().Wait()
		return harm
	}
}

// holdBackPartitions plays a run for each partition whose records can be overtaken, and returns the harm in their outputs.
// A run that fails shows none.
func (s *Scheduler) holdBackPartitions() (harm []compare.Finding) {
	b := s.At.Baseline
	if b.Program != spec.Service || len(b.SplitLags()) == 0 {
		return nil
	}
	if s.inOrder != nil { // side by side, the other topics would overtake the partition, too
		var err error
		b, err = s.inOrder().Wait()
		if err != nil {
			return nil
		}
	}
	var runs []*runner.Pending
	for _, lag := range b.SplitLags() {
		script, t := faults.HoldingBack(&lag)
		runs = append(runs, s.Runner.Begin(s.ctx, s.runOf(b, script, t)))
	}
	for _, run := range runs {
		r, err := run.Wait()
		if err != nil || r.Outputs == nil {
			continue
		}
		if len(b.Tail) > 0 && !maps.Equal(b.Tail, b.TailOf(recording.ProgressOf(r))) {
			continue // the program writes only full batches, and other records wait in its last one
		}
		harm = append(harm, judge.HarmOfLag(b, r.Outputs)...)
	}
	return harm
}
