package cause

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/lifecycle"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file has the causes of a lost record.

// partialTransaction returns the cause if the program has committed a transaction after one of its writes was rejected for good, or nil.
func (e *Evidence) partialTransaction() *Cause {
	if e.Rec.Cell.Fault != cell.Fatal {
		return nil // only that fault rejects a write for good
	}
	if !e.IsInTopic() || e.Finding.Kind == compare.Moved {
		return nil
	}
	if isWrittenAfterFailure(e.Path, e.Usual) {
		return nil // the program has repeated the write
	}
	if !commitsAfterRejectedWrite(e.Rec.Acts) {
		return nil
	}
	return &Cause{
		Text: "the transaction was committed although one of its writes had failed", Mistake: CommitsPastFailure,
		Advice: "check the result of each send before the commit, and abort the transaction if one has failed",
	}
}

// commitsAfterRejectedWrite reports whether a Kafka transaction is committed after a Produce got an error, with no abort or restart between them.
func commitsAfterRejectedWrite(acts []trace.Act) bool {
	isRejected := false
	for _, a := range acts {
		aborts := a.Kind == trace.Committed && a.Txn == trace.Aborts
		commits := a.Kind == trace.Committed && a.Txn == trace.Commits && a.Applied
		switch {
		case a.Kind == trace.Written && a.Error != "":
			isRejected = true
		case aborts || a.Kind == trace.Started:
			isRejected = false
		case commits && isRejected:
			return true
		}
	}
	return false
}

// droppedAtFailure returns the cause if a consumer without a group has not repeated the failed write of a lost record, or nil.
// It takes precedence over neverHandled, which would blame the sweep's own restart for beginning after the record.
func (e *Evidence) droppedAtFailure() *Cause {
	if !e.IsLoss() || e.Commit != nil {
		return nil
	}
	if len(e.Rec.Trace.Groups) > 0 || e.Rec.Trace.IsShareConsumer() {
		return nil // a group without a commit loses the record only by starting at the end
	}
	isFailedWrite := func(s *story.Step) bool { return s.ToSink && (s.Error != "" || s.Fault == string(dependency.Cut)) }
	failed := e.Path.Find(isFailedWrite)
	if failed == nil {
		return nil
	}
	if e.hasExitedAt(failed) {
		return nil // the next process has not come back to the record
	}
	if e.ofRelay() != nil {
		return nil // the write was a relay's, not the consumer's
	}
	if e.IsInTopic() {
		return e.wentOn()
	}
	return &Cause{
		Text: e.Missing() + ", and not written again after a call had failed", Mistake: CommitsPastFailure,
		Advice: "do not store a position past a record whose work has failed",
	}
}

// neverHandled returns the cause of a lost record that the program has rejected or has never got, or nil.
func (e *Evidence) neverHandled() *Cause {
	if !e.IsLoss() || e.Input == nil {
		return nil
	}
	t, partition, offset := &e.Rec.Trace, e.Input.Partition, e.Input.Offset
	in := t.Inputs[partition]
	if in.WasRejected(offset) { // by a share consumer
		return &Cause{
			Text: e.Missing() + ", because the program rejected the input", Mistake: RejectsRecord,
			Advice: "reject only what can never be processed: a restart raises the delivery count of every record that was in memory",
		}
	}
	if e.committerGotRecord() {
		return nil
	}
	if !in.WasDelivered(offset) {
		return e.Skipped()
	}
	const firstInstance = 1
	position, isRead := t.Current(firstInstance).Positions[partition]
	restartedPastRecord := e.Rec.Restarts > 0 && isRead && position.First > offset
	storesOwnPosition := len(t.Groups) == 0 && t.Requests[kmsg.OffsetFetch].Arrived == 0 // for example in its database
	if restartedPastRecord && storesOwnPosition {
		return &Cause{
			Text: e.Missing() + ", because the consumer began at a later offset after the restart", Mistake: CommitsEarly, Reach: UnlessLate,
			Advice: "do not store the position before the work is done",
		}
	}
	committerBeganPastRecord := e.Commit != nil && t.Lives[e.Commit.Life].Positions[partition].First > offset
	if restartedPastRecord || committerBeganPastRecord {
		return e.Skipped()
	}
	return nil
}

// committerGotRecord reports whether the record was committed by a process that had fetched it.
func (e *Evidence) committerGotRecord() bool {
	return e.Commit != nil && slices.Contains(e.GotBy, e.Commit.Life)
}

// BeganLate reports whether the first process has not begun at the first input record.
func (e *Evidence) BeganLate() bool {
	in := e.Rec.Trace.Inputs[e.Rec.Fed[0].Partition]
	return !in.WasDelivered(e.Rec.Fed[0].Offset)
}

// Skipped returns the cause for a consumer that began to read after the lost record.
func (e *Evidence) Skipped() *Cause {
	if c := ExpiredOffset(e.Rec, e.Input); c != nil {
		c.Text = e.Missing() + ", because " + c.Text
		return c
	}
	c := &Cause{
		Text: e.Missing() + ", because the consumer began at a later offset", Mistake: BeginsLate,
		Advice: SetEarliest + ", because a group without a committed offset otherwise begins at the end",
	}
	if e.Rec.Trace.IsShareConsumer() {
		c.Advice = phrase.ShareEarliest
	} else if t := &e.Rec.Trace; !t.UsesGroup() && t.Requests[kmsg.OffsetFetch].Arrived == 0 {
		c.Advice = JoinGroup
	}
	return c
}

// SetEarliest begins the advice for a group that begins at the end. The two clients with other names have that default, and kafkajs ignores an unknown option.
const SetEarliest = "set auto.offset.reset=earliest (fromBeginning: true in kafkajs, OffsetOldest in sarama)"

// JoinGroup is the advice for a consumer that has no offsets, and begins at the end.
const JoinGroup = "give the consumer a group that begins at the earliest offset, and commit each offset after its work: without one, a start may skip records. If it stores its own positions, begin at the earliest offset where it has none"

// FailedBefore reports whether the process that has committed the record knew of a failed write then. Without a commit, any process counts.
func (e *Evidence) FailedBefore() bool {
	if e.Commit == nil {
		return slices.ContainsFunc(e.Rec.Trace.Failures, func(f trace.Failure) bool { return f.Rejected })
	}
	return slices.ContainsFunc(e.Rec.Trace.Failures, func(f trace.Failure) bool { return f.Life == e.Commit.Life && f.Seconds <= e.Commit.Seconds })
}

// WasSkippedLater reports whether one process has fetched the record and ended, and another has fetched it again and committed it.
func (e *Evidence) WasSkippedLater() bool {
	if !e.committerGotRecord() {
		return false
	}
	first := e.GotBy[0]
	hasEnded := e.Rec.Life(first).End != ""
	return first != e.Commit.Life && hasEnded
}

// endedAfterCommit reports whether the first process that got the record has committed it, and has ended before it wrote the output.
func (e *Evidence) endedAfterCommit() bool {
	if !e.committerGotRecord() {
		return false
	}
	if e.GotBy[0] != e.Commit.Life {
		return false // an earlier process may have marked the record as seen and died, so that this one skipped it
	}
	if e.Path.Has((*story.Step).ChangedSink) {
		return false
	}
	switch e.Rec.Life(e.Commit.Life).End {
	case lifecycle.Killed, lifecycle.Exited, lifecycle.Stopped:
		return true
	}
	return false
}

// ofAllGroups returns the cause of the loss of a record that several consumer groups read, or nil.
func (e *Evidence) ofAllGroups(special func(*Evidence) *Cause) *Cause {
	if !e.committerGotRecord() {
		return nil
	}
	for _, committed := range e.Rec.Trace.Inputs[e.Input.Partition].Groups {
		if committed <= e.Input.Offset {
			return nil // this group has not committed the record, and may be the one that does the work
		}
	}
	// The sweep sends SIGTERM to a program whose outputs are missing, so after that end the fault's own cause is more likely.
	// For example, a consumer drops its buffer at a rebalance and commits later records.
	gotSigterm := e.Rec.Life(e.Commit.Life).End == lifecycle.Stopped
	if e.endedAfterCommit() && !gotSigterm {
		return e.committedEarly()
	}
	if special == nil {
		return nil
	}
	return special(e)
}

// passedInRetryTopic returns the cause if the program has committed a lost record in its retry topic before the retry was done, or nil.
// The cell retry-topic kills the program at such a commit.
func (e *Evidence) passedInRetryTopic() *Cause {
	if !e.IsLoss() || !e.Rec.Retry.Killed {
		return nil
	}
	isSentToRetry := func(s *story.Step) bool {
		return s.Role == story.Request && naming.PlainName(s.Topic, e.Rec.Name) == e.Rec.Retry.Topic
	}
	if e.Path != nil && !e.Path.Has(isSentToRetry) {
		return nil // this record was never in the retry topic
	}
	topic := phrase.Quote(e.Rec.Retry.Topic)
	return &Cause{
		Text: e.Missing() + ", and committed in " + topic + " before its retry was done", Mistake: CommitsRetryEarly,
		Advice: "commit a record of the retry topic only when it and all earlier records of its partition are done",
	}
}

const (
	minAttempts    = 2  // failed calls that show a program's own retries
	springAttempts = 10 // of Spring Kafka's default error handler, for each record
)

// GivesUp returns the cause of a loss in an outage, without its text. It is nil if the program has not tried again until a time.
func GivesUp(r *recording.Recording, until float64) *Cause {
	if r.Cell.Fault != cell.Outage && r.Cell.Fault != cell.SigtermInOutage {
		return nil
	}
	attempts := mostFailures(lists.Filter(r.Acts, func(a trace.Act) bool { return a.Seconds <= until }))
	if attempts < minAttempts {
		return nil
	}
	c := &Cause{
		Mistake: CommitsPastFailure, Reach: AtThisFault, Mark: "after the last attempt",
		Advice: "an outage outlasts a few attempts, so do not commit the record after the last one",
	}
	if attempts%springAttempts == 0 {
		c.Advice += ". Spring Kafka skips a record after ten attempts by default: copy the DefaultErrorHandler and the deserializer of fencepost docs recipes#springs-error-handler"
	}
	return c
}

// mostFailures returns how often one call has failed for the same records. An outage also fails the first attempts of later records.
func mostFailures(acts []trace.Act) (most int) {
	failures := map[string]int{}
	for _, a := range acts {
		if a.Kind == trace.Called && a.Fault != "" {
			call := fmt.Sprint(a.Shape, a.Inputs)
			failures[call]++
			most = max(most, failures[call])
		}
	}
	return most
}

// DropsBatchAdvice is for a consumer that loses good records together with a bad one.
const DropsBatchAdvice = "handle the error of each record on its own: skip the bad one or send it to a dead letter topic, and go on with the rest of the batch"

// DoNotSkip is for a consumer that goes on after a failed call.
const DoNotSkip = "do not commit past a record whose work has failed"

// causeOfLoss returns the first cause that fits a lost record. It gives advice only for a mistake that the run shows.
func (e *Evidence) causeOfLoss() *Cause {
	if c := e.ofRelay(); c != nil {
		return c
	}
	if c := cmp.Or(e.tookForDone(), e.tookPollForDone()); c != nil {
		return c
	}
	if e.CommitsEarly() {
		return e.committedEarly()
	}
	if e.WasSkippedLater() {
		return &Cause{Text: e.Missing() + ", although another process has fetched the record again", Mark: "without the work"}
	}
	if c := e.afterFailure(); c != nil {
		return c
	}
	if e.endedAfterCommit() {
		return e.committedEarly()
	}
	if e.Rec.Restarts > 0 && len(e.Rec.Fed) == 0 { // a program without input records, such as the relay of an outbox
		return &Cause{Text: e.Missing() + ", and not written after the restart", Mistake: RelayDrops, Advice: "mark work as done only after the output is acknowledged"}
	}
	return &Cause{Text: e.Missing()}
}

// afterFailure returns the cause of a loss if the program has gone on after a write or a call had failed, or nil.
func (e *Evidence) afterFailure() *Cause {
	writeFailed, callFailed := e.FailedBefore(), e.callFailedBeforeCommit()
	switch {
	case (writeFailed || callFailed) && e.commitsAtExit():
		return &Cause{
			Text: e.Missing() + ", and committed while the program exited after a failure", Mistake: CommitsEarly, Mark: "at the exit",
			Advice: "commit only what is done: a client with auto-commit also commits all that it has delivered when it is closed, so turn that off, or store each offset after its work",
		}
	case writeFailed && e.IsInTopic():
		return e.wentOn()
	case callFailed:
		return cmp.Or(e.givesUp(), e.committedBeforeRetry(), &Cause{Text: e.Missing() + ", and committed after a call had failed", Mistake: CommitsPastFailure, Mark: "after the failure", Advice: DoNotSkip})
	case e.relayWentOn():
		return &Cause{
			Text: e.Missing() + ", and not written again after its write had failed", Mistake: RelayDrops, Process: e.writer(),
			Advice: "mark work as done only after the output is acknowledged",
		}
	}
	return nil
}

// callFailedBeforeCommit reports whether a process has committed the record after one of its calls to a dependency had failed.
// A call that the program has retried with success does not count, nor one from before the record was fetched.
func (e *Evidence) callFailedBeforeCommit() bool {
	if e.Commit == nil {
		return false
	}
	fetch := e.Path.Find(func(s *story.Step) bool { return s.Role == story.Delivery })
	return e.Path.Has(func(s *story.Step) bool {
		isBeforeCommit := s.Life == e.Commit.Life && s.Ended <= e.Commit.Seconds
		isAfterFetch := fetch == nil || s.Ended >= fetch.Seconds
		return s.Kind == trace.Called && s.Failed() && isAfterFetch && isBeforeCommit && !e.hasRecoveredFrom(s)
	})
}

// commitsAtExit reports whether a process has had a failure, has stored nothing more, and has committed the record and exited.
// A consumer with auto-commit does that if an exception closes it.
func (e *Evidence) commitsAtExit() bool {
	if e.Commit == nil {
		return false
	}
	failed := e.Path.Find(func(s *story.Step) bool { return s.IsFailedRequest() && s.Life == e.Commit.Life })
	return failed != nil && e.hasExitedAt(failed)
}

// hasExitedAt reports whether a process has stored nothing after a failed step, and has exited.
func (e *Evidence) hasExitedAt(failed *story.Step) bool {
	goesOn := func(a trace.Act) bool {
		return a.Writes && a.Applied && a.Life == failed.Life && a.Seconds > failed.Ended
	}
	return e.Rec.Life(failed.Life).End == lifecycle.Exited && !slices.ContainsFunc(e.Rec.Acts, goesOn)
}

// wentOn returns the cause for a program that has ignored a failed Produce.
func (e *Evidence) wentOn() *Cause {
	c := &Cause{
		Text: e.Missing() + ", and committed after a write had failed", Mistake: CommitsPastFailure, Reach: InTopics, Mark: "after the failure",
		Advice: "wait for the result of each send and do not commit past a failure. The producer retries a send by itself, so raise its limit in place of a loop around it",
	}
	if slices.ContainsFunc(e.Rec.Acts, func(a trace.Act) bool { return a.Kind == trace.Committed && a.Txn == trace.Aborts }) {
		c.Advice = "the program aborts the transaction, but reads on: after an aborted transaction, seek back to the committed offsets"
	}
	if e.Commit == nil {
		c.Text, c.Mark = e.Missing()+", and not written again after a write had failed", ""
	}
	if e.Rec.Trace.IsShareConsumer() {
		c.Advice = "wait for the result of each send, and release the record if it fails"
	}
	return c
}

// committedEarly returns the cause for a program that commits an offset before the record's work is done.
func (e *Evidence) committedEarly() *Cause {
	if c := e.Overtaken(); c != nil {
		return c
	}
	c, done := &Cause{Mistake: CommitsEarly, Mark: "too early"}, phrase.SinkName(e.Finding.Sink)+" had the output"
	switch t := &e.Rec.Trace; {
	case e.sink != compare.TopicSink:
		c.Advice = "commit offsets only after the effect is stored" + e.unlessAllowed(". A crash then repeats the record: make the effect idempotent, or use --expect at-least-once")
		if e.sink == compare.EffectsSink {
			done = "the effect was stored"
		}
	case len(t.Transactions) > 0 && t.Requests[kmsg.TxnOffsetCommit].Arrived == 0:
		c.Advice = "commit the offsets in the transaction that writes the output"
	default:
		c.Advice = "commit offsets only after the output is acknowledged" + e.unlessAllowed(". A crash then repeats the output: write both in a transaction, or use --expect at-least-once")
	}
	c.Text = "committed before " + done
	if e.Rec.Trace.IsShareConsumer() {
		c.Text, c.Advice = "acknowledged before "+done, "acknowledge a record only after its work is done"+e.unlessAllowed(", and make that idempotent, or use --expect at-least-once")
	}
	return c
}

// DeadlockAdvice is for a consumer that skips a record after a deadlock.
const DeadlockAdvice = "a deadlock is no fault of the record: roll back and repeat the whole transaction"
