package cause

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// This file has the causes of a record that the relay of an outbox has lost.

// ofRelay returns the cause if the lost record has reached an outbox table, and the relay has not sent it from there, or nil.
func (e *Evidence) ofRelay() *Cause {
	usualSend := e.Usual.Find(func(s *story.Step) bool { return s.ToSink })
	if !e.IsInTopic() || usualSend == nil {
		return nil
	}
	fillsOutbox := e.fillsOutboxOf(usualSend)
	usualInsert := e.Usual.Find(fillsOutbox)
	if usualInsert == nil || usualSend.Ended < usualInsert.Settled {
		return nil // without faults, no outbox has the record before it is sent
	}
	if !e.Path.Has(func(s *story.Step) bool { return fillsOutbox(s) && s.Text == usualInsert.Text }) {
		return nil // the record was lost before the outbox
	}
	c := &Cause{
		Text: e.Missing() + ", although it was in the relay's table", Mistake: RelayDrops, Process: usualSend.Process,
		Advice: RelayAdvice(e.Rec, usualSend.Instance),
	}
	if e.Path.Has((*story.Step).FailedAtSink) {
		c.Text = e.Missing() + ", and not written again after its write had failed"
	}
	return c
}

// fillsOutboxOf returns a function that reports whether a step stores a row that a relay may pick up for send.
func (e *Evidence) fillsOutboxOf(send *story.Step) func(*story.Step) bool {
	polled := baseline.PolledTables(&e.Base.Survey)
	senderConsumes := slices.ContainsFunc(e.Base.Profile.Processes, func(p trial.ProcessProfile) bool { return p.Instance == send.Instance && len(p.Inputs) > 0 })
	return func(s *story.Step) bool {
		if !s.Took {
			return false
		}
		if s.Kind == trace.Called && s.Process != send.Process && !senderConsumes {
			return true // the sender reads no topic, so it sends what another process stores, as Debezium does
		}
		return slices.ContainsFunc(polled, func(table string) bool { return recording.WritesTo(table, "")(s.Act) })
	}
}

// RelayAdvice returns the advice for a relay that has not sent a row. It depends on whether the relay streams the database's log or polls a table.
func RelayAdvice(r *recording.Recording, instance int) string {
	if slices.ContainsFunc(r.Acts, func(a trace.Act) bool { return a.Instance == instance && a.Shape == dependency.StreamShape }) {
		return "let the relay confirm a position in the log only after the broker has acknowledged all records before it, and go on from there with the same slot; " +
			"it must not skip a record that fails, as Kafka Connect does with errors.tolerance=all"
	}
	return "let the relay mark or delete a row only after the broker has acknowledged its record, and send the others again, also those that it has claimed or passed, and also after a restart"
}

// relayWentOn reports whether the program has stored something for the record after the write of its output had failed.
// For example, a relay ignores the error of a send, and marks the row as sent.
func (e *Evidence) relayWentOn() bool {
	failed := e.Path.Find((*story.Step).FailedAtSink)
	if failed == nil {
		return false
	}
	return e.Path.Has(func(s *story.Step) bool { return s.Took && !s.ToSink && s.Seconds >= failed.Ended })
}
