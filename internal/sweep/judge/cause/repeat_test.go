package cause

import (
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// fetchedBy lets each of some lives fetch both orders, which so many groups read.
func fetchedBy(groups int, lives ...int) edit {
	return func(e *Evidence) {
		in := trace.Input{Groups: map[string]int64{}, Repeated: []trace.Range{{End: 2}}}
		for _, group := range []string{"billing", "audit"}[:groups] {
			in.Groups[group] = 2
		}
		e.Reread, e.Rec.Trace.Inputs[orders] = true, in
		for _, life := range lives {
			e.Rec.Acts = append(e.Rec.Acts, trace.Act{Life: life, Ranges: map[trace.Partition]trace.Range{orders: {End: 2}}})
		}
	}
}

func TestIsReadAgain(t *testing.T) {
	withoutRecord := func(e *Evidence) { e.Input = nil }
	check(t, (*Evidence).isReadAgain, cases[bool]{
		"one group fetches twice":     {[]edit{fetchedBy(1, 0, 0)}, true},
		"two groups fetch once":       {[]edit{fetchedBy(2, 0, 0)}, false},
		"the same, without a record":  {[]edit{fetchedBy(2, 0, 0), withoutRecord}, false},
		"one of two fetches again":    {[]edit{fetchedBy(2, 0, 0, 0)}, true},
		"the next process fetches it": {[]edit{fetchedBy(2, 0, 1)}, true},
	})
}

func TestOneShort(t *testing.T) {
	commits := func(offset int64) []edit {
		return []edit{isA(compare.Duplicated), fetchedBy(1, 0, 1), func(e *Evidence) {
			e.Base.CommitsOneShort, e.AllowsDuplicates, e.Rec.Trace.Commits[0].Offset = true, true, offset
		}}
	}
	checkMistakes(t, (*Evidence).OneShort, cases[Mistake]{
		"the offset of the repeated record": {commits(1), CommitsOneShort},
		"that of another record":            {commits(0), ""},
		"that of no record":                 {commits(2), ""},
	})
}

func TestAdviceForReordering(t *testing.T) {
	producer := func(isIdempotent bool) []edit {
		return []edit{isA(compare.Reordered), func(e *Evidence) {
			e.Rec.Trace.Failures, e.Rec.Trace.Topics = []trace.Failure{{}}, map[string]trace.Topic{"invoices": {HasIDs: isIdempotent}}
		}}
	}
	check(t, func(e *Evidence) bool { return strings.Contains(e.CauseOfDifference().Advice, "idempotence") }, cases[bool]{
		"a plain producer":       {producer(false), true},
		"an idempotent producer": {producer(true), false},
	})
}
