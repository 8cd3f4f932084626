package plan

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// This file guesses from a run without faults which cells will break. The guess decides only their order.

// Suspects reports whether a trial kills a process between a promise and the write that keeps it. A promise is a commit of offsets, a
// response, or an earlier write outside a transaction.
func Suspects(b *baseline.Baseline, t trial.Trial) bool {
	if t.Fault != cell.Kill || b.Program == spec.Ends {
		return false
	}
	if b.Program == spec.Application {
		process := max(0, slices.Index(b.Spec.InstanceNames(), t.Process)) // the first, if the cell names none
		return suspectsInApplication(b.App, t, trace.InstanceOf(process))
	}
	return t.IsFirst() && suspectsInService(b, t)
}

// suspectsInService guesses whether a kill breaks a service, from the path of its first record with an effect.
func suspectsInService(b *baseline.Baseline, t trial.Trial) bool {
	record := b.Profile.Leading
	if b.Usual == nil || record >= len(b.UsualFed) {
		return false
	}
	at := b.UsualFed[record]
	path := b.Usual.Follow(story.Record{Input: record, Partition: at.Partition, Offset: at.Offset}, func(*trace.Act) bool { return true })

	// If the service commits before its write, a kill between the two loses the record.
	isBeforeProduce := t.API == "produce" && t.Phase == cell.Before
	isAfterCommit := t.IsAtCommit() && t.Phase == cell.After
	if path.CommitsEarly() && (isBeforeProduce || isAfterCommit) {
		return true
	}
	// If it makes two writes that are not in one transaction, a kill at a call may part them.
	writes := lists.Filter(path.Steps, func(s story.Step) bool { return s.Role == story.Request && isLasting(*s.Act) })
	isAtCall := t.Point.Dependency != ""
	return len(writes) > 1 && isAtCall
}

// isLasting reports whether an act is a write that survives a kill just after it. A commit of offsets does not count.
func isLasting(a trace.Act) bool {
	if !a.Writes || a.Kind == trace.Committed {
		return false
	}
	isOutsideTxn := a.Txn == ""
	return isOutsideTxn || a.Txn == trace.Commits
}

// suspectsInApplication reports whether a trial kills an instance just before a write that the application has promised already.
func suspectsInApplication(a *baseline.Application, t trial.Trial, instance int) bool {
	acts := recording.ActsOf(a.Usual, t.RequestIndex)
	isOwnWrite := func(act trace.Act) bool { return act.Instance == instance && isLasting(act) }
	at := slices.IndexFunc(acts, func(act trace.Act) bool { return isOwnWrite(act) && isHitBy(act, t) })
	if at < 0 || t.Phase != cell.Before {
		return false
	}
	earlier := acts[:at]
	isPlainCommit := func(act trace.Act) bool {
		return act.Kind == trace.Committed && act.Instance == instance && act.Txn == ""
	}
	if slices.ContainsFunc(earlier, isPlainCommit) {
		return true // a consumer commits its offset before its write
	}
	if slices.ContainsFunc(earlier, func(act trace.Act) bool { return act.Writes && a.MayBeRelays(act) }) {
		return false // an outbox has the work, so a relay can finish it
	}
	if slices.ContainsFunc(earlier, isOwnWrite) {
		return true // the kill parts two writes, such as an INSERT and its Produce
	}
	hasResponded := slices.ContainsFunc(earlier, func(act trace.Act) bool { return act.Kind == trace.Responded })
	return hasResponded && !baseline.IsByConsumer(acts, at) // a handler responds before its write
}

// isHitBy reports whether a trial's fault is at a Produce or a call like an act.
func isHitBy(act trace.Act, t trial.Trial) bool {
	if act.Kind == trace.Written {
		return t.API == "produce"
	}
	return act.Kind == trace.Called && act.Text == t.CallText()
}
