package judge

import (
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/access"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// This file has the problems that only the snapshots show.

// An Alias is a name that the same damage has without snapshots, or after a part of its fault. The report of --baseline may have that name.
// Its reader cannot migrate it, because only the evidence of a run shows that it is the same damage.
type Alias struct {
	Outcome   cell.Outcome
	Direction string
	Class     cell.FaultClass // "" for that of its cell
	Allows    bool            // an --allow with it covers the problem
}

// aliasesOfReference returns the names of a wrong reference in a report that has taken its id for an amount.
func aliasesOfReference(s compare.Subject) []Alias {
	if s.Role != compare.Pointer {
		return nil
	}
	return []Alias{{Outcome: cell.WrongValue, Direction: phrase.Direction(true)}, {Outcome: cell.WrongValue, Direction: phrase.Direction(false)}}
}

// aliasesOf returns the outcomes that a stale row would have if only the final rows were compared.
// For example, a lost update is then a wrong value, and a stored report may know it under that name.
func aliasesOf(e *cause.Evidence) []Alias {
	s := e.Stale()
	if s == nil && len(e.Finding.Subjects) > 0 {
		return aliasesOfReference(e.Finding.Subjects[0])
	} else if s == nil {
		return nil
	}
	if !e.IsRetriedLate {
		if s.Stale.IsLostDelete() { // it looks like an extra row
			return []Alias{{Outcome: cell.Duplicated}, {Outcome: cell.Unexpected}}
		}
		isRowMissing := s.Field == "" && !s.Stale.Keeps
		if isRowMissing {
			return nil // that is called lost either way
		}
	}
	tooHigh, tooLow := phrase.Direction(true), phrase.Direction(false)
	return []Alias{
		{Outcome: cell.WrongValue},
		{Outcome: cell.WrongValue, Direction: tooHigh},
		{Outcome: cell.WrongValue, Direction: tooLow},
		{Outcome: cell.Unexpected},
		{Outcome: cell.Outcome(e.Finding.Kind)},
		{Outcome: cell.Duplicated}, // an old last value that is greater
	}
}

// withRowsBack names the deleted rows that a paused instance has brought back. Words take such a row for a duplicate, or miss it.
func withRowsBack(findings []compare.Finding, r *recording.Recording, b *baseline.Baseline) []compare.Finding {
	if r.BeforeResume == nil || b.Stepwise == nil {
		return findings
	}
	var back []compare.Finding
	for _, d := range b.Stepwise.Back(r.BeforeResume, r.Outputs) {
		if onlyInsertsAndUpdates(r, d.Sink) {
			continue // the snapshots take an updated row for a deleted one if its table has no key
		}
		if len(back) == 0 || back[len(back)-1].Sink != d.Sink {
			back = append(back, compare.Finding{})
		}
		back[len(back)-1].Add(d)
	}
	others := slices.DeleteFunc(findings, func(f compare.Finding) bool {
		isSurplus := f.Kind == compare.Duplicated || f.Kind == compare.Unexpected
		return isSurplus && slices.ContainsFunc(back, func(rows compare.Finding) bool { return rows.Sink == f.Sink && rows.Records >= f.Records })
	})
	return append(others, back...)
}

// onlyInsertsAndUpdates reports whether a run writes to a sink with SQL, and has no statement that may delete a row.
// A DELETE in any table counts, because it may cascade.
func onlyInsertsAndUpdates(r *recording.Recording, sink string) bool {
	writes := lists.Filter(r.Acts, func(a trace.Act) bool { return a.SQL != nil && a.Writes })
	if !slices.ContainsFunc(writes, func(a trace.Act) bool { return a.SQL.WritesTo(phrase.UserName(sink)) }) {
		return false
	}
	mayDelete := func(s access.Statement) bool { return len(s.Deletes) > 0 || s.IsOpaque }
	return !slices.ContainsFunc(writes, func(a trace.Act) bool { return slices.ContainsFunc(a.SQL.Statements, mayDelete) })
}

// fieldsBesideStale returns the wrong fields that neither a stale row nor a shorter input explains.
func fieldsBesideStale(fields []compare.Difference, findings []compare.Finding, r *recording.Recording, b *baseline.Baseline) []compare.Difference {
	if !hasShorterInput(r) {
		return lists.Filter(fields, func(d compare.Difference) bool {
			hasStaleRows := slices.ContainsFunc(findings, func(f compare.Finding) bool { return f.IsStale() && f.Sink == d.Sink })
			return !hasStaleRows
		})
	}
	// A shorter input changes fields in a correct program, too. Keep only a status such as FAILED, which may excuse a finding.
	if len(findings) == 0 {
		return nil
	}
	return lists.Filter(fields, func(d compare.Difference) bool {
		if slices.Contains(b.Profile.Overwritten, d.Sink) {
			return false
		}
		mayBeOwnStatus := !d.Shared && mayReportFailure(d)
		return b.Spec.NamesStatus(d.Got) || mayBeOwnStatus
	})
}

// hasShorterInput reports whether the run got only its first r.InputEnd records or requests, so that no later one repairs a stale row.
func hasShorterInput(r *recording.Recording) bool { return r.InputEnd > 0 }

// shorterInput says where the input of a run has ended, or returns "" if it was whole.
func shorterInput(r *recording.Recording, b *baseline.Baseline) string {
	if !hasShorterInput(r) {
		return ""
	}
	last := r.InputEnd - 1
	if b.App != nil {
		return fmt.Sprintf("the requests ended with %s, because a later one hides the damage", b.App.Requests[last])
	}
	if r.InputEnd >= b.Spec.Input.Len() {
		return ""
	}
	in := b.Spec.Input.Index.Input(last)
	return fmt.Sprintf("the input ended with %s line %d, so that no later record hides the damage", in.Topic, in.Line)
}
