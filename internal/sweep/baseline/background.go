package baseline

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
)

// This file says what a program writes without input, see compare.Background.

// hasUnnamedOutputs reports whether a topic of a service has records that name an input record, and others that do not. A timer may write those.
func hasUnnamedOutputs(s *spec.Spec, r *recording.Recording) bool {
	isNamed := func(record compare.Record) bool {
		inputs, _ := s.Input.Index.Carried(&record)
		return len(inputs) > 0
	}
	isUnnamed := func(record compare.Record) bool { return !isNamed(record) }
	return slices.ContainsFunc(r.Survey.Written, func(topic string) bool {
		return s.MayHaveBackground() && slices.ContainsFunc(r.Outputs[topic], isUnnamed) && slices.ContainsFunc(r.Outputs[topic], isNamed)
	})
}

// BackgroundText says how the sinks are judged to which a program writes without input.
func BackgroundText(sinks []string) string {
	return "the program writes to " + phrase.PlaceList(sinks) + " without any input, so only what has a word of the input is judged there, " +
		"and nothing else that the input causes; turn its timer off to judge all"
}

// describeBackground returns notes about the sinks to which the program writes without input, as with a heartbeat.
// It sets Unjudged to those of them in which the run without faults r has no output for the input.
func (b *Baseline) describeBackground(r *recording.Recording) (notes []note.Note) {
	if !b.Spec.Background.Exists() {
		return nil
	}
	var judged []string
	for _, sink := range b.Spec.Background.Sinks {
		if len(r.Outputs[sink]) > 0 {
			judged = append(judged, sink)
			continue
		}
		b.Unjudged = append(b.Unjudged, sink)
		notes = append(notes, note.Note{Name: note.Background, Text: phrase.PlaceName(sink) + " is not judged: the program writes there without any input, and nothing that stays there has a word of the input"})
	}
	if judged != nil {
		notes = append(notes, note.Note{Name: note.Background, Text: BackgroundText(judged)})
	}
	return notes
}
