package judge

import (
	"maps"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file judges a loss after a bad record that is a copy of an input record. The copy keeps its numbers, so it may name a real account.

// doubtAfterCopy marks the losses as unproven if each missing record has an id of the copy. ids has the field of each.
// For example, a ledger puts an account on hold at a rejected row, and stores the offset from which to replay that account.
func doubtAfterCopy(problems []Problem, x *compare.Index, ids map[string]string) {
	missing := missingRecords(problems)
	if len(missing) == 0 {
		return
	}
	maps.DeleteFunc(ids, func(id, _ string) bool { return isUsualValue(x, id) })
	var fields []string
	for _, input := range missing {
		values := valuesOf(x, input)
		i := slices.IndexFunc(values, func(value string) bool { return ids[value] != "" })
		if i < 0 {
			return
		}
		fields = text.AppendNew(fields, text.Printable(ids[values[i]]))
	}
	for i := range problems {
		if problems[i].Outcome == cell.Lost {
			problems[i].Unproven = "each missing record shares an id with the bad record (" + strings.Join(fields, ", ") + "), which a correct program may put on hold"
		}
	}
}

// missingRecords returns the lost input records, or nil if some are unknown.
func missingRecords(problems []Problem) (all []int) {
	for _, p := range problems {
		if p.Outcome != cell.Lost {
			continue
		}
		if p.Finding == nil || len(p.Finding.Subjects) < p.Finding.Records {
			return nil
		}
		for _, s := range p.Finding.Subjects {
			if s.Input == compare.NoInput {
				return nil
			}
			all = append(all, s.Input)
		}
	}
	return all
}

// isUsualValue reports whether most records have a short number or a name, such as the quantity 1 or the currency EUR.
// The account 3 or "ada" is in fewer.
func isUsualValue(x *compare.Index, value string) bool {
	if len(value) >= compare.MinIDLength && strings.ContainsAny(value, "0123456789") {
		return false // one account such as 7001 may have most of the records
	}
	having := 0
	for input := range x.Len() {
		if slices.Contains(valuesOf(x, input), value) {
			having++
		}
	}
	return 2*having > x.Len()
}

func valuesOf(x *compare.Index, input int) []string {
	return slices.Sorted(maps.Values(compare.FieldsOf(compare.TopicSink, &x.Input(input).Record, compare.Clock{})))
}
