package cause

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// This file has the causes of a repeat that no crash and no takeover explains. Idempotence hides them, but they have another cause than the repeat after a kill.

// repeatOfFinishedWork returns the cause if one process has written a record again after another request had failed, or nil.
// For example, the third insert of a poll fails, and the program begins that poll again.
func (e *Evidence) repeatOfFinishedWork() *Cause {
	if !e.hasExtraWrite() {
		return nil
	}
	if e.Base.HasPolledTables() {
		return nil // a relay cannot help sending a row again that it has failed to mark
	}
	if e.Path.Has(mayBeStoredDespiteError) {
		return nil
	}
	failures := lists.Filter(failuresBeforeRepeat(e.Rec, e.Path), isCallOrWrite)
	if len(failures) == 0 {
		return nil
	}
	if e.Path.Find((*story.Step).ChangedSink).Txn == trace.Inside && failures[0].Txn == trace.Commits {
		return nil // the program could not know whether its transaction was stored
	}
	c := &Cause{
		Text: e.Again() + " after a call had failed", Mistake: RepeatsFinishedWork,
		Advice: "repeat only what has failed: the program knew that this write was stored, and nothing has crashed. If your client library repeats it, upgrade that" + e.OrAllow(),
	}
	if failures[0].Kind == trace.Written {
		c.Text = e.Again() + " after a write had failed"
	}
	return c
}

// mayBeStoredDespiteError reports whether a write to the sink has failed, and is stored all the same. A client may still retry a failed Produce.
func mayBeStoredDespiteError(s *story.Step) bool {
	return s.FailedAtSink() && (s.Took || s.Kind == trace.Written)
}

// byRetry takes a repeat out of the finding of the crashes, if it comes from a retry.
func (e *Evidence) byRetry(c *Cause) *Cause {
	if c.Mistake == RepeatsWork && e.isRetry() {
		c.Mistake = RetriesWork
	}
	return c
}

// isRetry reports whether one process has repeated the work after an error, with no crash and no takeover between its two attempts.
func (e *Evidence) isRetry() bool {
	if e.Rec.Trace.IsShareConsumer() && e.isReadAgain() {
		return false // the broker has taken the record back, and no join shows that
	}
	if e.hasExtraWrite() {
		return IsRetry(e.Rec, e.Path)
	}
	return HasOnlyRetried(e.Rec, e.writer())
}

// IsRetry reports whether one process has made all writes of a path, and has met an error before the last, but no crash and no takeover.
func IsRetry(r *recording.Recording, path *story.Path) bool {
	return len(failuresBeforeRepeat(r, path)) > 0
}

// HasOnlyRetried reports whether a request of a process has failed in a run without a restart, a pause or a rebalance.
// It decides if no request shows when the work was repeated. The process "" is any.
func HasOnlyRetried(r *recording.Recording, process string) bool {
	acts := recording.ActsAtWork(r)
	handsOver := func(a trace.Act) bool {
		return a.Kind == trace.Started || a.Kind == trace.Paused || a.Kind == trace.Joined
	}
	if r.Restarts > 0 || slices.ContainsFunc(acts, handsOver) {
		return false
	}
	return slices.ContainsFunc(acts, func(a trace.Act) bool { return isFailedWork(a) && (process == "" || a.Process == process) })
}

// hasExtraWrite reports whether the record has more writes to the sink than without faults.
func (e *Evidence) hasExtraWrite() bool {
	return e.Path != nil && e.Usual != nil && e.Path.Written() > e.Usual.Written()
}

// failuresBeforeRepeat returns the requests of a process that have failed before the last write of a path to its sink.
// It returns none if a crash or a takeover lies between the record's writes. Those of that process to other outputs count: a row that is twice in an outbox is sent twice.
func failuresBeforeRepeat(r *recording.Recording, path *story.Path) []trace.Act {
	writes := lists.Filter(path.Steps, func(s story.Step) bool { return s.ChangedSink() })
	if len(writes) == 0 {
		return nil
	}
	first, last := writes[0], writes[len(writes)-1]
	isOfAnotherLife := func(s *story.Step) bool { return s.Life != last.Life && (s.ToSink || s.Process == last.Process) }
	if path.Has(func(s *story.Step) bool { return s.Took && s.Ended <= last.Ended && isOfAnotherLife(s) }) {
		return nil
	}
	earlier := lists.Filter(r.Acts, func(a trace.Act) bool { return a.Life == first.Life && a.Ended <= last.Seconds })
	if slices.ContainsFunc(earlier, func(a trace.Act) bool { return a.Kind == trace.Joined && a.Ended > first.Seconds }) {
		return nil // the partition may have come back without the commit
	}
	return lists.Filter(earlier, isFailedWork)
}

func isCallOrWrite(a trace.Act) bool { return a.Kind == trace.Called || a.Kind == trace.Written }

func isFailedWork(a trace.Act) bool {
	return hasFailed(a.Event) && (isCallOrWrite(a) || a.Kind == trace.Committed)
}
