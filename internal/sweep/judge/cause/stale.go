package cause

import (
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// This file has what the snapshots show about a finding.

// Stale returns the subject of a finding about stale rows, which lack an update or a delete. For other findings it returns nil.
// It prefers the subject of the chosen record.
func (e *Evidence) Stale() *compare.Subject {
	if !e.Finding.IsStale() {
		return nil
	}
	for i, s := range e.Finding.Subjects {
		if s.Input == e.record {
			return &e.Finding.Subjects[i]
		}
	}
	return &e.Finding.Subjects[0]
}

// findLateRetry chooses the older record if its retry has overwritten a newer record, and sets e.IsRetriedLate.
// For example, the upsert of price 10 fails, the program stores the next price 12, and then retries 10. The record with 12 only looks lost.
func (e *Evidence) findLateRetry() {
	if !e.Finding.IsStale() || e.Finding.Kind != compare.Lost {
		return
	}
	failed := slices.IndexFunc(e.Rec.Acts, func(a trace.Act) bool { return a.Fault != "" && hasFailed(a.Event) })
	if failed < 0 {
		return
	}
	act := &e.Rec.Acts[failed]
	if act.Kind != trace.Called && act.Kind != trace.Written {
		return
	}
	for _, s := range e.Finding.Subjects {
		older, newer := s.Stale.Older, s.Stale.From // the row has the version of older
		if older == compare.NoInput {
			continue
		}
		hasMetFault := e.isAimedAt(older) || slices.Contains(act.Inputs, older)
		if hasMetFault && e.writesAfter(failed, newer) {
			e.record, e.IsRetriedLate = older, true
			return
		}
	}
}

// writesAfter reports whether the process of the act with the index failed has written to the same dependency since the input record newer was fed.
// If not, no retry has succeeded, and the newer record may just be lost, as with a connection that stays broken.
func (e *Evidence) writesAfter(failed, newer int) bool {
	if newer >= len(e.Rec.FedAt) {
		return false
	}
	return slices.ContainsFunc(e.Rec.Acts[failed+1:], func(a trace.Act) bool {
		isStored := a.Writes && a.Applied && a.Dependency == e.Rec.Acts[failed].Dependency
		return isStored && a.Life == e.Rec.Acts[failed].Life && a.Seconds >= e.Rec.FedAt[newer]
	})
}

func (e *Evidence) retriedLate() *Cause {
	return &Cause{
		Text: "an older record has overwritten a newer one in " + phrase.SinkName(e.Finding.Sink), Mistake: RetriesLate,
		Advice: "hold later records back until the retry has succeeded, or let the write check a version, so that the store rejects an older one",
	}
}

// staleRow says how the row differs, or returns "".
func (e *Evidence) staleRow() string {
	s := e.Stale()
	if s == nil {
		return ""
	}
	row := "a row"
	if s.Stale.Row != "" && !phrase.IsSecretValue(compare.Subject{Got: s.Stale.Row}) {
		row = "row " + phrase.Quote(s.Stale.Row)
	}
	switch {
	case s.Field != "" && phrase.IsSecretValue(*s):
		return fmt.Sprintf("%s of %s is not as without faults", compare.FieldName(e.Finding.Sink, s.Field), row)
	case s.Field != "":
		values := compare.WrongField(s.Field, compare.Counted, s.Got, s.Want)
		return fmt.Sprintf("%s of %s is %s, and %s without faults", compare.FieldName(e.Finding.Sink, s.Field), row, phrase.ShownValue(values, s.Got), phrase.ShownValue(values, s.Want))
	case s.Stale.IsBack:
		return row + " is back, which the second instance had deleted"
	case s.Stale.IsLostDelete():
		return row + " is still there, which is deleted without faults"
	case s.Stale.Keeps:
		return row + " has its old values"
	}
	return ""
}

// goesBySnapshots reports whether to take the usual steps of a record from the run that was fed its records one by one.
// If records overwrite each other or have no id of their own, the other runs may not show which write is for which record.
func (e *Evidence) goesBySnapshots(input int) bool {
	stepwise := e.Base.Stepwise
	if stepwise == nil || stepwise.Acts == nil {
		return false
	}
	if !slices.Contains(stepwise.Singles(), input) {
		return false // that run has not got this record alone
	}
	recordsOverwrite := e.Finding.IsStale() || e.Base.Profile.Overwritten != nil
	return recordsOverwrite || !e.Base.Spec.Input.Index.HasOwnWord(input)
}

// lacksAimedWrite reports whether the record that the fault was aimed at lacks a write. That explains a count that is too low.
func (e *Evidence) lacksAimedWrite(run *story.Run, aimed int) bool {
	if !e.goesBySnapshots(aimed) || suggests(e.Finding, compare.Duplicated) {
		return false
	}
	at := e.Rec.Fed[aimed]
	if in := e.Rec.Trace.Inputs[at.Partition]; in.WasRepeated(at.Offset) {
		return false // a second delivery may have made up for the write
	}
	path, usual := e.follow(run, aimed)
	if path.Written() >= usual.Written() {
		return false
	}
	if path.MayHaveWritten() { // a write without an id may be the record's, so the amount has to confirm the loss
		return suggests(e.Finding, compare.Lost)
	}
	return true
}

// isReplaced reports whether records replace the wrong value, and do not add to it.
func (e *Evidence) isReplaced() bool {
	sink, s := e.Finding.Sink, e.Finding.Subjects[0]
	if !slices.Contains(e.Base.Profile.Overwritten, sink) || e.Base.Stepwise.IsSum(sink, s.Field) {
		return false
	}
	return !e.Base.Stepwise.OnlyMoves(sink, s.Field, s.Excess) // an older record cannot make a counter too high
}
