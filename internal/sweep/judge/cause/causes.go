// Package cause finds in a recording why an output differs, and what to do about it. It has no clock and no I/O.
package cause

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Cause is why a finding has come about. Its text names no number of records, because findings are grouped by it.
type Cause struct {
	Text    string
	Because phrase.Clauses // what the program did at a dependency
	Advice  string         // "" if the cause is unknown
	Mistake Mistake        // "" if the cause is unknown
	Process string         // that has to change
	Reach   Reach
	Retries bool       // the advice leads to a retry, although not every cure of the Mistake does
	Mark    string     // of the commit in the timeline
	Note    *note.Note // that the finding becomes
	Remark  *note.Note // that is shown beside the finding, which may be that of another fault
}

// Find returns the cause of the finding. If the recording shows no mistake, the cause only describes the difference.
// special finds the causes that are special to the cell's fault, and may be nil. moment describes that fault in words.
func (e *Evidence) Find(special func(*Evidence) *Cause, moment string) *Cause {
	e.moment = moment
	if c := cmp.Or(e.cached, e.seenDirectly()); c != nil {
		return c
	}
	if c := e.repeatOfRelay(); c != nil {
		return e.withContext(c)
	}
	if c := e.specificCause(special); c != nil {
		return e.withContext(e.byRetry(c))
	}
	switch {
	case e.Finding.Kind == compare.Moved:
		return &Cause{Text: fmt.Sprintf("in %s instead of %s", phrase.SinkName(e.Finding.Holder.Sink), phrase.SinkName(e.Finding.Sink))}
	case e.IsLoss():
		return e.withContext(e.causeOfLoss())
	case e.IsRepeat():
		return e.withContext(cmp.Or(e.repeatOfFinishedWork(), e.byRetry(e.causeOfRepeat())))
	}
	return e.withContext(e.CauseOfDifference())
}

// seenDirectly returns the cause if one request or statement explains the finding, such as a Produce with acks=0, or nil.
func (e *Evidence) seenDirectly() *Cause {
	mayBeStored := e.Path == nil || e.Path.Written() > 0
	c := Seen(e.Rec, e.Finding.Sink, mayBeStored)
	if c == nil {
		return nil
	}
	isWipedValue := c.Mistake == WipesTables && e.Finding.Kind == compare.WrongValue // such as a balance after DROP TABLE
	if !e.IsLoss() && !isWipedValue {
		return nil
	}
	c.Text = e.Missing() + ", because " + c.Text
	return c
}

// specificCause returns a cause that takes precedence over the general causes of a loss or a duplicate, or nil.
func (e *Evidence) specificCause(special func(*Evidence) *Cause) *Cause {
	if e.IsRetriedLate {
		return e.retriedLate()
	}
	mayHaveRepeated := e.Reread || len(e.Rec.FailedCalls) > 0
	if e.isGuess() && !e.IsLoss() && !mayHaveRepeated {
		return e.CauseOfDifference() // a wrong amount may look like a duplicate, but nothing was done twice
	}
	if c := cmp.Or(e.passedInRetryTopic(), e.beganAtEnd(), e.droppedWithPoll()); c != nil {
		return c
	}
	if e.IsLoss() && e.hasSeveralGroups() {
		// A commit before the write proves nothing here, because it may be the other group's.
		return cmp.Or(e.partialTransaction(), e.afterFailure(), e.ofAllGroups(special), &Cause{Text: e.Missing()})
	}
	var c *Cause
	if special != nil && e.Finding.Kind != compare.Moved {
		c = special(e)
	}
	if c != nil && c.Mistake.NeedsItsFault() {
		return c // the causes below would blame auto.offset.reset, or a position that the program has kept
	}
	if first := cmp.Or(e.partialTransaction(), e.droppedAtFailure(), e.neverHandled()); first != nil {
		return first
	}
	if lost := e.afterLostCommit(); lost != nil {
		return lost.withNoteOf(c, lost.Text+"; to do: "+lost.Advice)
	}
	if unstable := e.afterUnstableFetch(); unstable != nil {
		return unstable.withNoteOf(c, "the program repeats the work of a pending transaction: it does not ask for stable offsets")
	}
	if kept := e.keptPosition(); kept != nil {
		return kept.withNoteOf(c, "the program repeats work when it gets a partition back: it reads records again that are committed")
	}
	return c
}

// withNoteOf gives c the note of the cause that it replaces, with another text. The fault still decides whether a repeat is a note,
// and which. replaced may be nil.
func (c *Cause) withNoteOf(replaced *Cause, text string) *Cause {
	if replaced != nil && replaced.Note != nil {
		c.Note = &note.Note{Name: replaced.Note.Name, Text: text}
	}
	return c
}

// withContext completes a cause with the details for its report, and with the process that has to change.
func (e *Evidence) withContext(c *Cause) *Cause {
	if advice := e.adviceForFailedRemedy(); advice != "" && c.Mistake == CommitsPastFailure {
		c.Advice, c.Reach = advice, WithFact
	}
	c.Because = slices.Concat(e.atDependency(), phrase.Say(e.staleRow()), c.Because)
	if e.Shown == compare.Lost && c.Mistake != "" { // the text of a wrong value has only its values and its record
		c.Because = c.Because.With(phrase.Clause{Text: "that record: " + c.Text})
	}
	if !e.wouldIgnoreHideBug(c) {
		c.Because = c.Because.With(e.offerIgnore())
	}
	if c.Mistake != "" && c.Process == "" {
		c.Process = e.processToChange()
	}
	return c
}

// wouldIgnoreHideBug reports whether the report must not suggest --ignore for the finding.
func (e *Evidence) wouldIgnoreHideBug(c *Cause) bool {
	if e.Finding.Kind == compare.WrongValue && e.Finding.Subjects[0].Means != "" {
		return true // the input explains the difference, as when a balance is off by exactly one payment
	}
	if e.writes.OnlyLacks() {
		return true // the flag would hide the missing writes
	}
	return c.Advice == "" && e.isDecidedByInput() // the flag would be the only advice for a value that must not differ
}

// isDecidedByInput reports whether the finding is a wrong value in a field that follows from the input.
func (e *Evidence) isDecidedByInput() bool {
	if e.Finding.Kind != compare.WrongValue {
		return false
	}
	if e.isShownByWrites() {
		return true
	}
	want := e.Finding.Subjects[0].Want
	if e.record == compare.NoInput || want == "" {
		return false
	}
	return e.Base.Spec.Input.Index.Mentions(e.record, want) // the right value is copied from the record
}

// writer returns the process that writes to the sink without faults, or "".
func (e *Evidence) writer() string {
	if s := e.Usual.Find(func(s *story.Step) bool { return s.ToSink }); s != nil {
		return s.Process
	}
	return ""
}

// Missing returns the words with which the cause of a loss begins. A lost update or delete is "not applied", because the old row is still there.
func (e *Evidence) Missing() string {
	if s := e.Stale(); s != nil && s.Stale.Keeps {
		return "not applied to " + phrase.SinkName(e.Finding.Sink)
	}
	if e.IsAggregate && len(e.Finding.Subjects) > 0 && e.Finding.Subjects[0].Detail != "" { // it has both values
		return "too small in " + phrase.SinkName(e.Finding.Sink)
	}
	if len(e.Finding.Subjects) > 0 && lists.Every(e.Finding.Subjects, func(s compare.Subject) bool { return s.IsPartial }) {
		return "only in part in " + phrase.SinkName(e.Finding.Sink)
	}
	if e.Finding.Kind == compare.WrongValue && phrase.IsTable(e.Finding.Sink) {
		return "not applied to " + phrase.SinkName(e.Finding.Sink)
	}
	return phrase.MissingIn(e.Finding.Sink)
}

// Again returns the words with which the cause of a duplicate begins.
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
	// With several outputs, also offer the flag for this one alone. The manual has that form for topics and tables, and not for HTTP calls.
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

// causeOfRepeat returns why an output is duplicated: the record was read again, or the program has repeated a write by itself.
func (e *Evidence) causeOfRepeat() *Cause {
	r := e.Rec
	c := &Cause{Mistake: RepeatsWork}
	if e.IsInTopic() {
		c.Reach = InTopics
	}
	isReadAgain := e.isReadAgain()
	if !isReadAgain {
		c.Process = e.writer()
	}
	wasCallCut := e.Path.Has(func(s *story.Step) bool { return s.Role == story.Request && s.Fault == string(dependency.Cut) })
	switch {
	case isReadAgain:
		c.Text = e.Again() + ", because the input was read again"
		c.Advice = e.adviceForReread()
		if e.IsReplayed {
			c.Because = phrase.Say("after a restart, the program has read old records again and has written for them")
		}
	case r.Restarts > 0 && !wasCallCut:
		c.Text = e.Again() + " after a restart"
		c.Advice = "after a start, look at what is already written, or let readers drop repeated ids"
	case len(r.FailedCalls) > 0:
		c.Text = e.Again() + " after a call had failed"
		c.Advice = e.adviceForIdempotence()
		if r.HasDeliveredFailure() {
			c.Advice = "a call that fails may have had its effect: " + c.Advice
		}
		c.Reach = AtThisFault
	case len(r.Trace.Failures) > 0 && e.IsInTopic():
		writer := r.Trace.Topics[naming.InRun(e.Finding.Sink, r.Name)]
		c.Text = e.Again() + " after an error or a lost response"
		c.Advice = verdict.IdempotenceAdvice(writer.Software, writer.Client, writer.WeakAcks) + ", and leave retries to the producer"
		if writer.HasIDs {
			c.Advice = "leave retries to the producer: idempotence covers only its own, and a record that the program sends again is a new one"
		}
		c.Mistake = Resends
	case slices.ContainsFunc(r.Acts, isFailedWork): // an error that only announces a rebalance is no failure
		c.Text = e.Again() + " after an error"
		c.Advice = "make the effect idempotent, and do not repeat the work because a later step failed"
		c.Reach = AtThisFault
	default:
		return &Cause{Text: e.Again()}
	}
	c.Advice += e.OrAllow()
	return c
}

// adviceForReread says how to avoid a duplicate when a record is delivered twice.
func (e *Evidence) adviceForReread() string {
	switch {
	case e.Rec.Trace.IsShareConsumer():
		return "a share group cannot acknowledge in a transaction, so make the output idempotent"
	case !e.IsInTopic():
		return e.adviceForIdempotence()
	case e.Rec.Trace.Requests[kmsg.TxnOffsetCommit].Arrived > 0: // it has such a transaction
		return "write this output only in the transaction that commits the offsets"
	case slices.ContainsFunc(e.Base.Survey.Skipped, naming.IsStreamsChangelog):
		return "commit the offsets in the transaction that writes the output: in Kafka Streams, processing.guarantee=exactly_once_v2"
	}
	return "commit the offsets in the transaction that writes the output"
}

func (e *Evidence) adviceForIdempotence() string {
	if e.sink == compare.CallsSink {
		return "send an Idempotency-Key that is the same in each attempt, such as the id of the record"
	}
	if flaw := e.flawOfGuard(); flaw != "" {
		return "make the effect idempotent: " + flaw
	}
	if !e.isReadAgain() { // a stored offset does not stop the program's own retry
		return "make the effect idempotent, for example with a unique key"
	}
	return "make the effect idempotent, for example with a unique key, or store the offset in the same database transaction"
}

// OneShort returns the cause of a repeat after an orderly stop, if the program commits the offset of a record instead of the next one.
func (e *Evidence) OneShort() *Cause {
	if !e.Base.CommitsOneShort || !slices.ContainsFunc(e.Rec.Trace.Commits, e.isRepeatedAt) {
		return nil
	}
	return &Cause{
		Text: e.Again() + ", because the last record of each commit is read again", Mistake: CommitsOneShort,
		Advice: "commit the offset after the last record that is done, not the offset of that record" + e.OrAllow(),
	}
}

// isRepeatedAt reports whether the record at the offset of a commit was delivered again, and may be one of the finding.
// The runs without faults are not enough: a program that leaves its last record for a full batch also ends one short.
func (e *Evidence) isRepeatedAt(c trace.Commit) bool {
	if in := e.Rec.Trace.Inputs[c.Partition]; !in.WasRepeated(c.Offset) {
		return false
	}
	named := lists.Filter(e.Finding.Subjects, compare.IsOfOneRecord)
	isAtCommit := func(s compare.Subject) bool {
		return e.Rec.Fed[s.Input] == trace.Location{Partition: c.Partition, Offset: c.Offset}
	}
	return len(named) == 0 || e.Finding.Kind == compare.WrongValue || slices.ContainsFunc(named, isAtCommit)
}

func hasFailed(e trace.Event) bool { return e.Error != "" || e.Response == trace.NotDelivered }

// CauseOfDifference returns the cause of a finding that is neither a loss nor a duplicate.
func (e *Evidence) CauseOfDifference() *Cause {
	r, sink := e.Rec, phrase.SinkName(e.Finding.Sink)
	wentOnAfterFailure := e.Path.Has((*story.Step).IsFailedRequest) && !e.Reread
	switch {
	case e.Finding.Kind == compare.Reordered && len(r.Trace.Failures) > 0:
		c := &Cause{
			Text: "out of order in " + sink + ", after a write had failed", Mistake: Reorders, Process: e.writer(),
			Advice: "after a failed send, hold the later records of its key back until it has succeeded",
		}
		if !r.Trace.Topics[naming.InRun(e.Finding.Sink, r.Name)].HasIDs {
			c.Advice += "; with retries in the producer, turn on its idempotence"
		}
		return c
	case e.Finding.Kind == compare.Reordered:
		return &Cause{Text: "out of order in " + sink}
	case e.Finding.Kind == compare.WrongValue && (e.Shown == compare.WrongValue || isWrittenAfterFailure(e.Path, e.Usual) || wentOnAfterFailure):
		return &Cause{
			Text: "another value in " + sink + ", after a call or a write had failed", Mistake: GoesOnWrongly,
			Advice: "after a failure, work the record out again from its input: do not go on with a default, or with what the failed attempt has left",
		}
	case e.Finding.Kind == compare.WrongValue && e.isReadAgain() && !e.isWrittenOnlyAtFirst():
		return &Cause{Text: "another value in " + sink + ", after input was read again"}
	case e.Finding.Kind == compare.WrongValue:
		return &Cause{Text: "another value in " + sink}
	case e.IsAggregate:
		return &Cause{Text: "another last value in " + sink + ", which does not show whether input was lost or repeated; input with which the values only grow does"}
	}
	return &Cause{Text: "in " + sink + " only with the fault"}
}

// isWrittenOnlyAtFirst reports whether the record has its output from its first delivery, so that a later one explains nothing.
func (e *Evidence) isWrittenOnlyAtFirst() bool {
	if !e.Path.Has((*story.Step).ChangedSink) {
		return false
	}
	deliveries := 0
	for _, s := range e.Path.Steps {
		if s.Role == story.Delivery {
			deliveries++
		} else if s.ToSink && deliveries > 1 {
			return false
		}
	}
	return true
}

// atDependency describes the fault of the cell if it has hit a call to a dependency, or returns nil.
// For a duplicate, it also names the call that the program has repeated.
func (e *Evidence) atDependency() phrase.Clauses {
	points, number := e.Base.Profile.PointsOf(e.Rec.Cell)
	if number == 0 {
		return nil // the fault is at no call
	}
	moment := phrase.Clauses{}.With(phrase.Clause{Text: e.moment, IsMoment: true})
	isWrittenAgain := e.IsRepeat() && e.Path != nil && e.Path.Written() > e.Usual.Written()
	if !isWrittenAgain {
		return moment
	}
	_, name := compare.SplitSink(e.Finding.Sink)
	isSink := func(p dependency.Point) bool {
		if p.SQL != nil {
			return p.SQL.WritesTo(name)
		}
		if e.sink == compare.CallsSink {
			return recording.MatchesCall(name, cmp.Or(p.Uncut, p.Text))
		}
		return strings.Contains(cmp.Or(p.Uncut, p.Text), name) || p.Access().WritesTo(name)
	}
	for _, p := range points {
		if p.Writes && isSink(p) {
			return phrase.Say(e.moment + ", and the program ran " + phrase.Quote(p.Text) + " again")
		}
	}
	return moment
}

// offerIgnore suggests --ignore for a field or a table that may differ on purpose, which only the user knows. The clause is empty if the flag is no remedy.
func (e *Evidence) offerIgnore() phrase.Clause {
	if e.IsWrittenLate || e.IsRetriedLate {
		return phrase.Clause{} // an old value has replaced a newer one
	}
	if e.IsLoss() {
		return phrase.Clause{}
	}
	if e.isOwn() {
		return phrase.OfferIgnore("if that field may differ", compare.FieldName(e.Finding.Sink, e.Finding.Subjects[0].Field))
	}
	_, name := compare.SplitSink(e.Finding.Sink)
	if e.Finding.Kind == compare.WrongValue {
		s := e.Finding.Subjects[0]
		column, isAmount := name+"."+s.Field, s.Excess != 0
		if isAmount && (e.Reread || e.isShownByWrites()) { // such as accounts.revision
			return phrase.OfferIgnore("if that column only counts writes", column)
		}
		return phrase.OfferIgnore("if that column may differ", column)
	}
	if e.sink == compare.TableSink && len(e.Base.Reference.Sinks()) > 1 { // such as audit_log; another output must be left to compare
		return phrase.OfferIgnore("if that table may differ", name)
	}
	return phrase.Clause{}
}

// MarkCommit marks the event of a commit, which may be nil.
func MarkCommit(events []trace.Event, c *trace.Commit, mark string) {
	for i := range events {
		if c != nil && events[i].Kind == trace.Committed && events[i].Seconds == c.Seconds {
			events[i].Mark = mark
		}
	}
}
