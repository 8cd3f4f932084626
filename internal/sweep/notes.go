package sweep

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/text"
)

// The names of notes.
const (
	noteUnserved     = "unserved"
	noteUnknownTopic = "unknown-topic"
	noteEmptyTopic   = "empty-topic"
	noteUncommitted  = "uncommitted"
	noteBlocked      = "blocked"
	noteStale        = "stale"
	noteTeardown     = "teardown"
	noteBypass       = "bypass"
	noteOutside      = "outside-clone"
	noteTwice        = "twice"
	noteNewTopic     = "new-topic"
	noteRepeated     = "repeated"
	noteGivenUp      = "given-up"
	noteStillFailing = "still-failing"
	noteIdle         = "idle"
	noteFailingCall  = "failing-call"
	noteMoved        = string(Moved)
	noteDoubled      = "doubled"
	noteRegistry     = "registry"
	noteUndecided    = string(Undecided) // only if it is forbidden

	noteDiffers        = "differs"
	noteNoEffect       = "no-effect"
	noteNoConfirmation = "no-confirmation"
)

// IsBypass reports whether a note says that the program reaches something outside the sweep.
func (n Note) IsBypass() bool { return n.Name == noteBypass }

// NoteNames lists the notes that can be forbidden.
var NoteNames = []string{
	noteUnserved, noteUnknownTopic, noteEmptyTopic, noteUncommitted, noteBlocked, noteStale, noteTeardown, noteBypass, noteTwice, noteNewTopic, noteUndecided,
	noteRepeated, noteGivenUp, noteStillFailing, noteIdle, noteFailingCall, noteMoved, noteDoubled, noteRegistry, noteOutside,
	noteNoEffect, noteNoConfirmation, noteDiffers,
}

// notesOf returns what the user should know about two runs without faults.
func notesOf(service bool, a, b *Recording) (notes []Note) {
	add := func(name, format string, args ...any) {
		notes = appendNew(notes, Note{Name: name, Text: fmt.Sprintf(format, args...)})
	}
	for _, sentence := range slices.Concat(a.Survey.Unserved, b.Survey.Unserved) {
		add(noteUnserved, "%s", sentence)
	}
	if topics := a.Survey.Unknown; len(topics) > 0 {
		add(noteUnknownTopic, "the program asks for %s, which does not exist: create it with --topic", topicList(topics))
	}
	if topics := a.Survey.Empty; len(topics) > 0 {
		add(noteEmptyTopic, "%s stays empty: does the input reach all of the program, or do outputs come late (--wait)?", topicList(topics))
	}
	if behind := uncommitted(a); service && behind != "" && uncommitted(b) != "" {
		add(noteUncommitted, "even without faults the group has not committed the end of its input: %s; unless the program stores its position itself or waits for a full batch, each restart repeats work", behind)
	}
	if a.Survey.Replays || b.Survey.Replays {
		add(noteUncommitted, "the program has no group, and reads its whole input again at each start")
	}
	for _, sentence := range slices.Concat(a.Bypasses, b.Bypasses) {
		add(noteBypass, "%s", sentence)
	}
	return slices.Concat(notes, teardownNote(a), teardownNote(b))
}

// registryNote warns if the input has the ids of the run's own registry, and the program asks another one for their schemas.
func (s *Spec) registryNote() []Note {
	isReplaced := slices.ContainsFunc(s.specs, func(d dependency.Spec) bool { return d.Name == stage.RegistryVariable })
	if !isReplaced || len(s.framed) == 0 {
		return nil
	}
	return []Note{{Name: noteRegistry, Text: fmt.Sprintf(
		"the input in %s has the schema ids of Fencepost's registry, but the program asks your registry, where these ids may mean other schemas: "+
			"leave out --dependency %s, or replace --schema with an export that has your ids",
		topicList(s.framed), stage.RegistryVariable)}}
}

// newSinkNotes names the topics and tables that get records only with a fault, unless records were moved there.
func newSinkNotes(sinks []string, findings []compare.Finding) (notes []Note) {
	for _, sink := range sinks {
		switch {
		case slices.ContainsFunc(findings, func(f compare.Finding) bool { return f.Holder.Sink == sink }):
		case isTopic(sink):
			notes = append(notes, Note{Name: noteNewTopic, Text: "topic " + quote(sink) + " gets records only with a fault, so they are not compared"})
		default:
			notes = append(notes, strayNote(sink))
		}
	}
	return notes
}

// teardownNote returns the error of a run's Teardown, if it has one.
func teardownNote(r *Recording) []Note {
	if r.Teardown == "" {
		return nil
	}
	return []Note{{Name: noteTeardown, Text: strings.Join(strings.Fields(r.Teardown), " ")}}
}

// maxListed is the number of topics that a note names.
const maxListed = 5

func topicList(topics []string) string {
	var names []string
	for _, topic := range topics[:min(len(topics), maxListed)] {
		names = append(names, quote(topic))
	}
	if more := len(topics) - maxListed; more > 0 {
		names = append(names, fmt.Sprint(more, " more"))
	}
	return "topic " + text.JoinAnd(names)
}

// uncommitted describes the first partition whose end a group has not committed, or returns "".
func uncommitted(r *Recording) string {
	ends := map[string]int{} // the last input record, by partition
	for i, at := range r.Fed {
		ends[at.Partition.String()] = i
	}
	for _, name := range slices.Sorted(maps.Keys(ends)) {
		at := r.Fed[ends[name]]
		switch committed := r.Trace.Inputs[at.Partition].Committed; {
		case r.standing().isCommitted(ends[name]) || len(r.Trace.Groups)+len(r.Trace.Commits) == 0:
		case committed == 0:
			return plainName(name, r.Name) + " has no commit"
		case committed == at.Offset:
			return fmt.Sprintf("%s is committed at %d, the offset of its last record and not the next one", plainName(name, r.Name), committed)
		default:
			return fmt.Sprintf("%s is committed at %d of %d", plainName(name, r.Name), committed, at.Offset+1)
		}
	}
	return ""
}
