package schedule

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// inOrder finds out whether a record is missing only because it came before one that it needs from another topic.
// Its run gets each input file whole before the next.
var inOrder = &reason{
	name: "with the files in order", may: soften | acquit, isSecondRun: true,
	applies: func(s *Scheduler, a attempt) bool {
		return a.result.Breaks && a.needsSecondRun() && s.inOrder != nil && a.has(result.DependsOnOrder)
	},
	change: (*Scheduler).orderFiles,
	merge: func(_ *Scheduler, first, again attempt) attempt {
		first.result = result.JudgeInOrder(first.result, again.result, again.baseline.Spec.Input.Topics)
		return first
	},
}

// orderFiles returns false if the program fails with that order even without faults, or has no such cell then.
func (s *Scheduler) orderFiles(first attempt, next *setup) bool {
	b, err := s.inOrder().Wait()
	if err != nil {
		return false
	}
	t := first.trial
	if t.Kind == "" {
		trials, _ := faults.Plan(&b.Profile)
		i := slices.IndexFunc(trials, func(other trial.Trial) bool { return other.Name() == t.Name() })
		if i < 0 {
			return false
		}
		trials[i].MayKill = t.MayKill
		*next = setup{b, trials[i]}
		return true
	}
	if t.Record != trial.AnyRecord {
		record, _ := b.RecordNamed(first.baseline.NameOf(t.Record))
		t = t.For(record)
	}
	t.Purpose = trial.Confirm
	*next = setup{b, t}
	return true
}

// blameOrderOfBacklog is for the cell backlog, if only the order of the topics explains it. Another run would not tell more, because records
// that wait in several topics have no order.
func blameOrderOfBacklog(a *attempt) {
	in := a.baseline.Spec.Input
	if a.trial.Fault != faults.FaultBacklog || in == nil || len(in.Topics) < 2 || in.Order != nil {
		return
	}
	if a.has(func(p result.Problem) bool { return result.DependsOnOrder(p) && p.Mistake == "" }) {
		a.result = result.BlameOrder(a.result, in.Topics, "records of several topics were waiting, and the program may read them in any order")
	}
}
