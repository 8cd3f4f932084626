package judge

import (
	"fmt"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file puts differences and their excuses into words.

// needsNote reports whether an excused difference needs a note, because a report lists no problem for it. e may be nil.
func (e *excuse) needsNote(d compare.Difference) bool {
	if e == allowedRepeat {
		return d.Kind == compare.WrongValue // such as a balance that an allowed duplicate has raised
	}
	return e != nil && e.isOnlyNote()
}

// note returns the note about a difference that does not count.
func (e *excuse) note(d compare.Difference) note.Note {
	what := compare.FieldName(d.Sink, d.Field)
	if d.Field == "" { // a whole record or row differs
		what = phrase.PlaceName(d.Sink)
	}
	return note.Note{Name: note.Differs, Text: fmt.Sprintf("%s differs after a fault, which does not count, because %s", what, e.why)}
}

// undoneNotes returns the note that a record or request is given up or moved, and therefore differs in the sinks. e may be nil.
func (e *excuse) undoneNotes(unit string, sinks ...string) []note.Note {
	if e == nil {
		return nil
	}
	var n note.Note
	switch e.outcome {
	case cell.GivenUp:
		n.Name = note.GivenUp
	case cell.Moved:
		n.Name = note.Differs
	default:
		return nil
	}
	n.Text = fmt.Sprintf("after a fault %s differs in %s, which counts as %s, because %s", unit, phrase.PlaceList(sinks), e.outcome, e.why)
	return []note.Note{n}
}

// maxDiffers is the number of notes about differences that a result has. The names of fields may be data, as in a map by id.
const maxDiffers = 20

// LimitDiffers replaces the notes about differences beyond maxDiffers by their number.
func LimitDiffers(notes []note.Note) (kept []note.Note) {
	var last note.Note
	count := 0
	for _, n := range notes {
		if n.Name == note.Differs {
			count, last = count+1, n
		}
		if n.Name != note.Differs || count <= maxDiffers {
			kept = append(kept, n)
		}
	}
	if count > maxDiffers {
		last.Text = text.Plural(count-maxDiffers, "more difference does not count", "more differences do not count")
		kept = append(kept, last)
	}
	return kept
}
