package judge

import (
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
)

// This file has the problems that only the snapshots show.

// An Alias is a name that the same damage has without snapshots. Users have such names in --allow and in earlier reports.
type Alias struct {
	Outcome   cell.Outcome
	Direction string
	Allows    bool // an --allow with it covers the problem
}

func aliasesOf(e *cause.Evidence) []Alias {
	s := e.Stale()
	switch {
	case s == nil:
		return nil
	case s.Stale.IsLostDelete() && !e.IsRetriedLate: // whoever allows duplicates does not mean this
		return []Alias{{Outcome: cell.Duplicated}, {Outcome: cell.Unexpected}}
	case s.Field == "" && !s.Stale.Keeps && !e.IsRetriedLate: // a row is missing
		return nil
	}
	return []Alias{
		{cell.WrongValue, "", true}, {cell.WrongValue, phrase.Direction(true), true}, {cell.WrongValue, phrase.Direction(false), true},
		{cell.Unexpected, "", true}, {cell.Outcome(e.Finding.Kind), "", true},
		{cell.Duplicated, "", e.IsAggregate || e.IsRetriedLate}, // an old last value that is greater
	}
}

// fieldsBesideStale leaves out the wrong fields that the snapshots explain. A shorter input changes other fields, too, so
// only a status is left there, which may excuse a loss.
func fieldsBesideStale(fields []compare.Difference, findings []compare.Finding, r *recording.Recording, b *baseline.Baseline) []compare.Difference {
	return slices.DeleteFunc(fields, func(d compare.Difference) bool {
		if r.InputEnd == 0 {
			return slices.ContainsFunc(findings, func(f compare.Finding) bool { return f.IsStale() && f.Sink == d.Sink })
		}
		if slices.Contains(b.Profile.Overwritten, d.Sink) || len(findings) == 0 {
			return true
		}
		return !b.Spec.NamesStatus(d.Got) && (d.Shared || !mayReportFailure(d))
	})
}

// shorterInput says where the input of a run has ended, or returns "" if it was whole.
func shorterInput(r *recording.Recording, b *baseline.Baseline) string {
	switch last := r.InputEnd - 1; {
	case r.InputEnd == 0:
		return ""
	case b.App != nil:
		return fmt.Sprintf("the requests ended with %s, because a later one hides the damage", b.App.Requests[last])
	case r.InputEnd < b.Spec.Input.Len():
		in := b.Spec.Input.Index.Input(last)
		return fmt.Sprintf("the input ended with %s line %d, so that no later record hides the damage", in.Topic, in.Line)
	}
	return ""
}
