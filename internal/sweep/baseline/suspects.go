package baseline

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/story"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// This file guesses from a run without faults which cells will break. The guess decides only their order.

// Suspects reports whether a trial kills a process between a promise and the write that keeps it. A promise is a commit of offsets, a
// response, or an earlier write outside a transaction.
func (b *Baseline) Suspects(t cell.Trial) bool {
	switch {
	case t.Fault != cell.Kill || b.Program == spec.Ends:
		return false
	case b.Program == spec.Application:
		return b.App.suspects(t, stage.NumberOf(max(0, slices.Index(b.Spec.InstanceNames(), t.Process))))
	case b.Usual == nil || b.Profile.Leading >= len(b.UsualFed) || !t.IsFirst():
		return false
	}
	at := b.UsualFed[b.Profile.Leading]
	path := b.Usual.Follow(story.Record{Input: b.Profile.Leading, Partition: at.Partition, Offset: at.Offset}, func(*trace.Act) bool { return true })
	writes := len(slices.DeleteFunc(slices.Clone(path.Steps), func(s story.Step) bool { return s.Role != story.Request || !isLasting(*s.Act) }))
	isBeforeWrite, isAfterCall := t.API == "produce" && t.Phase == cell.Before, t.Point.Dependency != ""
	return path.CommitsEarly() && (isBeforeWrite || t.IsAtCommit() && t.Phase == cell.After) || writes > 1 && isAfterCall
}

// isLasting reports whether a write survives a kill just after it.
func isLasting(a trace.Act) bool {
	return a.Kind != trace.Committed && a.Writes && (a.Txn == "" || a.Txn == trace.Commits)
}

func (a *Application) suspects(t cell.Trial, instance int) bool {
	acts := recording.ActsOf(a.Usual, t.RequestIndex)
	isOwnWrite := func(act trace.Act) bool { return act.Instance == instance && isLasting(act) }
	at := slices.IndexFunc(acts, func(act trace.Act) bool {
		return isOwnWrite(act) && (t.API == "produce" && act.Kind == trace.Written || act.Kind == trace.Called && act.Text == t.CallText())
	})
	if at < 0 || t.Phase != cell.Before {
		return false
	}
	isQueued := func(act trace.Act) bool { return act.Writes && a.mayBeRelays(act) }
	isPromise := func(act trace.Act) bool {
		return isOwnWrite(act) || act.Kind == trace.Responded && !IsByConsumer(acts, at)
	}
	isCommit := func(act trace.Act) bool {
		return act.Kind == trace.Committed && act.Instance == instance && act.Txn == ""
	}
	return slices.ContainsFunc(acts[:at], isCommit) || slices.ContainsFunc(acts[:at], isPromise) && !slices.ContainsFunc(acts[:at], isQueued)
}
