package judge

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/state"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file says what has to change in an application, and in which process. The zero Cause is no advice.

// The advice that several causes share.
const (
	useOutbox      = "write the event to an outbox table in the same transaction as the rows, and let a relay send it; its readers have to drop repeats"
	commitAfter    = "commit the offset only after the work is stored, and do not skip a record whose work has failed"
	keyWithTheWork = "store the idempotency key in the same transaction as the work, first and with a unique constraint"
)

func (w writer) cure(m cause.Mistake, advice string) cause.Cause {
	return cause.Cause{Mistake: m, Process: w.process, Advice: advice}
}

// cureForMissing returns what to do about a sink that lacks a write of a request. has are the sinks that have the request.
func (end *endState) cureForMissing(request int, sink string, w writer, has []string) cause.Cause {
	x, hasKey := end.rec.Requests.Exchanges[request], end.Requests[request].HasKey
	isHandlersTable := func(other string) bool { return phrase.IsTable(other) && !end.writerOf(request, other).isConsumer }
	switch seen, hasTable := cause.Seen(end.rec, sink, !end.compareWrites([]int{request}, sink).fewer), slices.ContainsFunc(has, isHandlersTable); {
	case seen != nil:
		return *seen
	case !w.isKnown:
	case end.rec.Cell.Fault == cell.Lose && phrase.IsTopic(sink):
		return w.cure(cause.WeakAcks, "use acks=all: the leader had acknowledged the record before a follower had it")
	case w.isConsumer:
		return end.cureForConsumer(request, w)
	case phrase.IsTopic(sink) && w.isRelay:
		return w.cure(cause.RelayDrops, cause.RelayAdvice(end.rec, w.instance))
	case hasKey && x.Sends > 1 && hasTable && phrase.IsTable(sink):
		return w.cure(cause.WeakKey, keyWithTheWork)
	case phrase.IsTopic(sink) && hasTable, phrase.IsTable(sink) && slices.ContainsFunc(has, phrase.IsTopic):
		return w.cure(cause.WritesApart, useOutbox)
	case phrase.IsTopic(sink) && slices.ContainsFunc(has, phrase.IsEffects): // the rows are in a store that only --effects reads
		return w.cure(cause.WritesApart, useOutbox)
	case phrase.IsTable(sink) && hasTable:
		return w.cure(cause.LacksTransaction, "write all rows of a request in one transaction")
	case phrase.IsTopic(sink) && len(has) == 0:
		return w.cure(cause.RespondsEarly, "respond only after the broker has acknowledged the record, and with an error if the send has failed")
	case len(has) == 0:
		return w.cure(cause.RespondsEarly, "respond only after the work is stored: what waits in memory dies with the process, and a failed write has to fail the request")
	}
	return cause.Cause{}
}

func (end *endState) cureForConsumer(request int, w writer) cause.Cause {
	hasExited := slices.ContainsFunc(end.rec.Acts, func(a trace.Act) bool { return a.Kind == trace.Exited && a.Instance == w.instance })
	goesOn := end.rules.Class == cell.ClassFailure && end.rec.Cell.Process == w.process && !hasExited
	givesUp := cause.GivesUp(end.rec)
	switch hasGroup := end.base.First.Trace.UsesGroup(); {
	case givesUp != nil && goesOn:
		c := w.cure(cause.CommitsEarly, givesUp.Advice)
		c.Reach = givesUp.Reach
		return c
	case end.rec.Cell.Fault == cell.Deadlock && goesOn:
		c := w.cure(cause.CommitsEarly, cause.DeadlockAdvice)
		c.Reach = cause.AtThisFault
		return c
	case end.rules.Class == cell.ClassBadInput && end.rec.Cell.Process == w.process && !hasExited:
		return w.cure(cause.DropsBatch, cause.DropsBatchAdvice)
	case !hasGroup && goesOn:
		return w.cure(cause.CommitsPastFailure, "do not skip a record whose work has failed: retry it before the next one")
	case !hasGroup:
		return w.cure(cause.BeginsLate, cause.JoinGroup)
	case end.beganLate(w):
		return w.cure(cause.BeginsLate, "set auto.offset.reset=earliest: the group had no commit yet, so the process began after the record")
	case end.wasFetchedAgain(request, w):
		return w.cure(cause.MarksBeforeWork, "the record came again and was skipped: store the mark that it is handled in the same transaction as all of its work")
	}
	return w.cure(cause.CommitsEarly, commitAfter)
}

// cureForRepeat returns what to do about a sink that has the work of a request twice.
func (end *endState) cureForRepeat(request int, d state.Difference) cause.Cause {
	w, x, name := end.writerOf(request, d.Sink), end.rec.Requests.Exchanges[request], phrase.UserName(d.Sink)
	allow := "; if duplicates are allowed, use --expect " + text.ShellWord(name+"=at-least-once")
	if end.base.AllowsDuplicates(d.Sink) {
		allow = ""
	}
	switch {
	case d.Kind == state.Repeated:
		return w.cure(cause.Resends, "a record can only be written exactly once by an idempotent producer in a process that lives on; otherwise let its readers drop repeats")
	case end.sendsFirst(request, d.Sink):
		return w.cure(cause.WritesApart, useOutbox)
	case end.rec.Cell.Fault == cell.Twice && !w.isConsumer:
		c := end.writerOf(request, end.Effects[request][0]).cure(cause.WeakKey, "give the idempotency key a unique constraint, and insert it before the work: two requests can both pass a check")
		c.Reach = cause.AtThisFault
		return c
	case x.Sends > 1 && !w.isConsumer && end.Requests[request].HasKey:
		return end.writerOf(request, end.Effects[request][0]).cure(cause.WeakKey, keyWithTheWork)
	case x.Sends > 1 && !w.isConsumer:
		return end.writerOf(request, end.Effects[request][0]).cure(cause.WeakKey, "let callers send an Idempotency-Key, and store it in the same transaction as the work")
	case phrase.IsTopic(d.Sink):
		return w.cure(cause.Resends, "send the same key and value in each attempt, with an id that is stored before the first, so that readers can drop a repeat"+allow)
	case w.isConsumer:
		return w.cure(cause.RepeatsWork, "a record may come again: make the effect idempotent, for example with a unique key on the id of the event"+allow)
	case len(end.rec.FailedCalls) > 0:
		return w.cure(cause.RepeatsWork, "a call that fails may have had its effect: make it idempotent before you repeat it"+allow)
	}
	return cause.Cause{}
}
