package cause

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// This file has the causes that follow from the offset at which a process has begun to read.

// beganAtEnd returns the cause if a consumer without a group has begun past a lost record, and past all that any earlier process had got, or nil.
// No position that the program has stored can be so far.
func (e *Evidence) beganAtEnd() *Cause {
	t := &e.Rec.Trace
	if !e.IsLoss() || e.Input == nil || t.UsesGroup() {
		return nil
	}
	fetched := int64(0)
	for _, life := range t.Lives {
		at := life.Positions[e.Input.Partition]
		if at.First > max(fetched, e.Input.Offset) {
			return e.Skipped()
		}
		fetched = max(fetched, at.Fetched)
	}
	return nil
}

// afterUnstableFetch returns the cause if a process has got the offset from before a pending transaction, and has repeated its records, or nil.
func (e *Evidence) afterUnstableFetch() *Cause {
	if !e.IsRepeat() || !e.isReadAgain() {
		return nil
	}
	covers := func(pending trace.PendingOffset) bool {
		if !e.isCommittedLater(pending) {
			return false // the transaction was aborted, so its records had to be read again
		}
		return e.Input == nil || pending.Partition == e.Input.Partition && pending.Offset > e.Input.Offset
	}
	if !slices.ContainsFunc(e.Rec.Trace.Unstable, covers) {
		return nil
	}
	return &Cause{
		Text: e.Again() + ", because an OffsetFetch did not wait for a pending transaction", Mistake: FetchesUnstable,
		Advice: "let the consumer ask for stable offsets (RequireStable): isolation.level=read_committed in librdkafka, RequireStableFetchOffsets before franz-go 1.21" + e.OrAllow(),
	}
}

// isCommittedLater reports whether the transaction of an offset has ended with a commit.
func (e *Evidence) isCommittedLater(pending trace.PendingOffset) bool {
	for _, a := range e.Rec.Acts {
		if a.Kind != trace.Committed || a.Conn != pending.TransactionalID {
			continue
		}
		isEnd := a.Txn == trace.Commits || a.Txn == trace.Aborts
		if isEnd && a.Applied && a.Ended > pending.Seconds {
			return a.Txn == trace.Commits && a.Life != pending.Life // a life with the same id has fenced the transaction
		}
	}
	return false
}

// ResetPosition returns the cause for a consumer that has applied auto.offset.reset although its group had an offset.
func (e *Evidence) ResetPosition() *Cause {
	c := &Cause{
		Text: e.Missing(), Mistake: ResetsPosition,
		Advice: "ask again until the coordinator returns the committed offsets: an error or a slow response does not mean that there are none. " +
			"If your client library resets the position by itself, see fencepost docs bugs#bugs-in-released-software",
	}
	if e.IsRepeat() {
		c.Text = e.Again()
	}
	c.Text += ", because the consumer did not begin at the committed offset after an OffsetFetch had failed"
	return c
}

// RepeatedFetch returns the cause if one process has got a record twice, with no assignment and no failed write between, or nil.
func (e *Evidence) RepeatedFetch() *Cause {
	if !e.IsRepeat() || e.Input == nil || e.hasSeveralGroups() {
		return nil
	}
	fetches := e.fetchesOf(*e.Input)
	if len(fetches) < 2 || fetches[0].Life != fetches[len(fetches)-1].Life {
		return nil
	}
	explainsRewind := func(a trace.Act) bool {
		isBetween := fetches[0].Ended < a.Ended && a.Ended <= fetches[len(fetches)-1].Ended
		if !isBetween {
			return false
		}
		isFailedWrite := a.Kind != trace.Fetched && a.Writes && hasFailed(a.Event)
		return a.Kind == trace.Joined || isFailedWrite
	}
	if slices.ContainsFunc(e.Rec.Acts, explainsRewind) {
		return nil
	}
	return &Cause{
		Text: e.Again() + ", because the client fetched the record again after its leader had changed", Mistake: RepeatsFetch,
		Advice: "nothing has crashed, so the client has lost its position: upgrade it, see fencepost docs bugs#bugs-in-released-software" + e.OrAllow(),
	}
}
