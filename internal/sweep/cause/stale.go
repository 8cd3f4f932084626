package cause

import (
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/story"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// This file has what the snapshots show about a finding.

// Stale returns the subject about which they show it, or nil.
func (e *Evidence) Stale() *compare.Subject {
	if !e.Finding.IsStale() {
		return nil
	}
	i := slices.IndexFunc(e.Finding.Subjects, func(s compare.Subject) bool { return s.Input == e.record })
	return &e.Finding.Subjects[max(0, i)]
}

// findLateRetry takes the record whose write has failed, if a row has its version in place of a newer one.
func (e *Evidence) findLateRetry() {
	if !e.Finding.IsStale() || e.Finding.Kind != compare.Lost {
		return
	}
	failed := slices.IndexFunc(e.Rec.Acts, func(a trace.Act) bool { return a.Fault != "" && hasFailed(a.Event) })
	if failed < 0 || e.Rec.Acts[failed].Kind != trace.Called && e.Rec.Acts[failed].Kind != trace.Written {
		return
	}
	for _, s := range e.Finding.Subjects {
		older := s.Stale.Older
		hasMetFault := older == e.Rec.Aimed-1 || slices.Contains(e.Rec.Acts[failed].Inputs, older)
		if older != compare.NoInput && hasMetFault && e.writesAfter(failed, s.Stale.From) {
			e.record, e.IsRetriedLate = older, true
			return
		}
	}
}

// writesAfter reports whether the process of a failed act has stored anything since the newer record came. Otherwise that record may just be lost, as with a connection that stays broken.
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
	case s.Stale.IsLostDelete():
		return row + " is still there, which is deleted without faults"
	case s.Stale.Keeps:
		return row + " has its old values"
	}
	return ""
}

// goesBySnapshots reports whether the run with the snapshots has the usual steps of a record, which the other runs may not tell from those of its neighbours.
func (e *Evidence) goesBySnapshots(input int) bool {
	s := e.Base.Stepwise
	if s == nil || s.Acts == nil || !slices.Contains(s.Singles(), input) {
		return false
	}
	return e.Finding.IsStale() || e.Base.Profile.Overwritten != nil || !e.Base.Spec.Input.Index.HasOwnWord(input)
}

// lacksAimedWrite reports whether the record that came alone was delivered once and was not written, which explains a count that is too low.
func (e *Evidence) lacksAimedWrite(run *story.Run) bool {
	aimed := e.Rec.Aimed - 1
	if !e.goesBySnapshots(aimed) || suggests(e.Finding, compare.Duplicated) {
		return false
	}
	at := e.Rec.Fed[aimed]
	if in := e.Rec.Trace.Inputs[at.Partition]; in.WasRepeated(at.Offset) {
		return false
	}
	path, usual := e.follow(run, aimed)
	return path.Written() < usual.Written() && (suggests(e.Finding, compare.Lost) || !path.MayHaveWritten())
}

// isReplaced reports whether records replace the wrong value, and do not add to it.
func (e *Evidence) isReplaced() bool {
	f := e.Finding
	return slices.Contains(e.Base.Profile.Overwritten, f.Sink) && !e.Base.Stepwise.IsSum(f.Sink, f.Subjects[0].Field)
}
