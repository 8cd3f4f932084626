package cause

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// This file has the causes of a filter and of a cache in memory. OnlyInMemory has that of a window or a join.

// FilterInMemory returns the cause if a copy of a record changes a sink only after a restart.
func FilterInMemory(sink string) *Cause {
	return &Cause{
		Text: "its copy was dropped, but after a restart a copy had a second effect in " + phrase.SinkName(sink), Mistake: ForgetsIDs,
		Advice: "store the ids of handled events in the same transaction as their work, for example in a table with a unique key or in a state store; or load them at each start",
	}
}

// keptCache returns the cause if a value is wrong although no write is missing or repeated, and a process has written both before and after
// another instance. For example, it adds a payment to the balance that it had read before its partition left. Otherwise it returns nil.
func (e *Evidence) keptCache(run *story.Run) *Cause {
	isValue := e.Finding.Kind == compare.WrongValue || e.IsAggregate
	if !isValue || run == nil || e.Base.Usual == nil || e.Rec.Restarts > 0 || len(e.Rec.FailedCalls)+len(e.Rec.Trace.Failures) > 0 {
		return nil
	}
	writes := run.Changes(recording.WritesTo(e.Finding.Sink, e.Rec.Name))
	if !hasComeBack(writes) || len(writes) != len(e.Base.Usual.Changes(recording.WritesTo(e.Finding.Sink, e.Base.Run))) {
		return nil
	}
	if hasWorked, _ := e.Base.HasWorkedOn(len(e.Rec.Fed), e.Rec.Acts, e.Rec.Name); !hasWorked {
		return nil // a repeat may make up for the missing write
	}
	return &Cause{
		Text: "another value in " + phrase.SinkName(e.Finding.Sink) + ", after partitions had come back from a second instance", Mistake: KeepsCache,
		Because: phrase.Say("no write to " + phrase.SinkName(e.Finding.Sink) + " is missing or repeated, so the program has kept a cache through the rebalance"),
		Advice:  "clear the cache when partitions are revoked or assigned, or read the stored value for each record",
	}
}

// hasComeBack reports whether the process that has made the first write has written again after another one.
func hasComeBack(writes []*trace.Act) bool {
	other := slices.IndexFunc(writes, func(a *trace.Act) bool { return a.Instance == trace.SecondInstance })
	return other > 0 && slices.ContainsFunc(writes[other:], func(a *trace.Act) bool { return a.Life == writes[0].Life })
}
