package judge

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/state"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// This file judges a topic of an application that has the same record again. Even a correct relay resends after a crash, so that is only
// a note, unless nothing but the setting of a producer has caused it.

// isToleratedRepeat reports whether a topic has the same record again, and the user has not forbidden that.
func (end *endState) isToleratedRepeat(d state.Difference) bool {
	return d.Kind == state.Repeated && end.Tolerates(d)
}

// toleratedRepeats returns one difference for each such topic.
func (end *endState) toleratedRepeats() []state.Difference {
	return lists.Filter(state.Merge(end.best.Differences), end.isToleratedRepeat)
}

// isAvoidable reports whether a producer without idempotence has repeated a record, in a topic whose readers need not expect repeats.
func (end *endState) isAvoidable(d state.Difference) bool {
	switch {
	case !end.wasResentByClient(d.Sink), end.base.AllowsDuplicates(d.Sink):
		return false
	case slices.ContainsFunc(end.Usual.Acts, func(a trace.Act) bool { return recording.Delivers(&a, d.Sink, end.Usual.Name) }):
		return false // the sweep sees a consumer, whose own outputs show whether it drops the repeat
	}
	for request := range end.Requests {
		if slices.Contains(end.Effects[request], d.Sink) && end.repeatsAfterKill(request, d.Sink) {
			return false
		}
	}
	return true
}

func (end *endState) senderOf(topic string) trace.Topic {
	return end.rec.Trace.Topics[naming.InRun(topic, end.rec.Name)]
}

// wasResentByClient reports whether the fault has hidden from a producer without idempotence that its batch is stored.
func (end *endState) wasResentByClient(topic string) bool {
	return end.rules.Class == cell.ClassFailure && end.rec.HasHiddenWrite(topic)
}

// repeatsAfterKill reports whether a kill right after the send of a request makes the application send again. That follows from
// the run without faults, so that the result does not depend on which other cells have run.
func (end *endState) repeatsAfterKill(request int, topic string) bool {
	if w := end.writerOf(request, topic); w.isRelay || w.isConsumer {
		return true
	}
	return end.Requests[request].HasKey || end.base.Spec.Retry // the caller sends the request again
}

// avoidableRepeats returns a problem for each topic for which isAvoidable holds.
func (end *endState) avoidableRepeats() (all []Problem) {
	for _, d := range lists.Filter(end.toleratedRepeats(), end.isAvoidable) {
		request, _ := end.inFlowOrder([]state.Difference{d})
		sender := end.senderOf(d.Sink)
		advice := verdict.IdempotenceAdvice(sender.Software, sender.Client, sender.WeakAcks) +
			"; if the readers drop repeats, use --expect " + text.ShellWord(phrase.UserName(d.Sink)+"=at-least-once")
		cure := end.writerOf(request, d.Sink).cure(cause.Resends, advice)
		all = append(all, end.problem(cell.Duplicated, request, d, ", and it is more than once in "+phrase.PlaceName(d.Sink), cure))
	}
	return all
}

// notesOfRepeats returns a note for each other topic with a repeat.
func (end *endState) notesOfRepeats() (all []note.Note) {
	for _, d := range end.toleratedRepeats() {
		if !end.isAvoidable(d) {
			all = append(all, note.OfRepeat(d.Sink, end.wasResentByClient(d.Sink)))
		}
	}
	return all
}
