package play

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
)

// This file lets the record of a request wait for its consumer. The wait ends as soon as the record is written, so a response that
// needs the consumer's work still comes.

// KeepDown stops the consumer until the next request has written its record. The process has run once, because others may need its
// migrations. Its groups are deleted, because a client may commit its position without any record.
func (q *RequestPlayer) KeepDown() {
	s := q.Stage
	v := s.Snapshot()
	s.Target.Kill()
	q.bury(s.Target, 0)
	for _, m := range v.Current(s.Target.Number).Members {
		if !slices.ContainsFunc(v.Commits, func(c trace.Commit) bool { return c.Group == m.Group }) {
			s.Kafka.DeleteGroup(m.Group)
		}
	}
	q.afterSend = func() {
		if !q.awaitRecord(v) {
			q.Abandon("no record is written while the process is down")
			return
		}
		q.Note(trace.Disturbed, "the record waits, and the group has no commit")
		q.Reach()
		s.Target.Start()
	}
}

// awaitRecord waits until the application has written more to the topics of the trial than in a snapshot, and reports whether it has.
func (q *RequestPlayer) awaitRecord(before *stage.Snapshot) bool {
	isWritten := func(v *stage.Snapshot) bool {
		for at, end := range v.Written {
			if end > before.Written[at] && slices.Contains(q.Trial.Topics, q.Stage.Outputs.PlainName(at.Topic)) {
				return true
			}
		}
		return false
	}
	v := q.AwaitFor(q.Base.Pace.StallTime(q.Spec.Timers, true), isWritten)
	q.Stage.Sleep(q.Spec.Timers.Wave) // for the rest of its records, and the end of their transaction
	return isWritten(v)
}

// runAfterSend calls afterSend once.
func (q *RequestPlayer) runAfterSend() {
	if act := q.afterSend; act != nil {
		q.afterSend = nil
		act()
	}
}
