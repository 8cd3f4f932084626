package judge

import (
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
)

// This file judges a loss after a bad record that is a copy of an input record. The copy keeps its numbers, so it may name a real account.

// doubtAfterCopy marks the losses as unproven if one id of the copy is in all missing records.
// For example, a ledger puts an account on hold at a rejected row, and stores the offset from which to replay that account.
func doubtAfterCopy(problems []Problem, b *baseline.Baseline, ids []string) {
	for _, p := range problems {
		if p.Outcome == cell.Lost {
			ids = idsInAll(p.Finding, b.Spec.Input.Index, ids)
		}
	}
	for i := range problems {
		if problems[i].Outcome == cell.Lost && len(ids) > 0 {
			problems[i].Unproven = "all missing records share an id with the bad record, and a correct program may put that id on hold"
		}
	}
}

// idsInAll returns the ids that each record of a finding has in a field. f may be nil.
func idsInAll(f *compare.Finding, x *compare.Index, ids []string) []string {
	if f == nil || len(f.Subjects) < f.Records {
		return nil // some missing records are unknown
	}
	for _, s := range f.Subjects {
		if s.Input == compare.NoInput {
			return nil
		}
		values := slices.Collect(maps.Values(compare.FieldsOf(compare.TopicSink, &x.Input(s.Input).Record, compare.Clock{})))
		ids = lists.Filter(ids, func(id string) bool { return slices.Contains(values, id) })
	}
	return ids
}
