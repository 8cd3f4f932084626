// Package cause finds in a recording why an output differs, and what to do about it. It has no clock and no I/O.
package cause

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/story"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// A Cause is why a finding has come about. Its text names no number of records, because findings are grouped by it.
type Cause struct {
	Text    string
	Because string  // what the program did at a dependency
	Advice  string  // "" if the cause is unknown
	Mistake Mistake // the same
	Process string  // that has to change
	Reach   Reach
	Mark    string         // of the commit in the timeline
	Note    *baseline.Note // that the finding becomes
}

// Find returns only what the recording shows. special finds the causes that the fault of the cell knows, and may be nil. moment is that of the cell.
func (e *Evidence) Find(special func(*Evidence) *Cause, moment string) *Cause {
	e.moment = moment
	if c := Seen(e.Rec, e.Finding.Sink, e.Path == nil || e.Path.Written() > 0); c != nil && (e.IsLoss() || c.Mistake == WipesTables && e.Finding.Kind == compare.WrongValue) {
		c.Text = e.Missing() + ", because " + c.Text
		return c
	}
	if e.IsRetriedLate {
		return e.withContext(e.retriedLate())
	}
	if e.isGuess() && !e.Reread && len(e.Rec.FailedCalls) == 0 && !e.IsLoss() { // nothing was done twice
		return e.withContext(e.CauseOfDifference())
	}
	if c := e.passedInRetryTopic(); c != nil {
		return e.withContext(c)
	}
	if e.IsLoss() && e.hasSeveralGroups() {
		return e.withContext(cmp.Or(e.partialTransaction(), e.afterFailure(), e.ofAllGroups(special), &Cause{Text: e.Missing()}))
	}
	c := cmp.Or(e.partialTransaction(), e.droppedAtFailure(), e.neverHandled())
	if c == nil && special != nil && e.Finding.Kind != compare.Moved {
		c = special(e)
	}
	switch {
	case c != nil:
	case e.Finding.Kind == compare.Moved:
		return &Cause{Text: fmt.Sprintf("in %s instead of %s", phrase.SinkName(e.Finding.Holder.Sink), phrase.SinkName(e.Finding.Sink))}
	case e.IsLoss():
		c = e.causeOfLoss()
	case e.IsRepeat():
		c = e.causeOfRepeat()
	default:
		c = e.CauseOfDifference()
	}
	return e.withContext(c)
}

func (e *Evidence) withContext(c *Cause) *Cause {
	c.Because = phrase.JoinClauses(e.atDependency(), e.staleRow())
	isExplained := e.Finding.Kind == compare.WrongValue && e.Finding.Subjects[0].Means != ""
	if !isExplained && (c.Advice != "" || !e.isDecidedByInput()) { // otherwise the flag would hide a bug
		c.Because = phrase.JoinClauses(c.Because, e.offerIgnore())
	}
	if fetch := e.Path.Find(func(s *story.Step) bool { return s.Role == story.Delivery }); fetch != nil && c.Mistake != "" {
		c.Process = cmp.Or(c.Process, fetch.Process)
	}
	return c
}

// isDecidedByInput reports whether the input has the right value, or the writes of a record explain the wrong one.
func (e *Evidence) isDecidedByInput() bool {
	if e.Finding.Kind != compare.WrongValue {
		return false
	}
	s := e.Finding.Subjects[0]
	return e.Shown != "" || e.record != compare.NoInput && s.Want != "" && e.Base.Spec.Input.Index.Mentions(e.record, s.Want)
}

// writer returns the process that writes to the sink without faults, or "".
func (e *Evidence) writer() string {
	if s := e.Usual.Find(func(s *story.Step) bool { return s.ToSink }); s != nil {
		return s.Process
	}
	return ""
}

func (e *Evidence) Missing() string {
	if s := e.Stale(); s != nil && s.Stale.Keeps {
		return "not applied to " + phrase.SinkName(e.Finding.Sink)
	}
	return phrase.MissingIn(e.Finding.Sink)
}

func (e *Evidence) Again() string {
	switch e.sink {
	case compare.EffectsSink:
		return "the effect happened again"
	case compare.CallsSink:
		return phrase.SinkName(e.Finding.Sink) + " was accepted again"
	}
	return "written to " + phrase.SinkName(e.Finding.Sink) + " again"
}

// OrAllow returns the end of the advice for a duplicate.
func (e *Evidence) OrAllow() string {
	if e.AllowsDuplicates {
		return ""
	}
	if len(e.Base.Reference.Sinks()) > 1 && e.sink != compare.CallsSink {
		return "; if duplicates are allowed, use --expect at-least-once, or --expect " + text.ShellWord(phrase.UserName(e.Finding.Sink)+"=at-least-once")
	}
	return "; if duplicates are allowed, use --expect at-least-once"
}

// unlessAllowed returns advice about duplicates, or "" if the user allows them.
func (e *Evidence) unlessAllowed(advice string) string {
	if e.AllowsDuplicates {
		return ""
	}
	return advice
}

func (e *Evidence) causeOfRepeat() *Cause {
	r, reread := e.Rec, e.Again()+", because the input was read again"
	idempotent := "make the effect idempotent, for example with a unique key, or store the offset in the same database transaction"
	if e.sink == compare.CallsSink {
		idempotent = "send an Idempotency-Key that is the same in each attempt, such as the id of the record"
	}
	c := &Cause{Text: reread, Mistake: RepeatsWork}
	if e.sink == compare.TopicSink {
		c.Reach = InTopics
	}
	if !e.Reread {
		c.Process = e.writer()
	}
	switch {
	case e.Reread && r.Trace.IsShareConsumer():
		c.Advice = "a share group cannot acknowledge in a transaction, so make the output idempotent"
	case e.Reread && e.sink != compare.TopicSink:
		c.Advice = idempotent
	case e.Reread && slices.ContainsFunc(e.Base.Survey.Skipped, naming.IsStreamsChangelog):
		c.Advice = "commit the offsets in the transaction that writes the output: in Kafka Streams, processing.guarantee=exactly_once_v2"
	case e.Reread:
		c.Advice = "commit the offsets in the transaction that writes the output"
	case r.Restarts > 0 && e.Path.Find(func(s *story.Step) bool {
		return s.Role == story.Request && s.Fault == string(dependency.Cut)
	}) == nil:
		c.Text, c.Advice = e.Again()+" after a restart", "after a start, look at what is already written, or let readers drop repeated ids"
	case len(r.FailedCalls) > 0:
		c.Text, c.Advice, c.Reach = e.Again()+" after a call had failed", "a call that fails may have had its effect: "+idempotent, AtThisFault
	case len(r.Trace.Failures) > 0 && e.sink == compare.TopicSink:
		writer := r.Trace.Topics[stage.InRun(e.Finding.Sink, r.Name)]
		c.Text, c.Advice = e.Again()+" after an error or a lost response", verdict.IdempotenceAdvice(writer.Software, writer.Client)+", and leave retries to the producer"
		c.Mistake = Resends
	case slices.ContainsFunc(r.Events, hasFailed):
		c.Text, c.Advice = e.Again()+" after an error", "make the effect idempotent, and do not repeat the work because a later step failed"
		c.Reach = AtThisFault
	default:
		return &Cause{Text: e.Again()}
	}
	c.Advice += e.OrAllow()
	return c
}

// OneShort returns the cause of a repeat after an orderly stop, if the program commits the offset of a record instead of the next one.
func (e *Evidence) OneShort() *Cause {
	if !e.Base.CommitsOneShort {
		return nil
	}
	return &Cause{
		Text: e.Again() + ", because the last record of each commit is read again", Mistake: CommitsOneShort,
		Advice: "commit the offset after the last record that is done, not the offset of that record" + e.OrAllow(),
	}
}

func hasFailed(e trace.Event) bool { return e.Error != "" || e.Response == trace.NotDelivered }

func (e *Evidence) CauseOfDifference() *Cause {
	r, sink := e.Rec, phrase.SinkName(e.Finding.Sink)
	hasFailed := e.Path.Find(func(s *story.Step) bool { return s.Role == story.Request && s.Failed() }) != nil
	switch {
	case e.Finding.Kind == compare.Reordered && len(r.Trace.Failures) > 0:
		return &Cause{
			Text: "out of order in " + sink + ", after a write had failed", Mistake: Reorders, Process: e.writer(),
			Advice: "after a failed send, hold the later records of its key back until it has succeeded; with retries in the producer, turn on its idempotence",
		}
	case e.Finding.Kind == compare.Reordered:
		return &Cause{Text: "out of order in " + sink}
	case e.Finding.Kind == compare.WrongValue && (isWrittenAfterFailure(e.Path, e.Usual) || hasFailed && !e.Reread):
		return &Cause{
			Text: "another value in " + sink + ", after a call or a write had failed", Mistake: GoesOnWrongly,
			Advice: "after a failure, work the record out again from its input, or exit: do not go on with a default, or with what the failed attempt has left",
		}
	case e.Finding.Kind == compare.WrongValue && e.Reread:
		return &Cause{Text: "another value in " + sink + ", after input was read again"}
	case e.Finding.Kind == compare.WrongValue:
		return &Cause{Text: "another value in " + sink}
	case e.IsAggregate:
		return &Cause{Text: "another last value in " + sink + ", which does not show whether input was lost or repeated; input with which the values only grow does"}
	}
	return &Cause{Text: "in " + sink + " only with the fault"}
}

// atDependency says what has happened at a dependency, or returns "".
func (e *Evidence) atDependency() string {
	points, n := e.Base.Profile.PointsOf(e.Rec.Cell)
	if n == 0 {
		return ""
	}
	_, name := compare.SplitSink(e.Finding.Sink)
	isSink := func(p dependency.Point) bool {
		if p.SQL != nil {
			return p.SQL.WritesTo(name)
		}
		return strings.Contains(cmp.Or(p.Uncut, p.Text), name) // such as POST /charges
	}
	i := slices.IndexFunc(points, func(p dependency.Point) bool { return p.Writes && isSink(p) })
	if i >= 0 && e.IsRepeat() && e.Path != nil && e.Path.Written() > e.Usual.Written() {
		return e.moment + ", and the program ran " + phrase.Quote(points[i].Text) + " again"
	}
	return e.moment
}

// offerIgnore names the flag for a table that may differ on purpose. Only the user knows that.
func (e *Evidence) offerIgnore() string {
	switch _, name := compare.SplitSink(e.Finding.Sink); {
	case e.IsOverwritten(), e.IsRetriedLate:
	case e.isOwn():
		return "if that field may differ, use " + phrase.IgnoreFlag(compare.FieldName(e.Finding.Sink, e.Finding.Subjects[0].Field))
	case e.Finding.Kind == compare.WrongValue && e.IsLoss():
	case e.Finding.Kind == compare.WrongValue && (e.Reread || e.Shown != "") && e.Finding.Subjects[0].Excess != 0:
		return "if that column only counts writes, use " + phrase.IgnoreFlag(name+"."+e.Finding.Subjects[0].Field)
	case e.Finding.Kind == compare.WrongValue:
		return "if that column may differ, use " + phrase.IgnoreFlag(name+"."+e.Finding.Subjects[0].Field)
	case e.sink == compare.TableSink && !e.IsLoss() && len(e.Base.Reference.Sinks()) > 1:
		return "if that table may differ, use " + phrase.IgnoreFlag(name)
	}
	return ""
}

// MarkCommit marks the event of a commit, which may be nil.
func MarkCommit(events []trace.Event, c *trace.Commit, mark string) {
	for i := range events {
		if c != nil && events[i].Kind == trace.Committed && events[i].Seconds == c.Seconds {
			events[i].Mark = mark
		}
	}
}
