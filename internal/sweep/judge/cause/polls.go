package cause

import (
	"math"
	"slices"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/lifecycle"
)

// This file has the causes of a loss that need other records in the same poll or pool, or other items in the same record.

// Overtaken returns the cause if the program has committed a later, finished record while it was still writing the lost one, or nil.
func (e *Evidence) Overtaken() *Cause {
	if !e.IsLoss() || !e.committerGotRecord() || !e.Path.Has(e.outlastsCommit) {
		return nil
	}
	if !slices.ContainsFunc(e.actsBeforeCommit(), e.storesLater(e.Commit.Offset)) {
		return nil
	}
	return &Cause{
		Text: e.Missing() + ", and committed when a later record had overtaken it", Mistake: CommitsEarly, Reach: AlsoInPools, Mark: "too early",
		Advice: "commit only up to the first unfinished record of each partition, and not the highest offset that is finished or fetched",
	}
}

// HasGoneOnWithout reports whether the process that has committed the record has written a later one of its partition.
func (e *Evidence) HasGoneOnWithout() bool {
	if !e.committerGotRecord() {
		return false
	}
	storesLater := e.storesLater(math.MaxInt64)
	return slices.ContainsFunc(e.Rec.Acts, func(a trace.Act) bool { return a.Life == e.Commit.Life && storesLater(a) })
}

// storesLater returns a test for an act that has stored a later record of the partition in the sink. That record's offset is below end.
func (e *Evidence) storesLater(end int64) func(trace.Act) bool {
	isLater := func(input int) bool {
		at := e.Rec.Fed[input]
		return at.Partition == e.Input.Partition && e.Input.Offset < at.Offset && at.Offset < end
	}
	isSink := recording.WritesTo(e.Finding.Sink, e.Rec.Name)
	return func(a trace.Act) bool {
		return a.Applied && a.Writes && isSink(&a) && slices.ContainsFunc(a.Inputs, isLater)
	}
}

// outlastsCommit reports whether a step shows that the process was still at work on the record when it committed.
func (e *Evidence) outlastsCommit(s *story.Step) bool {
	return s.Role == story.Request && s.Life == e.Commit.Life && s.Ended > e.Commit.Seconds
}

// BetweenWrites returns the cause if the program has committed a record after one of its writes, while another was under way, or nil.
func (e *Evidence) BetweenWrites() *Cause {
	if !e.IsLoss() || !e.committerGotRecord() || !e.Path.Has(e.outlastsCommit) {
		return nil
	}
	if !e.Path.Has(func(s *story.Step) bool { return s.Took && s.Settled <= e.Commit.Seconds }) {
		return nil
	}
	return &Cause{
		Text: e.Missing() + ", and committed between two of its writes", Mistake: CommitsEarly, Reach: AtThisFault, Mark: "too early",
		Advice: "commit offsets only after the last write of their records, and do not store or mark an offset after each item",
	}
}

// droppedWithPoll returns the cause if the program has dealt with the failure of another record, and has committed the lost one without any attempt, or nil.
func (e *Evidence) droppedWithPoll() *Cause {
	if !e.isCommittedUntouched() {
		return nil
	}
	fetch := e.Path.Find(func(s *story.Step) bool { return s.Role == story.Delivery })
	if fetch == nil || !e.Usual.Has(isNamedRequest) {
		return nil // an attempt would not have shown
	}
	failsForOther := func(a trace.Act) bool {
		hasFailed := a.Fault != "" && !a.Applied
		return hasFailed && a.Seconds >= fetch.Ended && e.isMadeUpFor(a)
	}
	if !slices.ContainsFunc(e.actsBeforeCommit(), failsForOther) {
		return nil
	}
	return &Cause{
		Text: e.Missing() + ", and committed without an attempt, after another record of its poll had failed", Mistake: DropsPoll, Mark: "without the work",
		Advice: "after a failure, go on with the rest of the poll, or seek every partition of the poll back to its first unfinished record",
	}
}

// isMadeUpFor reports whether the record of a failed request is written later, as by a retry, and is not among the lost ones.
func (e *Evidence) isMadeUpFor(failed trace.Act) bool {
	if len(failed.Inputs) == 0 {
		return false
	}
	record := failed.Inputs[0]
	if slices.ContainsFunc(e.Finding.Subjects, func(s compare.Subject) bool { return s.Input == record }) {
		return false
	}
	return slices.ContainsFunc(e.Rec.Acts, func(a trace.Act) bool {
		isStored := a.Writes && a.Applied
		return isStored && a.Seconds >= failed.Ended && slices.Contains(a.Inputs, record)
	})
}

// DroppedWithFetch returns the cause if the program has committed a record without any attempt, after an error in a Fetch, or nil.
func (e *Evidence) DroppedWithFetch() *Cause {
	if !e.isCommittedUntouched() {
		return nil
	}
	return &Cause{
		Text: e.Missing() + ", and committed without an attempt, after one partition of a Fetch had failed", Mistake: DropsFetch, Mark: "without the work",
		Advice: "handle the records of a poll even if it also has an error: the client has moved past them, and does not return them again",
	}
}

// isCommittedUntouched reports whether a process has got a lost record and has committed it, without any call or Produce for it.
func (e *Evidence) isCommittedUntouched() bool {
	if !e.IsLoss() || !e.committerGotRecord() || e.Path == nil {
		return false
	}
	if e.CommitsEarly() || e.Rec.Life(e.Commit.Life).End == lifecycle.Exited {
		return false // the record may still have waited for its turn
	}
	return !e.Path.Has(isNamedRequest)
}

func isNamedRequest(s *story.Step) bool { return s.Role == story.Request && len(s.Inputs) > 0 }

// actsBeforeCommit returns what the process that has committed the record had finished by then.
func (e *Evidence) actsBeforeCommit() []trace.Act {
	return lists.Filter(e.Rec.Acts, func(a trace.Act) bool { return a.Life == e.Commit.Life && a.Ended <= e.Commit.Seconds })
}
