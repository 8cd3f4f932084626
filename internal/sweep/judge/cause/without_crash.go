package cause

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// This file has the cause of a repeat that no crash and no takeover explains. Idempotence hides it, but so does a retry that repeats less.

// repeatOfFinishedWork returns the cause if one process has written a record again after another request had failed, or nil.
// For example, the third insert of a poll fails, and the program begins that poll again.
func (e *Evidence) repeatOfFinishedWork() *Cause {
	if e.Path == nil || e.Usual == nil || e.Path.Written() <= e.Usual.Written() {
		return nil
	}
	if e.Base.HasPolledTables() {
		return nil // a relay cannot help sending a row again that it has failed to mark
	}
	if e.Path.Has((*story.Step).FailedAtSink) {
		return nil // the program could not know whether that write was stored
	}
	writes := lists.Filter(e.Path.Steps, func(s story.Step) bool { return s.ChangedSink() })
	first, last := writes[0], writes[len(writes)-1]
	if first.Life != last.Life {
		return nil
	}
	earlier := lists.Filter(e.Rec.Acts, func(a trace.Act) bool { return a.Life == first.Life && a.Ended <= last.Seconds })
	if slices.ContainsFunc(earlier, func(a trace.Act) bool { return a.Kind == trace.Joined && a.Ended > first.Seconds }) {
		return nil // the partition may have come back without the commit
	}
	i := slices.IndexFunc(earlier, func(a trace.Act) bool {
		return hasFailed(a.Event) && (a.Kind == trace.Called || a.Kind == trace.Written)
	})
	if i < 0 {
		return nil
	}
	if first.Txn == trace.Inside && earlier[i].Txn == trace.Commits {
		return nil // the same doubt about a whole transaction
	}
	c := &Cause{
		Text: e.Again() + " after a call had failed", Mistake: RepeatsFinishedWork,
		Advice: "repeat only what has failed: the program knew that this write was stored, and nothing has crashed. If your client library repeats it, upgrade that" + e.OrAllow(),
	}
	if earlier[i].Kind == trace.Written {
		c.Text = e.Again() + " after a write had failed"
	}
	return c
}
