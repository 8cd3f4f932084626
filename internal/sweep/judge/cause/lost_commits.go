package cause

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/twmb/franz-go/pkg/kerr"
)

// This file has the causes for which a start does not go on where the last process has stopped.
// Their texts are clauses.

// RejoinAdvice is for a member that does not come back to its group.
const RejoinAdvice = "when a heartbeat or a commit is rejected for a rebalance, join the group again, or exit; if your client library should do that, upgrade it"

// LostCommit returns why a record was read again, or nil. at is nil if the record is not known.
func LostCommit(r *recording.Recording, at *trace.Location) *Cause {
	return cmp.Or(ExpiredOffset(r, at), unsaved(r, at))
}

// ExpiredOffset returns the cause if a process has found the offset of a record's partition expired, or nil.
func ExpiredOffset(r *recording.Recording, at *trace.Location) *Cause {
	i := slices.IndexFunc(r.Trace.Expired, func(o trace.ExpiredOffset) bool { return at == nil || o.Partition == at.Partition })
	if i < 0 {
		return nil
	}
	return &Cause{
		Text:    fmt.Sprintf("the group's offsets had expired: its commits have a retention time of %d ms", r.Trace.Expired[i].RetentionMillis),
		Mistake: ExpiresOffsets,
		Advice: "commit without a retention time, because Kafka deletes such offsets once the group is empty; " +
			"if your client library sends it by itself, as sarama 1.41 does, upgrade that",
	}
}

func unsaved(r *recording.Recording, at *trace.Location) *Cause {
	switch {
	case isOutOfGroup(r):
		return &Cause{Text: "the member never joined its group again, so its work was not committed", Mistake: StaysOut, Advice: RejoinAdvice}
	case !r.Rechecked:
		return nil
	case r.Unsaved == nil && isUncommitted(r, at):
		return &Cause{
			Text: "its work was never committed after the rebalance", Mistake: DropsCommit,
			Advice: "go on committing when partitions are assigned again: until then, any restart repeats the work",
		}
	case r.Unsaved == nil, at != nil && !isRejected(&r.Trace, *at):
		return nil
	}
	return &Cause{
		Text: "its commit was rejected with " + r.Unsaved.Error + ", and no later one was stored", Mistake: DropsCommit,
		Advice: "check the result of each commit, and repeat one that has failed, with the group's current generation: until then, any restart repeats the work",
	}
}

// isUncommitted reports whether only the last start has committed a record, if any has.
func isUncommitted(r *recording.Recording, at *trace.Location) bool {
	if at == nil {
		return true
	}
	commit, ok := r.Trace.CommitPast(at.Partition, at.Offset)
	return !ok || commit.Life == len(r.Trace.Lives)-1
}

func isRejected(t *trace.State, at trace.Location) bool {
	return slices.ContainsFunc(t.Rejected, func(c trace.RejectedCommit) bool { return c.Partition == at.Partition && c.Offset > at.Offset })
}

// isOutOfGroup reports whether a process has gone on without a membership, after a rebalance or for any other reason.
func isOutOfGroup(r *recording.Recording) bool {
	if r.StaysOutOfGroup() {
		return true
	}
	c := r.Unsaved
	if c == nil || c.Error != kerr.UnknownMemberID.Message {
		return false
	}
	return !slices.ContainsFunc(r.Acts, func(a trace.Act) bool { return a.Kind == trace.Joined && a.Life == c.Life && a.Seconds > c.Seconds })
}

// afterLostCommit returns the cause of a repeat that LostCommit explains, or nil.
func (e *Evidence) afterLostCommit() *Cause {
	if !e.IsRepeat() || !e.isReadAgain() {
		return nil
	}
	c := LostCommit(e.Rec, e.Input)
	if c != nil {
		c.Text, c.Advice = e.Again()+", because "+c.Text, c.Advice+e.OrAllow()
	}
	return c
}
