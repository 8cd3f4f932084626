package sweep

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/story"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file has the causes of a lost record.

const shareEarliest = "set the group config share.auto.offset.reset=earliest, here with --group-config, because a new share group otherwise begins at the end"

// partialTransaction returns the cause if the program has committed a transaction after one of its writes was rejected for good, or nil.
func (e *evidence) partialTransaction() *cause {
	isRejected := false
	for _, a := range e.rec.Acts {
		switch {
		case a.Kind == trace.Written && a.Error != "" && e.rec.Cell.Fault == faultFatal:
			isRejected = true
		case a.Kind == trace.Started || a.Kind == trace.Committed && a.Txn == trace.Aborts:
			isRejected = false
		case a.Kind == trace.Committed && a.Txn == trace.Commits && a.Applied && isRejected && e.sink == compare.TopicSink && e.finding.Kind != compare.Moved:
			return &cause{
				text: "the transaction was committed although one of its writes had failed", key: "partial",
				advice: "check the result of each send before the commit, and abort the transaction if one has failed",
			}
		}
	}
	return nil
}

// neverHandled returns the cause of a lost record that the program has rejected or has never got, or nil.
func (e *evidence) neverHandled() *cause {
	if !e.isLoss() || e.input == nil {
		return nil
	}
	t, offset := &e.rec.Trace, e.input.Offset
	in := t.Inputs[e.input.Partition]
	last, isRead := t.Current(1).Positions[e.input.Partition]
	isPassed := isRead && last.First > offset && e.rec.Restarts > 0
	switch {
	case in.WasRejected(offset):
		return &cause{
			text:   e.missing() + ", because the program rejected the input",
			advice: "reject only what can never be processed: a restart raises the delivery count of every record that was in memory",
		}
	case e.commit != nil && slices.Contains(e.gotBy, e.commit.Life):
		return nil
	case isPassed && in.WasDelivered(offset) && len(t.Groups) == 0 && t.Requests[kmsg.OffsetFetch].Arrived == 0:
		return &cause{text: e.missing() + ", because the consumer began at a later offset after the restart", advice: "do not store the position before the work is done"}
	case !in.WasDelivered(offset) || isPassed || e.commit != nil && t.Lives[e.commit.Life].Positions[e.input.Partition].First > offset:
		return e.skipped()
	}
	return nil
}

// beganLate reports whether the first process has not begun at the first input record.
func (e *evidence) beganLate() bool {
	in := e.rec.Trace.Inputs[e.rec.Fed[0].Partition]
	return !in.WasDelivered(e.rec.Fed[0].Offset)
}

func (e *evidence) skipped() *cause {
	c := &cause{
		text: e.missing() + ", because the consumer began at a later offset", key: "skipped",
		advice: "set auto.offset.reset=earliest, because a group without a committed offset otherwise begins at the end",
	}
	if e.rec.Trace.IsShareConsumer() {
		c.advice = shareEarliest
	}
	return c
}

// failedBefore reports whether the process that has committed the record knew of a failed write then. Without a commit, any process counts.
func (e *evidence) failedBefore() bool {
	if e.commit == nil {
		return slices.ContainsFunc(e.rec.Trace.Failures, func(f trace.Failure) bool { return f.Rejected })
	}
	return slices.ContainsFunc(e.rec.Trace.Failures, func(f trace.Failure) bool { return f.Life == e.commit.Life && f.Seconds <= e.commit.Seconds })
}

// wasSkippedLater reports whether a process has committed the record that an earlier one had got, too.
func (e *evidence) wasSkippedLater() bool {
	return e.commit != nil && slices.Contains(e.gotBy, e.commit.Life) && e.gotBy[0] != e.commit.Life && e.rec.life(e.gotBy[0]).End != ""
}

// beforeCommit returns the last request for the record before its commit, or nil.
func (e *evidence) beforeCommit() (last *story.Step) {
	e.path.Find(func(s *story.Step) bool {
		if s.Role == story.Request {
			last = s
		}
		return s.Role == story.Commit
	})
	return last
}

// tookForDone reports whether the program has stored something for the record, was interrupted, and has committed the record in its next attempt.
func (e *evidence) tookForDone() bool {
	mark := e.path.Find(func(s *story.Step) bool { return s.Took && !s.ToSink && s.Kind == trace.Called })
	last := e.beforeCommit()
	if mark == nil || last == nil || e.commit == nil || mark.Settled > e.commit.Seconds || last.Failed() && last.Life == e.commit.Life && last.Fault != "" {
		return false
	}
	failed := e.path.Find(func(s *story.Step) bool { return s.Role == story.Request && s.Failed() })
	isRetry := func(s *story.Step) bool { // a call from before the failure comes again
		return s.Role == story.Request && s.Seconds >= failed.Ended && s.Seconds <= last.Seconds &&
			e.path.Find(func(first *story.Step) bool { return first != s && first.Text == s.Text && first.Ended <= failed.Ended }) != nil
	}
	return e.wasSkippedLater() || failed != nil && e.path.Find(isRetry) != nil
}

// lostItsTable returns the cause if a process has dropped the record, and has not read another input from its start.
func (e *evidence) lostItsTable() *cause {
	if e.commit == nil || e.commit.Life == 0 || e.path == nil || e.path.Find(func(s *story.Step) bool { return s.ToSink && s.Life == e.commit.Life }) != nil {
		return nil
	}
	for _, at := range e.rec.Fed {
		position, isRead := e.rec.Trace.Lives[e.commit.Life].Positions[at.Partition]
		if at.Partition.Topic != e.input.Partition.Topic && at.Offset >= 0 && isRead && position.First > at.Offset {
			topic := quote(plainName(at.Partition.Topic, e.rec.Name))
			return &cause{
				text:   e.missing() + ", and dropped by a process that has not read " + topic + " from its start",
				advice: "if the program joins with " + topic + " in memory, read that topic from its start after each restart, or store the table",
			}
		}
	}
	return nil
}

// endedAfterCommit reports whether the process that has committed the record was the first to get it, and has not lived to finish its work.
func (e *evidence) endedAfterCommit() bool {
	if e.commit == nil || len(e.gotBy) == 0 || e.gotBy[0] != e.commit.Life || e.path != nil && e.path.Written() > 0 {
		return false
	}
	end := e.rec.life(e.commit.Life).End
	return end == stage.Killed || end == stage.Exited || end == stage.Stopped && e.rec.Cell.Fault != faultPause
}

const retryOrExit = "retry the record or exit, and do not commit past it"

// causeOfLoss gives advice only for a mistake that the steps of the record show.
func (e *evidence) causeOfLoss() *cause {
	r, table, failure := e.rec, e.lostItsTable(), e.afterFailure()
	switch {
	case e.tookForDone():
		return &cause{
			text: e.missing() + ", although the record was tried again", key: "marked", mark: "without the work",
			advice: "the program takes the record for done: mark work as done in the same database transaction as the work, and send outputs from an outbox",
		}
	case e.commitsEarly():
		return e.committedEarly()
	case table != nil:
		return table
	case e.wasSkippedLater():
		return &cause{text: e.missing() + ", although another process has fetched the record again", mark: "without the work"}
	case failure != nil:
		return failure
	case e.endedAfterCommit():
		return e.committedEarly()
	case e.isAggregate && r.Restarts > 0 && len(r.Trace.Commits) > 0:
		return &cause{
			text:   "smaller in " + sinkName(e.finding.Sink) + " after the program went on from its committed offsets",
			advice: "keep no state only in memory: store it before the commit, or build it again from the start of the input",
		}
	case len(r.Fed) == 0 && r.Restarts > 0:
		return &cause{text: e.missing() + ", and not written after the restart", advice: "mark work as done only after the output is acknowledged"}
	}
	return &cause{text: e.missing()}
}

// afterFailure returns the cause of a loss if the program has gone on after a write or a call had failed, or nil.
func (e *evidence) afterFailure() *cause {
	isFailedCall := func(s *story.Step) bool {
		return s.Kind == trace.Called && s.Failed() && s.Life == e.commit.Life && s.Ended <= e.commit.Seconds
	}
	switch {
	case e.failedBefore() && e.sink == compare.TopicSink:
		return e.wentOn()
	case e.commit != nil && e.path.Find(isFailedCall) != nil:
		return &cause{text: e.missing() + ", and committed after a call had failed", key: "swallowed", mark: "after the failure", advice: retryOrExit}
	case e.relayWentOn():
		return &cause{text: e.missing() + ", and not written again after its write had failed", advice: "mark work as done only after the output is acknowledged"}
	}
	return nil
}

// relayWentOn reports whether the program has stored something for the record after the write of its output had failed.
func (e *evidence) relayWentOn() bool {
	failed := e.path.Find(func(s *story.Step) bool { return s.ToSink && s.Failed() })
	return failed != nil && e.path.Find(func(s *story.Step) bool { return s.Took && !s.ToSink && s.Seconds >= failed.Ended }) != nil
}

func (e *evidence) wentOn() *cause {
	c := &cause{
		text: e.missing() + ", and committed after a write had failed", key: "went on", mark: "after the failure",
		advice: "wait for the result of each send and do not commit past a failure; after an aborted transaction, seek back to the committed offsets",
	}
	if e.commit == nil {
		c.text, c.mark = e.missing()+", and not written again after a write had failed", ""
	}
	if e.rec.Trace.IsShareConsumer() {
		c.advice = "wait for the result of each send, and release the record if it fails"
	}
	return c
}

func (e *evidence) committedEarly() *cause {
	c, done := &cause{key: "early", mark: "too early"}, sinkName(e.finding.Sink)+" had the output"
	switch t := &e.rec.Trace; {
	case e.sink != compare.TopicSink:
		c.advice = "commit offsets only after the effect is stored. A crash then repeats the record: make the effect idempotent, or use --expect at-least-once"
		if e.sink == compare.EffectsSink {
			done = "the effect was stored"
		}
	case len(t.Transactions) > 0 && t.Requests[kmsg.TxnOffsetCommit].Arrived == 0:
		c.advice = "commit the offsets in the transaction that writes the output"
	default:
		c.advice = "commit offsets only after the output is acknowledged. A crash then repeats the output: write both in a transaction, or use --expect at-least-once"
	}
	c.text = "committed before " + done
	if e.rec.Trace.IsShareConsumer() {
		c.text, c.advice = "acknowledged before "+done, "acknowledge a record only after its work is done, and make that idempotent, or use --expect at-least-once"
	}
	return c
}
