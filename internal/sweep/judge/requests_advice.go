package judge

import (
	"math"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/state"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file says what has to change in an application, and in which process. The zero Cause is no advice.

// The advice that several causes share.
const (
	useOutbox        = "write the event to an outbox table in the same transaction as the rows, and let a relay send it; its readers have to drop repeats"
	respondAfterAcks = "respond only after the broker has acknowledged the record, and with an error if the send has failed"
	commitAfter      = "commit the offset only after the work is stored, and do not skip a record whose work has failed"
	keyWithTheWork   = "store the idempotency key in the same transaction as the work, first and with a unique constraint"
)

func (w writer) cure(m cause.Mistake, advice string) cause.Cause {
	return cause.Cause{Mistake: m, Process: w.process, Advice: advice}
}

// cureByRetry is cure for a member of a group that must not commit past a failure.
func (w writer) cureByRetry(advice string, reach cause.Reach) cause.Cause {
	return cause.Cause{Mistake: cause.CommitsEarly, Process: w.process, Advice: advice, Reach: reach, Retries: true}
}

// cureForMissing returns what to do about a sink that lacks a write of a request. w makes that write without faults.
// has are the sinks that the request has reached.
func (end *endState) cureForMissing(request int, sink string, w writer, has []string) cause.Cause {
	wasStored := !end.compareWrites([]int{request}, sink).fewer
	if seen := cause.Seen(end.rec, sink, wasStored); seen != nil {
		return *seen
	}
	if expired := cause.ExpiredOffset(end.rec, nil); expired != nil && w.isConsumer && !end.wasFetchedAgain(request, w) {
		expired.Process = w.process
		return *expired
	}
	switch {
	case !w.isKnown:
		return cause.Cause{}
	case end.rec.Cell.Fault == cell.Lose && phrase.IsTopic(sink):
		return w.cure(cause.WeakAcks, "use acks=all: the leader had acknowledged the record before a follower had it"+OrAllowLose)
	case w.isConsumer:
		return end.cureForConsumer(request, w)
	case w.isRelay && phrase.IsTopic(sink):
		return w.cure(cause.RelayDrops, cause.RelayAdvice(end.rec, w.instance))
	}
	return end.cureForHandler(request, sink, w, has)
}

// cureForHandler returns what to do if the HTTP handler has written a request to the sinks in has, but not to sink.
func (end *endState) cureForHandler(request int, sink string, w writer, has []string) cause.Cause {
	lacksEvent, lacksRow := phrase.IsTopic(sink), phrase.IsTable(sink)
	if len(has) == 0 {
		if lacksEvent {
			return w.cure(cause.RespondsEarly, respondAfterAcks)
		}
		return w.cure(cause.RespondsEarly, "respond only after the work is stored: what waits in memory dies with the process, and a failed write has to fail the request")
	}
	hasRow := slices.ContainsFunc(has, func(other string) bool { return phrase.IsTable(other) && !end.writerOf(request, other).isConsumer })
	hasEvent := slices.ContainsFunc(has, func(other string) bool { return phrase.IsTopic(other) && !end.writerOf(request, other).isRelay })
	hasEffect := slices.ContainsFunc(has, phrase.IsEffects) // a row in a store that only --effects reads
	isRetriedWithKey := end.Requests[request].HasKey && end.rec.Requests.Exchanges[request].Sends > 1
	switch {
	case lacksEvent && (hasRow || hasEffect):
		return w.cure(cause.WritesApart, useOutbox)
	case lacksEvent && recording.IsGood(end.rec.Requests.Exchanges[request].Status): // another of its events was stored in time
		return w.cure(cause.RespondsEarly, respondAfterAcks)
	case lacksRow && hasRow && isRetriedWithKey: // the first attempt has stored the key, so the retry has skipped the work
		return w.cure(cause.WeakKey, keyWithTheWork)
	case lacksRow && hasEvent:
		return w.cure(cause.WritesApart, useOutbox)
	case lacksRow && hasRow:
		return w.cure(cause.LacksTransaction, "write all rows of a request in one transaction")
	}
	return cause.Cause{}
}

// cureForConsumer returns what to do about a consumer that has not done its part of a request.
//
// For a member of a group, a skipped failure has the same Mistake as an early commit, so the report has one finding for both.
// For example, a worker that commits before its work loses the record at a kill, and also at a failed call.
func (end *endState) cureForConsumer(request int, w writer) cause.Cause {
	hasExited := slices.ContainsFunc(end.rec.Acts, func(a trace.Act) bool { return a.Kind == trace.Exited && a.Instance == w.instance })
	survivedFault := end.rec.Cell.Process == w.process && !hasExited
	skippedFailure := survivedFault && end.rules.Class == cell.ClassFailure
	givesUp := cause.GivesUp(end.rec, math.Inf(1))
	hasGroup := end.base.First.Trace.UsesGroup()
	if advice := cause.AdviceForMissingTopic(end.rec, end.base, 0, math.Inf(1)); skippedFailure && advice != "" {
		return w.cureByRetry(advice, cause.Everywhere)
	}
	switch {
	case skippedFailure && givesUp != nil:
		return w.cureByRetry(givesUp.Advice, givesUp.Reach)
	case skippedFailure && end.rec.Cell.Fault == cell.Deadlock:
		return w.cureByRetry(cause.DeadlockAdvice, cause.AtThisFault)
	case survivedFault && end.rules.Class == cell.ClassBadInput:
		return w.cure(cause.DropsBatch, cause.DropsBatchAdvice)
	case skippedFailure && !hasGroup:
		return w.cure(cause.CommitsPastFailure, "do not skip a record whose work has failed: retry it before the next one")
	case !hasGroup:
		return w.cure(cause.BeginsLate, cause.JoinGroup)
	case end.beganLate(w):
		return w.cure(cause.BeginsLate, cause.SetEarliest+": the group had no commit yet, so the process began after the record")
	case end.wasFetchedAgain(request, w):
		return w.cure(cause.MarksBeforeWork, "the record came again and was skipped: store the mark that it is handled in the same transaction as all of its work")
	}
	return w.cureByRetry(commitAfter, cause.Everywhere)
}

// cureForRepeat returns what to do about a sink that has the work of a request twice.
func (end *endState) cureForRepeat(request int, d state.Difference) cause.Cause {
	w := end.writerOf(request, d.Sink)
	allow := "; if duplicates are allowed, use --expect " + text.ShellWord(phrase.UserName(d.Sink)+"=at-least-once")
	if end.base.AllowsDuplicates(d.Sink) {
		allow = ""
	}
	wasSentTwice := end.rec.Cell.Fault == cell.Twice || end.rec.Requests.Exchanges[request].Sends > 1
	if lost := cause.LostCommit(end.rec, nil); lost != nil && w.isConsumer {
		lost.Process, lost.Advice = w.process, lost.Advice+allow
		return *lost
	}
	repeats := cause.RepeatsWork
	if end.wasRetried(request, d.Sink, w) {
		repeats = cause.RetriesWork
	}
	switch {
	case d.Kind == state.Repeated:
		return w.cure(cause.Resends, "a record can only be written exactly once by an idempotent producer in a process that lives on; otherwise let its readers drop repeats")
	case end.sendsFirst(request, d.Sink):
		return w.cure(cause.WritesApart, useOutbox)
	case wasSentTwice && !w.isConsumer:
		return end.cureForResentRequest(request)
	case phrase.IsTopic(d.Sink):
		return w.cure(cause.Resends, "send the same key and value in each attempt, with an id that is stored before the first, so that readers can drop a repeat"+allow)
	case w.isConsumer && repeats == cause.RepeatsWork:
		return w.cure(repeats, "a record may come again: make the effect idempotent, for example with a unique key on the id of the event"+allow)
	case end.rec.HasDeliveredFailure():
		return w.cure(repeats, "a call that fails may have had its effect: make it idempotent before you repeat it"+allow)
	case w.isConsumer || len(end.rec.FailedCalls) > 0:
		return w.cure(repeats, "do not repeat the work because a later step has failed, or make the effect idempotent"+allow)
	}
	return cause.Cause{}
}

// wasRetried reports whether the writer of a sink has repeated the work of a request after an error, and without a crash.
func (end *endState) wasRetried(request int, sink string, w writer) bool {
	if end.hasGotCopy(request, w) {
		return false
	}
	if !end.wasRepeated(request, sink) {
		return cause.HasOnlyRetried(end.rec, w.process)
	}
	x := end.rec.Requests.Exchanges[request]
	return cause.IsRetry(end.rec, end.faulty.Between(x.Began, x.Ended, recording.WritesTo(sink, end.rec.Name), nil))
}

// cureForResentRequest returns what to do about an HTTP handler that has got a request twice, and has done its work twice.
func (end *endState) cureForResentRequest(request int) cause.Cause {
	handler := end.writerOf(request, end.Effects[request][0]) // the handler makes the first write
	if end.rec.Cell.Fault == cell.Twice {                     // both copies came at once
		c := handler.cure(cause.WeakKey, "give the idempotency key a unique constraint, and insert it before the work: two requests can both pass a check")
		c.Reach = cause.AtThisFault
		return c
	}
	if end.Requests[request].HasKey {
		return handler.cure(cause.WeakKey, keyWithTheWork)
	}
	return handler.cure(cause.WeakKey, "let callers send an Idempotency-Key, and store it in the same transaction as the work")
}
