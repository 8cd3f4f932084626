package judge

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file doubts a program whose good records still end among the dead letters when the fault is over.
// That proves no bug, because a circuit breaker may do so for some time, and nothing is lost.

// doubtsAboutLateMoves returns a problem for each sink with dead letters of records that have arrived after the fault.
func doubtsAboutLateMoves(r *recording.Recording, b *baseline.Baseline, findings []compare.Finding) (all []Problem) {
	for _, sink := range deadLetterSinks(findings) {
		late := lateMoves(r, b, findings, sink)
		if late.Records == 0 {
			continue
		}
		cause := "still moved to " + phrase.SinkName(sink) + " after the fault was over"
		all = append(all, Problem{
			Outcome: cell.Undecided, Sink: phrase.UserName(sink), Records: late.Records, Names: NamesOf(&late),
			Cause: cause, Text: phrase.RecordsText(b.Spec.Input.Index, &late) + ": " + cause,
			Advice: "after a failure, connect again or exit, so that the next record succeeds; while a circuit breaker is open, pause the consumer",
		})
	}
	return all
}

// deadLetterSinks returns the sinks that have the records whose work is missing.
func deadLetterSinks(findings []compare.Finding) (sinks []string) {
	for _, f := range findings {
		for _, d := range f.Differences() {
			if d.Kind != compare.Waiting && d.Holder.Has >= compare.HasMark {
				sinks = text.AppendNew(sinks, d.Holder.Sink)
			}
		}
	}
	return sinks
}

// lateMoves returns the records that have arrived after the fault, and have gone to a sink of dead letters.
func lateMoves(r *recording.Recording, b *baseline.Baseline, findings []compare.Finding, sink string) (late compare.Finding) {
	var moved []int
	for _, f := range findings {
		for _, s := range f.Subjects {
			if s.Holder.Sink == sink && compare.IsOfOneRecord(s) && f.Kind != compare.WrongValue {
				moved = append(moved, s.Input)
			}
		}
	}
	isToSink := recording.WritesTo(sink, r.Name)
	if b.Reference.Usual(sink) == 0 { // a wrong sum names no records, but their dead letters do
		for _, a := range r.Acts {
			if a.Writes && isToSink(&a) {
				moved = append(moved, a.Inputs...)
			}
		}
	}
	over := r.EndOfFault()
	if _, hasBadRecord := cell.BadRecords[r.Cell.Fault]; hasBadRecord { // it hits all records of its batch, until it is set aside
		if i := slices.IndexFunc(r.Acts, func(a trace.Act) bool { return a.Writes && isToSink(&a) }); i >= 0 {
			over = max(over, r.Acts[i].Ended)
		}
	}
	slices.Sort(moved)
	for _, input := range slices.Compact(moved) {
		if input < len(r.FedAt) && r.FedAt[input] > over {
			late.Add(compare.Difference{Kind: compare.Moved, Sink: sink, Subject: compare.Subject{Name: b.Spec.Input.Index.Name(input), Input: input}})
		}
	}
	return late
}
