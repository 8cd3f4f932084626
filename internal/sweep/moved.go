package sweep

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file has the notes about good records that end among the dead letters.

// lateMoveNotes names the sinks to which a run has moved records that arrived after its fault was over.
func lateMoveNotes(r *Recording, findings []compare.Finding) (notes []Note) {
	over := r.endOfFault()
	isLate := func(s compare.Subject) bool { return isNamed(s) && s.Input < len(r.FedAt) && r.FedAt[s.Input] > over }
	for _, f := range findings {
		if f.Kind == compare.Moved && slices.ContainsFunc(f.Subjects, isLate) {
			notes = append(notes, Note{
				Name: noteMoved, Text: "records that arrive after a fault is over still go to " + sinkName(f.Holder.Sink) + ": does the program connect again?",
			})
		}
	}
	return notes
}

// endOfFault returns the time in the timeline at which the program has last met a fault.
func (r *Recording) endOfFault() (seconds float64) {
	for _, a := range r.Acts {
		if a.Fault != "" || a.Kind == trace.Disturbed {
			seconds = max(seconds, a.Ended)
		}
	}
	return seconds
}

// movedNotes names the cells in which a record is moved.
func movedNotes(cells []CellResult) []Note {
	var names []string
	for _, c := range cells {
		if slices.ContainsFunc(c.Problems, func(p Problem) bool { return p.Outcome == Moved }) {
			names = append(names, c.Name())
		}
	}
	switch len(names) {
	case 0:
		return nil
	case 1:
		return []Note{{Name: noteMoved, Text: "good records are moved in " + names[0]}}
	}
	return []Note{{Name: noteMoved, Text: "good records are moved in " + names[0] + " and " + text.Plural(len(names)-1, "other cell")}}
}
