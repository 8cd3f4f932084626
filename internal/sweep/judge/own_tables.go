package judge

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/state"
	"github.com/fencepostmq/fencepost/internal/sweep/story"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// This file finds the tables that a program may keep for itself, such as a list of its loads, or an inbox whose old marks it deletes.

func asOwnTable(sink, why string) *excuse {
	return &excuse{
		outcome: cell.Undecided, sink: sink, why: why + ", and all other outputs are whole",
		advice: "if the program keeps that table for itself, use " + phrase.IgnoreFlag(phrase.UserName(sink)),
	}
}

const (
	namesNoRecord = "its rows name no input record"
	deletesRows   = "the program has stored the rows, and deletes from that table"
)

// ownTables returns the excuse for each table that a service may keep for itself. It returns none unless these are all the findings.
func ownTables(r *recording.Recording, run *story.Run, b *baseline.Baseline, findings []compare.Finding) map[string]*excuse {
	all, others := map[string]*excuse{}, compare.Run{}
	for _, f := range findings {
		switch {
		case f.Kind == compare.Duplicated && b.AllowsDuplicates(f.Sink):
		case !phrase.IsTable(f.Sink) || f.Kind != compare.Lost && f.Kind != compare.Duplicated:
			return nil
		case isOnlyCounted(b, f.Sink):
			all[f.Sink] = asOwnTable(f.Sink, namesNoRecord)
		case f.Kind == compare.Lost && deletesFrom(r, b, f.Sink) && hasOnlyMarks(b.Reference.Sinks(), f.Sink) && wasStored(r, run, b, f):
			all[f.Sink] = asOwnTable(f.Sink, deletesRows)
		default:
			return nil
		}
	}
	if len(all) == 0 {
		return nil
	}
	for sink, records := range r.Outputs {
		if all[sink] == nil {
			others[sink] = records
		}
	}
	if len(b.Spec.Input.Index.Trace(others).None) > 0 || b.Spec.Input.Len() == 0 { // that table may be the only output of a record
		return nil
	}
	return all
}

func isOnlyCounted(b *baseline.Baseline, sink string) bool {
	return slices.ContainsFunc(b.Reference.Sinks(), func(s compare.Sink) bool { return s.Name == sink && s.Method == compare.ByCount })
}

// hasOnlyMarks reports whether another output has more compared values than a table. Otherwise the table may be the result, and the other the marks.
func hasOnlyMarks(all []compare.Sink, table string) bool {
	values := func(s compare.Sink) int { return len(s.Values) + len(s.Fields) }
	own := slices.IndexFunc(all, func(s compare.Sink) bool { return s.Name == table })
	return own >= 0 && slices.ContainsFunc(all, func(s compare.Sink) bool { return values(s) > values(all[own]) })
}

// wasStored reports whether each missing row of a finding was committed.
func wasStored(r *recording.Recording, run *story.Run, b *baseline.Baseline, f compare.Finding) bool {
	all := f.Differences()
	return !slices.ContainsFunc(all[:min(len(all), cause.MaxSuspects)], func(d compare.Difference) bool {
		var one compare.Finding
		one.Add(d)
		e := cause.NewEvidence(r, run, b, &one)
		return e.Path == nil || e.Path.Written() < max(1, e.Usual.Written())
	})
}

// deletesFrom reports whether a run has deleted rows of a table without naming a record, or a poll may have.
func deletesFrom(r *recording.Recording, b *baseline.Baseline, sink string) bool {
	table := phrase.UserName(sink)
	hasDeleted := func(a trace.Act) bool {
		return a.Applied && (a.Rows == nil || *a.Rows > 0) && len(a.Inputs) == 0 && a.Access().DeletesFrom(table)
	}
	for _, c := range b.Profile.Calls {
		for _, poll := range c.Idle {
			if poll.Access().DeletesFrom(table) {
				return true
			}
		}
	}
	return slices.ContainsFunc(r.Acts, hasDeleted)
}

// asDeleted explains a missing row of an application that was stored, if its request is whole in all other outputs.
func (diff *stateDiff) asDeleted(d state.Difference) *excuse {
	isOther := func(other state.Difference) bool {
		return (other.Sink != d.Sink || other.Kind != compare.Lost) && !diff.Tolerates(other)
	}
	owners := diff.ownersOf(d)
	hasOtherOutput := !slices.ContainsFunc(owners, func(request int) bool { return len(diff.Effects[request]) < 2 })
	if d.Kind != compare.Lost || !phrase.IsTable(d.Sink) || !hasOtherOutput || slices.ContainsFunc(diff.Differences, isOther) {
		return nil
	}
	if !deletesFrom(diff.rec, diff.base, d.Sink) || !hasOnlyMarks(diff.Lens.Sinks(), d.Sink) {
		return nil
	}
	if w := diff.compareWrites(owners, d.Sink); !w.areKnown || w.fewer {
		return nil
	}
	return asOwnTable(d.Sink, deletesRows)
}
