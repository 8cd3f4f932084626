package judge

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
)

// This file has the notes about good records that end among the dead letters.

// lateMoveNotes names the sinks to which a run has moved records that arrived after its fault was over.
func lateMoveNotes(r *recording.Recording, findings []compare.Finding) (notes []note.Note) {
	over := r.EndOfFault()
	isLate := func(s compare.Subject) bool {
		return compare.IsOfOneRecord(s) && s.Input < len(r.FedAt) && r.FedAt[s.Input] > over
	}
	for _, f := range findings {
		if f.Kind == compare.Moved && slices.ContainsFunc(f.Subjects, isLate) {
			notes = append(notes, note.Note{
				Name: note.Moved, Text: "records that arrive after a fault is over still go to " + phrase.SinkName(f.Holder.Sink) + ": does the program connect again?",
			})
		}
	}
	return notes
}
