package cause

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// This file has the causes that a further run shows.

// OnlyInMemory returns the cause of the damage in a sink if a restart of the idle program does such damage, too.
func OnlyInMemory(b *baseline.Baseline, sink string) *Cause {
	c := &Cause{
		Text: "committed while the work for " + phrase.SinkName(sink) + " was only in memory", Mistake: ForgetsState,
		Because: phrase.Say("a restart with SIGTERM damages that output even while the program is idle, so it keeps in memory what it has committed"),
		Advice:  "commit offsets only after the work of their records is stored, as when a window or a batch is written; or store that state, or build it again at each start",
	}
	if len(b.Spec.Input.Topics) > 1 {
		c.Advice += ". For a join, read the topic of its table from the start"
	}
	return c
}

// WritesAtStart reports whether a consumer has changed rows of a sink after a restart, before it has got any record.
// For example, it cancels all open orders at each start.
func WritesAtStart(r *recording.Recording, sink string) bool {
	readers, hasFetched := map[int]bool{}, map[int]bool{} // by instance, and by life
	isToSink := recording.WritesTo(sink, r.Name)
	for i := range r.Acts {
		act := &r.Acts[i]
		if act.Kind == trace.Fetched {
			readers[act.Instance], hasFetched[act.Life] = true, true
		}
		isRestarting := readers[act.Instance] && !hasFetched[act.Life]
		changesRows := act.Writes && act.Rows != nil && story.HasEffect(act) // CREATE TABLE IF NOT EXISTS has no rows
		if isRestarting && changesRows && isToSink(act) {
			return true
		}
	}
	return false
}

// MayBeMemory reports whether state in memory can look like a mistake. It cannot look like an error that the program is seen to ignore.
func (m Mistake) MayBeMemory() bool {
	switch m {
	case "", CommitsEarly, MarksBeforeWork, Overwrites, GoesOnWrongly, RepeatsWork, KeepsCache:
		return true
	}
	return false
}

// EvidenceOfAlone returns the evidence about a finding from a run in which one record came alone, and from a control with the same input.
// It returns nil if a run has too many acts, or cannot show which record is to blame for a wrong value.
func EvidenceOfAlone(r, control *recording.Recording, b *baseline.Baseline, f *compare.Finding, record int) *Evidence {
	e := newEvidence(r, b, f)
	e.record = record
	follow := func(r *recording.Recording) *story.Path {
		run, at := story.NewRun(r.Acts, &r.Trace), e.locate(record, r.Fed, r.Name)
		if run == nil {
			return nil
		}
		at.CameAlone = true
		return run.Follow(at, recording.WritesTo(f.Sink, r.Name))
	}
	if e.Path, e.Usual = follow(r), follow(control); e.Path == nil || e.Usual == nil {
		return nil
	}
	e.findDeliveriesAndCommit()
	if f.Kind != compare.WrongValue || e.isOwn() {
		return e
	}
	// A program that waits for a full batch also writes earlier records now, so the number of writes says nothing about this one.
	if e.Usual.Has(func(s *story.Step) bool { return s.ToSink && len(s.Inputs) > 0 && !slices.Contains(s.Inputs, record) }) {
		return nil
	}
	switch written, usually := e.Path.Written(), e.Usual.Written(); {
	case written < usually:
		e.Shown = compare.Lost
	case written > usually:
		e.Shown = compare.Duplicated
	case failsBeforeWrite(e.Path):
		e.Shown = compare.WrongValue
	}
	return e
}
