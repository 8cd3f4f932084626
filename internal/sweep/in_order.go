package sweep

import (
	"context"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// This file finds out whether a record is missing only because it came before one that it needs from another topic.

// tryInOrder plays a trial again with each input file whole before the next. It returns the first result if the program fails with that order
// even without faults.
func (s *scheduler) tryInOrder(ctx context.Context, t trial.Trial, first result.CellResult) result.CellResult {
	b, err := s.inOrder().Wait()
	if err != nil {
		return first
	}
	if t.Kind != "" {
		if t.Record != trial.AnyRecord {
			record, _ := b.RecordNamed(s.at.Baseline.NameOf(t.Record))
			t = t.For(record)
		}
	} else {
		trials, _ := faults.Plan(&b.Profile)
		i := slices.IndexFunc(trials, func(other trial.Trial) bool { return other.Name() == t.Name() })
		if i < 0 {
			return first
		}
		trials[i].MayKill = t.MayKill
		t = trials[i]
	}
	again, _ := s.try(ctx, b, t)
	return result.JudgeInOrder(first, again, b.Spec.Input.Topics)
}

// isBacklogOutOfOrder reports whether only the order of the topics explains the cell backlog. Another run would not tell more, because records
// that wait in several topics have no order.
func isBacklogOutOfOrder(b *baseline.Baseline, c *result.CellResult) bool {
	hasNoOtherCause := func(p result.Problem) bool { return result.DependsOnOrder(p) && p.Mistake == "" }
	isSideBySide := len(b.Spec.Input.Topics) > 1 && b.Spec.Input.Order == nil
	return isSideBySide && c.Fault == faults.FaultBacklog && slices.ContainsFunc(c.Problems, hasNoOtherCause)
}

// tryWithLaterFile plays a trial again whose next input file may have come too soon. For example, a program commits an order that it has
// moved to a retry topic, and then gets its payment. So that file now waits for as long as the first run has gone on writing.
func (s *scheduler) tryWithLaterFile(ctx context.Context, t trial.Trial, first result.CellResult, rec *recording.Recording) result.CellResult {
	lastWrite := rec.NextFileAt
	for _, a := range rec.Acts {
		if a.Writes {
			lastWrite = max(lastWrite, a.Ended)
		}
	}
	t.FileDelay = time.Duration((lastWrite-rec.StartOfFault())*float64(time.Second)) + s.at.Spec.Timers.Quiet
	t.ExtraTime += t.FileDelay
	again, againRec := s.try(ctx, s.at.Baseline, t)
	if again.Outcome == cell.NotReached || slices.ContainsFunc(again.Problems, result.DependsOnOrder) {
		first.AddSecondRun(again)
		return first
	}
	again = s.awaitStallInFile(ctx, t, again, againRec)
	again.Seconds += first.Seconds
	return again
}
