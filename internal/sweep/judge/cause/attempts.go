package cause

import (
	"cmp"
	"math"
	"slices"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/access"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// This file has the causes that follow from a second attempt at a record.

// tookForDone returns the cause if the first attempt has stored a part of the work, and the second has then skipped the rest, or nil.
// For example, a program inserts the id into an inbox, and is killed before the work. The next process finds the id, and commits.
func (e *Evidence) tookForDone() *Cause {
	if e.Commit == nil || e.Path == nil {
		return nil
	}
	a := e.Path.Attempts(e.Usual)
	if !a.IsRepeated || !a.WritesNothingNew() {
		return nil
	}
	if slices.ContainsFunc(a.Last, func(s *story.Step) bool { return s.FailedAtSink() || s.Fault != "" && s.Failed() }) {
		return nil // the last attempt has not skipped the work, but has failed, too
	}
	first, again := a.Deciding()
	mark := changerOf(a, first, again)
	if mark == nil {
		return e.skippedAfter(markIn(a), a.Missing)
	}
	c := e.skippedAfter(mark, a.Missing)
	c.Because = phrase.Say(e.describeDeciding(first, again))
	return c
}

// skippedAfter returns nil without a mark.
func (e *Evidence) skippedAfter(mark, missing *story.Step) *Cause {
	if mark == nil {
		return nil
	}
	return &Cause{
		Text: e.Missing() + ", because the next attempt skipped that work once " + e.quote(mark) + " was stored", Mistake: MarksBeforeWork, Mark: "without the work",
		Advice: "the program takes the record for done: " + e.adviceForMark(mark, missing),
	}
}

// changerOf returns the write of an earlier attempt that has changed the result of a call, or nil. again is that call, and may be nil.
func changerOf(a story.Attempts, first, again *story.Step) *story.Step {
	if again == nil {
		return nil
	}
	if first.Took && !again.Took { // INSERT ... ON CONFLICT DO NOTHING meets its own row
		return first
	}
	return writeReadBy(a.First, again)
}

// writeReadBy returns the last stored write to a table that one of some calls reads, or nil.
func writeReadBy(steps []*story.Step, reads ...*story.Step) *story.Step {
	for _, s := range slices.Backward(steps) {
		if s.Took && slices.ContainsFunc(reads, func(read *story.Step) bool { return readsTableOf(read, s) }) {
			return s
		}
	}
	return nil
}

// tookPollForDone is tookForDone for a loss whose record is not known, as with binary values. It compares the attempts at the poll that met the fault.
func (e *Evidence) tookPollForDone() *Cause {
	if e.Path != nil || e.run == nil || e.Base.Usual == nil || !e.Reread {
		return nil
	}
	fault := slices.IndexFunc(e.Rec.Acts, func(a trace.Act) bool { return a.Fault != "" })
	fetches := lists.Filter(e.Rec.Acts[:fault+1], func(a trace.Act) bool { return a.Kind == trace.Fetched })
	if len(fetches) == 0 {
		return nil
	}
	fetch := fetches[len(fetches)-1]
	usual := e.Base.Usual.Between(0, math.Inf(1), recording.WritesTo(e.Finding.Sink, e.Base.Run), nil)
	path := e.run.Between(fetch.Seconds, math.Inf(1), recording.WritesTo(e.Finding.Sink, e.Rec.Name), nil)
	if commit := path.Commit(); commit == nil || commit.Life == fetch.Life {
		return nil // no other process has made a second attempt
	}
	a := path.Attempts(usual)
	if slices.ContainsFunc(a.First, (*story.Step).ChangedSink) || slices.ContainsFunc(a.Last, func(s *story.Step) bool { return s.ToSink || s.Failed() }) {
		return nil
	}
	return e.skippedAfter(writeReadBy(a.First, a.Last...), usual.Find((*story.Step).ChangedSink))
}

// markIn returns the write of an earlier attempt by which the last one may have taken the record for done, or nil. It is for attempts with equal results.
// It prefers a write whose table the last attempt has read, because a call that both attempts make may only take a lock.
func markIn(a story.Attempts) *story.Step {
	var repeated, leftOut *story.Step
	for _, s := range a.First {
		switch {
		case !s.Took || s.ToSink || s.Txn == trace.Commits:
		case slices.ContainsFunc(a.Last, func(later *story.Step) bool { return readsTableOf(later, s) }):
			return s
		case !slices.ContainsFunc(a.Last, s.IsLike):
			leftOut = s
		case s.Kind == trace.Called: // a record that is sent again has marked nothing
			repeated = cmp.Or(repeated, s)
		}
	}
	return cmp.Or(repeated, leftOut)
}

func readsTableOf(read, write *story.Step) bool {
	return read.SQL != nil && write.SQL != nil && read.SQL.Any(func(s access.Statement) bool { return slices.ContainsFunc(s.Reads, write.SQL.WritesTo) })
}

// adviceForMark says how to keep a mark together with the write that is missing, which is nil if no request shows it.
func (e *Evidence) adviceForMark(mark, missing *story.Step) string {
	if missing == nil {
		return "run " + e.quote(mark) + " only after the work, and make the work idempotent"
	}
	both, markLast := e.quote(mark)+" and "+e.quote(missing), e.quote(mark)+" only after "+e.quote(missing)
	switch {
	case mark.IsLike(missing): // the first line of an order stands for all
		return "put each " + e.quote(mark) + " of a record into one transaction"
	case mark.Kind == trace.Written && missing.Kind == trace.Written:
		return "put " + both + " into one transaction, or send " + markLast + " is acknowledged"
	case mark.Kind == missing.Kind && mark.Dependency == missing.Dependency:
		return "put " + both + " into one transaction"
	case missing.Kind == trace.Written && mark.SQL != nil:
		return "write the output to an outbox in the transaction of " + e.quote(mark) + ", or run " + markLast + " is acknowledged"
	}
	return "run " + markLast + ", and make that idempotent"
}

// quote names a request as the story does.
func (e *Evidence) quote(s *story.Step) string { return phrase.Quote(s.Name()) }

// givesUp returns the cause if the program has committed a record after a call and its repeats had failed, or nil.
func (e *Evidence) givesUp() *Cause {
	a := e.Path.Attempts(e.Usual)
	isFailedCall := func(s *story.Step) bool { return s.Kind == trace.Called && s.Failed() && s.Life == e.Commit.Life }
	if !slices.ContainsFunc(a.First, isFailedCall) || !slices.ContainsFunc(a.Last, isFailedCall) {
		return nil
	}
	return &Cause{
		Text: e.Missing() + ", and committed after several attempts had failed", Mistake: CommitsPastFailure, Mark: "after the last attempt",
		Advice: "do not commit the record after the last attempt",
	}
}

// committedBeforeRetry returns the cause if the program has committed a record after a failed call, and has repeated the call later, or nil.
// For example, a timer retries failed records from a list in memory.
func (e *Evidence) committedBeforeRetry() *Cause {
	if !e.Path.RetriesAfterCommit(e.Usual) {
		return nil
	}
	return &Cause{
		Text: e.Missing() + ", and committed between a failed call and its retry", Mistake: CommitsPastFailure, Mark: "before the retry",
		Advice: "do not commit past a record that waits for its retry: hold the offset back until the retry has succeeded",
	}
}

// hasRecoveredFrom reports whether the last attempt has repeated a failed request, and nothing has failed in that attempt.
func (e *Evidence) hasRecoveredFrom(failed *story.Step) bool {
	a := e.Path.Attempts(e.Usual)
	return slices.ContainsFunc(a.Last, failed.IsLike) && !slices.ContainsFunc(a.Last, (*story.Step).Failed)
}

// keptPosition returns the cause if a process has fetched the record after its commit was stored, or nil.
// For example, a consumer gets a partition back, and seeks to the position that it remembers.
func (e *Evidence) keptPosition() *Cause {
	if !e.IsRepeat() || e.Commit == nil || e.hasSeveralGroups() || e.Path.Has(func(s *story.Step) bool { return s.Kind == trace.Resumed }) {
		return nil // the fetch may be that of another group, or of an instance that does not know of the commit
	}
	if !e.Path.Has(func(s *story.Step) bool { return s.Role == story.Delivery && e.wasCommittedAtJoin(s) }) {
		return nil
	}
	return &Cause{
		Text: e.Again() + ", because the input was read again although it was committed", Mistake: KeepsPosition,
		Advice: "when a partition is assigned, go on from the group's committed offset, and not from a position that the program has kept" + e.OrAllow(),
	}
}

// wasCommittedAtJoin reports whether the group's offset was past the record when a process got the assignment for one of its fetches.
// An earlier commit proves nothing, because a pool of workers may commit a lower offset later.
func (e *Evidence) wasCommittedAtJoin(fetch *story.Step) bool {
	joined := 0.0
	for _, a := range e.Rec.Acts {
		getsPartitions := a.Kind == trace.Joined || a.Kind == trace.Started // with assign(), a consumer joins no group
		if getsPartitions && a.Life == fetch.Life && a.Seconds <= fetch.Seconds {
			joined = a.Seconds
		}
	}
	isEarlier := func(c trace.Commit) bool { return c.Partition == e.Input.Partition && c.Seconds < joined }
	passes := func(c trace.Commit) bool { return isEarlier(c) && c.Offset > e.Input.Offset }
	goesBack := func(c trace.Commit) bool { return isEarlier(c) && c.Offset <= e.Input.Offset }
	return slices.ContainsFunc(e.Rec.Trace.Commits, passes) && !slices.ContainsFunc(e.Rec.Trace.Rewinds, goesBack)
}
