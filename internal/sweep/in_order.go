package sweep

import (
	"context"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// This file finds out whether a record is missing only because it came before one that it needs from another topic.

// tryInOrder plays a trial again with each input file whole before the next. It returns the first result if the program fails with that order
// even without faults.
func (s *scheduler) tryInOrder(ctx context.Context, t trial.Trial, first result.CellResult, rec *recording.Recording) result.CellResult {
	b, err := s.inOrder().Wait()
	if err != nil {
		return first
	}
	record, isAimed := 0, false
	if rec.Aimed.IsSet() {
		record, isAimed = b.RecordNamed(s.at.Baseline.NameOf(rec.Aimed.Index()))
	}
	isInLead := isAimed && record < b.Spec.Input.Lead // no fault hits those records
	isOwn := func(p judge.Problem) bool { return result.DependsOnOrder(p) && p.Record == rec.Aimed }
	switch {
	case isInLead && slices.ContainsFunc(first.Problems, isOwn) && hasHadAllItNeeds(b, record, rec):
		return first
	case isInLead && t.Kind != "":
		return result.BlameOrder(first, b.Spec.Input.Topics, "the fault may only have delayed a record that another one needs")
	case isAimed && t.Kind != "":
		t = t.For(record)
	case t.Kind == "":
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
	hasNoOtherCause := func(p judge.Problem) bool { return result.DependsOnOrder(p) && p.Mistake == "" }
	return len(b.Spec.Input.Topics) > 1 && c.Fault == faults.FaultBacklog && slices.ContainsFunc(c.Problems, hasNoOtherCause)
}

// hasHadAllItNeeds reports whether the order of the input files cannot explain the loss of a record that a fault was aimed at. The record must
// have an output when the files are fed in order. It must also be in the first file, or the process must have lived on after the earlier records.
func hasHadAllItNeeds(inOrder *baseline.Baseline, record int, rec *recording.Recording) bool {
	kind, in := inOrder.KindOf(record), inOrder.Spec.Input
	return kind >= 0 && len(inOrder.Profile.Kinds[kind].Sinks) > 0 && (in.Index.Input(record).Topic == in.Topics[0] || rec.Restarts == 0 || rec.Killed && rec.Restarts == 1)
}
