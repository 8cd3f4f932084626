package cause

import (
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/story"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file has the causes of a lost record.

// partialTransaction returns the cause if the program has committed a transaction after one of its writes was rejected for good, or nil.
func (e *Evidence) partialTransaction() *Cause {
	if isWrittenAfterFailure(e.Path, e.Usual) { // the program has repeated that write
		return nil
	}
	isRejected := false
	for _, a := range e.Rec.Acts {
		switch {
		case a.Kind == trace.Written && a.Error != "" && e.Rec.Cell.Fault == cell.Fatal:
			isRejected = true
		case a.Kind == trace.Started || a.Kind == trace.Committed && a.Txn == trace.Aborts:
			isRejected = false
		case a.Kind == trace.Committed && a.Txn == trace.Commits && a.Applied && isRejected && e.sink == compare.TopicSink && e.Finding.Kind != compare.Moved:
			return &Cause{
				Text: "the transaction was committed although one of its writes had failed", Mistake: CommitsPastFailure,
				Advice: "check the result of each send before the commit, and abort the transaction if one has failed",
			}
		}
	}
	return nil
}

// droppedAtFailure returns the cause if a program without a group has not repeated a failed write of a lost record, or nil. It comes before the
// causes about positions, because the sweep's own restart then begins after the record, too.
func (e *Evidence) droppedAtFailure() *Cause {
	failed := e.Path.Find(func(s *story.Step) bool { return s.ToSink && (s.Error != "" || s.Fault == string(dependency.Cut)) })
	switch {
	case !e.IsLoss() || e.Commit != nil || failed == nil || len(e.Rec.Trace.Groups) > 0 || e.Rec.Trace.IsShareConsumer() || e.ofRelay() != nil:
		return nil
	case e.sink == compare.TopicSink:
		return e.wentOn()
	}
	return &Cause{Text: e.Missing() + ", and not written again after a call had failed", Mistake: CommitsPastFailure, Advice: "retry the record or exit, and do not store a position past it"}
}

// neverHandled returns the cause of a lost record that the program has rejected or has never got, or nil.
func (e *Evidence) neverHandled() *Cause {
	if !e.IsLoss() || e.Input == nil {
		return nil
	}
	t, offset := &e.Rec.Trace, e.Input.Offset
	in := t.Inputs[e.Input.Partition]
	last, isRead := t.Current(1).Positions[e.Input.Partition]
	isPassed := isRead && last.First > offset && e.Rec.Restarts > 0
	switch {
	case in.WasRejected(offset):
		return &Cause{
			Text: e.Missing() + ", because the program rejected the input", Mistake: RejectsRecord,
			Advice: "reject only what can never be processed: a restart raises the delivery count of every record that was in memory",
		}
	case e.Commit != nil && slices.Contains(e.GotBy, e.Commit.Life):
		return nil
	case isPassed && in.WasDelivered(offset) && len(t.Groups) == 0 && t.Requests[kmsg.OffsetFetch].Arrived == 0:
		return &Cause{Text: e.Missing() + ", because the consumer began at a later offset after the restart", Mistake: CommitsEarly, Advice: "do not store the position before the work is done"}
	case !in.WasDelivered(offset) || isPassed || e.Commit != nil && t.Lives[e.Commit.Life].Positions[e.Input.Partition].First > offset:
		return e.Skipped()
	}
	return nil
}

// BeganLate reports whether the first process has not begun at the first input record.
func (e *Evidence) BeganLate() bool {
	in := e.Rec.Trace.Inputs[e.Rec.Fed[0].Partition]
	return !in.WasDelivered(e.Rec.Fed[0].Offset)
}

func (e *Evidence) Skipped() *Cause {
	c := &Cause{
		Text: e.Missing() + ", because the consumer began at a later offset", Mistake: BeginsLate,
		Advice: "set auto.offset.reset=earliest, because a group without a committed offset otherwise begins at the end",
	}
	if e.Rec.Trace.IsShareConsumer() {
		c.Advice = phrase.ShareEarliest
	} else if t := &e.Rec.Trace; !t.UsesGroup() && t.Requests[kmsg.OffsetFetch].Arrived == 0 {
		c.Advice = JoinGroup
	}
	return c
}

// JoinGroup is the advice for a consumer that has no offsets, and begins at the end.
const JoinGroup = "give the consumer a group that begins at the earliest offset, and commit each offset after its work: without one, a start may skip records"

// FailedBefore reports whether the process that has committed the record knew of a failed write then. Without a commit, any process counts.
func (e *Evidence) FailedBefore() bool {
	if e.Commit == nil {
		return slices.ContainsFunc(e.Rec.Trace.Failures, func(f trace.Failure) bool { return f.Rejected })
	}
	return slices.ContainsFunc(e.Rec.Trace.Failures, func(f trace.Failure) bool { return f.Life == e.Commit.Life && f.Seconds <= e.Commit.Seconds })
}

// WasSkippedLater reports whether a process has committed the record that an earlier one had got, too.
func (e *Evidence) WasSkippedLater() bool {
	return e.Commit != nil && slices.Contains(e.GotBy, e.Commit.Life) && e.GotBy[0] != e.Commit.Life && e.Rec.Life(e.GotBy[0]).End != ""
}

// beforeCommit returns the last request for the record before its commit, or nil.
func (e *Evidence) beforeCommit() (last *story.Step) {
	e.Path.Find(func(s *story.Step) bool {
		if s.Role == story.Request {
			last = s
		}
		return s.Role == story.Commit
	})
	return last
}

// tookForDone reports whether the program has stored something for the record, was interrupted, and has committed the record in its next attempt.
func (e *Evidence) tookForDone() bool {
	mark := e.Path.Find(func(s *story.Step) bool { return s.Took && !s.ToSink && s.Kind == trace.Called })
	last := e.beforeCommit()
	if mark == nil || last == nil || e.Commit == nil || mark.Settled > e.Commit.Seconds || last.Failed() && last.Life == e.Commit.Life && last.Fault != "" {
		return false
	}
	failed := e.Path.Find(func(s *story.Step) bool { return s.Role == story.Request && s.Failed() })
	isRetry := func(s *story.Step) bool { // a call from before the failure comes again
		return s.Role == story.Request && s.Seconds >= failed.Ended && s.Seconds <= last.Seconds &&
			e.Path.Find(func(first *story.Step) bool { return first != s && first.Text == s.Text && first.Ended <= failed.Ended }) != nil
	}
	return e.WasSkippedLater() || failed != nil && e.Path.Find(isRetry) != nil
}

// lostItsTable returns the cause if a process has dropped the record, and has not read another input from its start.
func (e *Evidence) lostItsTable() *Cause {
	if e.Commit == nil || e.Commit.Life == 0 || e.Path == nil || e.Path.Find(func(s *story.Step) bool { return s.ToSink && s.Life == e.Commit.Life }) != nil {
		return nil
	}
	for _, at := range e.Rec.Fed {
		position, isRead := e.Rec.Trace.Lives[e.Commit.Life].Positions[at.Partition]
		if at.Partition.Topic != e.Input.Partition.Topic && at.Offset >= 0 && isRead && position.First > at.Offset {
			topic := phrase.Quote(stage.PlainName(at.Partition.Topic, e.Rec.Name))
			return &Cause{
				Text: e.Missing() + ", and dropped by a process that has not read " + topic + " from its start", Mistake: ForgetsState,
				Advice: "if the program joins with " + topic + " in memory, read that topic from its start after each restart, or store the table",
			}
		}
	}
	return nil
}

// endedAfterCommit reports whether the process that has committed the record was the first to get it, and has not lived to finish its work.
func (e *Evidence) endedAfterCommit() bool {
	if e.Commit == nil || len(e.GotBy) == 0 || e.GotBy[0] != e.Commit.Life || e.Path != nil && e.Path.Written() > 0 {
		return false
	}
	end := e.Rec.Life(e.Commit.Life).End
	return end == stage.Killed || end == stage.Exited || end == stage.Stopped && e.Rec.Cell.Fault != cell.Pause
}

// ofAllGroups returns the cause of a loss, or nil. It needs every group to have committed the record, because it is unknown which one does the work.
func (e *Evidence) ofAllGroups(special func(*Evidence) *Cause) *Cause {
	offsets := slices.Collect(maps.Values(e.Rec.Trace.Inputs[e.Input.Partition].Groups))
	switch {
	case e.Commit == nil || slices.Min(offsets) <= e.Input.Offset || !slices.Contains(e.GotBy, e.Commit.Life):
		return nil
	case e.endedAfterCommit() && e.Rec.Life(e.Commit.Life).End != stage.Stopped:
		return e.committedEarly()
	case special != nil:
		return special(e)
	}
	return nil
}

// passedInRetryTopic returns the cause if a lost record was in a retry topic when the program was killed at a commit there, or nil.
func (e *Evidence) passedInRetryTopic() *Cause {
	isSent := func(s *story.Step) bool {
		return s.Role == story.Request && stage.PlainName(s.Topic, e.Rec.Name) == e.Rec.Retry.Topic
	}
	if !e.IsLoss() || !e.Rec.Retry.Killed || e.Path != nil && e.Path.Find(isSent) == nil {
		return nil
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

// GivesUp returns the cause of a loss in an outage, without its text. It is nil if the program has not tried again.
func GivesUp(r *recording.Recording) *Cause {
	if r.Cell.Fault != cell.Outage || len(r.FailedCalls) < minAttempts {
		return nil
	}
	c := &Cause{
		Mistake: CommitsPastFailure, Reach: AtThisFault, Mark: "after the last attempt",
		Advice: "an outage outlasts a few attempts: retry with a backoff and without a limit, or exit or write a dead letter after the last one",
	}
	if len(r.FailedCalls)%springAttempts == 0 {
		c.Advice += ". Spring Kafka skips a record after ten attempts, unless its DefaultErrorHandler has a BackOff without a limit or a DeadLetterPublishingRecoverer"
	}
	return c
}

// DropsBatchAdvice is for a consumer that loses good records together with a bad one.
const DropsBatchAdvice = "handle the error of each record on its own: skip the bad one or send it to a dead letter topic, and go on with the rest of the batch"

const RetryOrExit = "retry the record or exit, and do not commit past it"

// causeOfLoss gives advice only for a mistake that the steps of the record show.
func (e *Evidence) causeOfLoss() *Cause {
	r, relay, table, failure := e.Rec, e.ofRelay(), e.lostItsTable(), e.afterFailure()
	switch {
	case relay != nil:
		return relay
	case e.tookForDone():
		return &Cause{
			Text: e.Missing() + ", although the record was tried again", Mistake: MarksBeforeWork, Mark: "without the work",
			Advice: "the program takes the record for done: mark work as done in the same database transaction as the work, and send outputs from an outbox",
		}
	case e.CommitsEarly():
		return e.committedEarly()
	case table != nil:
		return table
	case e.WasSkippedLater():
		return &Cause{Text: e.Missing() + ", although another process has fetched the record again", Mark: "without the work"}
	case failure != nil:
		return failure
	case e.endedAfterCommit():
		return e.committedEarly()
	case e.IsAggregate && r.Restarts > 0 && len(r.Trace.Commits) > 0:
		return &Cause{
			Text: "smaller in " + phrase.SinkName(e.Finding.Sink) + " after the program went on from its committed offsets", Mistake: ForgetsState,
			Advice: "keep no state only in memory: store it before the commit, or build it again from the start of the input",
		}
	case len(r.Fed) == 0 && r.Restarts > 0:
		return &Cause{Text: e.Missing() + ", and not written after the restart", Mistake: RelayDrops, Advice: "mark work as done only after the output is acknowledged"}
	}
	return &Cause{Text: e.Missing()}
}

// afterFailure returns the cause of a loss if the program has gone on after a write or a call had failed, or nil.
func (e *Evidence) afterFailure() *Cause {
	isFailedCall := func(s *story.Step) bool {
		return s.Kind == trace.Called && s.Failed() && s.Life == e.Commit.Life && s.Ended <= e.Commit.Seconds
	}
	switch hasFailed := e.FailedBefore() || e.Commit != nil && e.Path.Find(isFailedCall) != nil; {
	case hasFailed && e.commitsAtExit():
		return &Cause{
			Text: e.Missing() + ", and committed while the program exited after a failure", Mistake: CommitsEarly, Mark: "at the exit",
			Advice: "commit only what is done: a client with auto-commit also commits all that it has delivered when it is closed, so turn that off, or store each offset after its work",
		}
	case e.FailedBefore() && e.sink == compare.TopicSink:
		return e.wentOn()
	case e.Commit != nil && e.Path.Find(isFailedCall) != nil:
		return &Cause{Text: e.Missing() + ", and committed after a call had failed", Mistake: CommitsPastFailure, Mark: "after the failure", Advice: RetryOrExit}
	case e.relayWentOn():
		return &Cause{Text: e.Missing() + ", and not written again after its write had failed", Mistake: RelayDrops, Process: e.writer(), Advice: "mark work as done only after the output is acknowledged"}
	}
	return nil
}

// commitsAtExit reports whether the commit past the record is the last write of a process that has then exited by itself, and has stored nothing since its failure.
func (e *Evidence) commitsAtExit() bool {
	if e.Commit == nil || e.Rec.Life(e.Commit.Life).End != stage.Exited {
		return false
	}
	failed := e.Path.Find(func(s *story.Step) bool { return s.Role == story.Request && s.Failed() && s.Life == e.Commit.Life })
	goesOn := func(a trace.Act) bool {
		return a.Life == e.Commit.Life && a.Writes && a.Applied && a.Seconds > failed.Ended
	}
	return failed != nil && !slices.ContainsFunc(e.Rec.Acts, goesOn)
}

// ofRelay returns the cause if the record is in a table from which a relay sends it, and its first step that is missing is that send, or nil.
// A relay polls the table, or sends what another process has stored.
func (e *Evidence) ofRelay() *Cause {
	polled, sent := baseline.PolledTables(&e.Base.Survey), e.Usual.Find(func(s *story.Step) bool { return s.ToSink })
	if e.sink != compare.TopicSink || sent == nil {
		return nil
	}
	isConsumer := slices.ContainsFunc(e.Base.Profile.Processes, func(s cell.ProcessProfile) bool { return s.Instance == sent.Instance && len(s.Inputs) > 0 })
	isQueued := func(s *story.Step) bool {
		isOfAnother := s.Kind == trace.Called && s.Process != sent.Process && !isConsumer
		return s.Took && (isOfAnother || slices.ContainsFunc(polled, func(table string) bool { return recording.WritesTo(table, "")(s.Act) }))
	}
	queued := e.Usual.Find(isQueued)
	if queued == nil || sent.Ended < queued.Settled {
		return nil
	}
	if e.Path.Find(func(s *story.Step) bool { return isQueued(s) && s.Text == queued.Text }) == nil {
		return nil
	}
	c := &Cause{Text: e.Missing() + ", although it was in the relay's table", Mistake: RelayDrops, Process: sent.Process, Advice: RelayAdvice(e.Rec, sent.Instance)}
	if e.Path.Find(func(s *story.Step) bool { return s.ToSink && s.Failed() }) != nil {
		c.Text = e.Missing() + ", and not written again after its write had failed"
	}
	return c
}

// RelayAdvice returns the advice for an instance that has not sent a row as a relay.
func RelayAdvice(r *recording.Recording, instance int) string {
	if slices.ContainsFunc(r.Acts, func(a trace.Act) bool { return a.Instance == instance && a.Shape == dependency.StreamShape }) {
		return "let the relay confirm a position in the log only after the broker has acknowledged all records before it, and go on from there with the same slot; " +
			"it must not skip a record that fails, as Kafka Connect does with errors.tolerance=all"
	}
	return "let the relay mark or delete a row only after the broker has acknowledged its record, and send the others again, also those that it has claimed or passed, and also after a restart"
}

// relayWentOn reports whether the program has stored something for the record after the write of its output had failed.
func (e *Evidence) relayWentOn() bool {
	failed := e.Path.Find(func(s *story.Step) bool { return s.ToSink && s.Failed() })
	return failed != nil && e.Path.Find(func(s *story.Step) bool { return s.Took && !s.ToSink && s.Seconds >= failed.Ended }) != nil
}

func (e *Evidence) wentOn() *Cause {
	c := &Cause{
		Text: e.Missing() + ", and committed after a write had failed", Mistake: CommitsPastFailure, Reach: InTopics, Mark: "after the failure",
		Advice: "wait for the result of each send and do not commit past a failure; after an aborted transaction, seek back to the committed offsets",
	}
	if e.Commit == nil {
		c.Text, c.Mark = e.Missing()+", and not written again after a write had failed", ""
	}
	if e.Rec.Trace.IsShareConsumer() {
		c.Advice = "wait for the result of each send, and release the record if it fails"
	}
	return c
}

func (e *Evidence) committedEarly() *Cause {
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
const DeadlockAdvice = "a deadlock is no fault of the record: roll back and repeat the whole transaction, or exit"
