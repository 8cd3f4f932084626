package cause

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file has the causes of a record that the relay of an outbox has lost, or has sent again.

// repeatOfRelay returns the cause if a process that reads no topic has sent a record again, or nil. No transaction covers both its send and
// the mark in its outbox. So an equal record is only a note, unless the user names the topic as exactly once.
func (e *Evidence) repeatOfRelay() *Cause {
	b, sink := e.Base, e.Finding.Sink
	if e.Finding.Kind != compare.Duplicated || !e.IsInTopic() || b.Program != spec.Service || !b.IsWrittenWithoutReading(sink) {
		return nil
	}
	mayDuplicate, isStrict := b.PromiseOf(sink)
	if mayDuplicate || e.surplusOfReader() > 0 { // the consumer has filled the outbox twice
		return nil
	}
	isByClient := e.Rec.Restarts == 0 && e.Rec.HasHiddenWrite(sink)
	hasOutbox := b.Spec.Input.Len() > 0 || b.HasPolledTables()
	isEqual := b.Reference.HasOnlyEqualRepeats(sink, e.Rec.Outputs)
	c := &Cause{Text: e.Again() + " by a process that reads no topic"}
	switch {
	case isEqual && !isStrict && (hasOutbox || !isByClient):
		c.Note = new(note.OfRepeat(sink, isByClient))
		return c
	case isByClient || !hasOutbox: // a setting of its producer, or a look at the topic, may avoid that
		return nil
	case isEqual:
		c.Advice = "a relay cannot send a row and mark it in one step, so let the readers drop repeats, and leave out --expect " +
			text.ShellWord(phrase.UserName(sink)+"=exactly-once")
	default:
		c.Advice = "let the relay send the same key and value in each attempt, so that readers can drop the repeat" + e.OrAllow()
	}
	c.Mistake, c.Reach = RepeatsWork, InTopics
	return c
}

// IsSentByTwoRelays reports whether two instances have each sent the record's row from an outbox that has it once, with no stop between.
func (e *Evidence) IsSentByTwoRelays() bool {
	usualSend := e.Usual.Find((*story.Step).ChangedSink)
	if !e.IsRepeat() || !e.IsInTopic() || usualSend == nil || e.Path == nil {
		return false
	}
	fillsOutbox := e.fillsOutboxOf(usualSend)
	rowsIn := func(p *story.Path) int {
		return lists.Count(p.Steps, func(s story.Step) bool { return fillsOutbox(&s) && s.Access().Inserts() })
	}
	if rowsIn(e.Usual) == 0 || rowsIn(e.Path) > rowsIn(e.Usual) {
		return false
	}
	first := e.Path.Find((*story.Step).ChangedSink)
	second := e.Path.Find(func(s *story.Step) bool { return s.ChangedSink() && s.Instance != first.Instance })
	if second == nil {
		return false
	}
	return !e.Path.Has(func(s *story.Step) bool {
		return s.Role == story.Process && first.Seconds < s.Seconds && s.Seconds < second.Seconds
	})
}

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
