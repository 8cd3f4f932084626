package note

import (
	"fmt"
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/httpfile"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file finds the parts of an application that do not work even without faults. No cell can break there, so a pass says nothing about them.

// OfRequests returns what the user should know about the requests of a run without faults.
func OfRequests(s *spec.Spec, r *recording.Recording) []Note {
	return slices.Concat(idleNotes(s, recording.ActsAtWork(r), r.Survey.HasTopics), unwrittenNotes(s, r))
}

// idleNotes names the processes that do nothing for any request. It skips a process without a connection to the broker, such as a gateway.
func idleNotes(s *spec.Spec, acts []trace.Act, hasTopics bool) (notes []Note) {
	advice := "if it starts before its topic exists, create that with --topic"
	if hasTopics {
		advice = "is its topic among those that you create, and is it ready when it has connected?"
	}
	for i, name := range s.InstanceNames() {
		isOwn := func(a trace.Act) bool {
			return a.Instance == trace.InstanceOf(i) && a.Request != "" && a.Kind != trace.Joined
		}
		if s.ProcessCount() > 1 && s.Habits[name].Broker && !slices.ContainsFunc(acts, isOwn) {
			notes = append(notes, Note{Name: Idle, Text: name + " does nothing for any request, so it gets no fault: " + advice})
		}
	}
	return notes
}

// unwrittenNotes names the topics that a process reads, and that get no record.
func unwrittenNotes(s *spec.Spec, r *recording.Recording) (notes []Note) {
	for _, name := range slices.Sorted(maps.Keys(s.Habits)) {
		isKnown := func(topic string) bool {
			return slices.Contains(slices.Concat(r.Survey.Written, r.Survey.Skipped, r.Survey.Empty), topic) || naming.MayStayEmpty(topic)
		}
		if empty := slices.DeleteFunc(slices.Clone(s.Habits[name].Topics), isKnown); len(empty) > 0 {
			notes = append(notes, Note{Name: EmptyTopic, Text: fmt.Sprintf("%s reads %s, which no request writes to: does a send fail unnoticed?", phrase.NameOf(name), phrase.TopicList(empty))})
		}
	}
	return notes
}

// OfResponses names the responses of a cell that have a good status and confirm nothing.
func OfResponses(requests []httpfile.Request, exchanges []recording.Exchange) (notes []Note) {
	for i, x := range exchanges {
		if x.Denial != "" {
			notes = text.AppendNew(notes, Note{Name: NoConfirmation, Text: fmt.Sprintf(
				"after a fault %s gets %d, but %s. That counts as an error, so the request may have no effect: check that this response does not promise the work",
				requests[i].Route, x.Status, x.Denial)})
		}
	}
	return notes
}
