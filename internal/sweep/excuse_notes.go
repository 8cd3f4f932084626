package sweep

import (
	"fmt"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file puts differences and their excuses into words.

// plainValue matches a value that is safe to print: words, or a number or a date, also after a name.
var plainValue = text.Regexp(`^(?:[\pL_. -]{0,48}\d{0,3}|(?:[\pL_]+=)?[-+$€]?[\d.,:eE+-]+)$`)

// isSecretValue reports whether a wrong value has to stay out of reports. Rows are the user's data, and any longer text in them may be a secret.
func isSecretValue(s compare.Subject) bool {
	maySecret := func(value string) bool {
		return text.IsToken(value) || !text.IsOrdinary(value) && !plainValue().MatchString(value)
	}
	isNamed := text.IsSecretName(s.Field) || text.IsSecretField(s.Field, "") || strings.Contains(strings.ToLower(s.Field), "password")
	return isNamed || maySecret(s.Got) || maySecret(s.Want)
}

// shownValue returns a wrong value, or the right one, for a sentence.
func shownValue(s compare.Subject, value string) string {
	switch {
	case value == "":
		return "empty"
	case value == compare.AnyTime:
		return "another time"
	case s.Excess != 0:
		return value
	}
	return quote(value)
}

// needsNote reports whether only a note shows a difference, because a report lists no problem for it. e may be nil.
func (e *excuse) needsNote(d compare.Difference) bool {
	return e != nil && (e.outcome == "" || e == allowedRepeat && d.Kind == compare.WrongValue)
}

// note returns the note about a difference that does not count.
func (e *excuse) note(d compare.Difference) Note {
	return Note{Name: noteDiffers, Text: fmt.Sprintf("%s differs after a fault, which does not count, because %s", compare.FieldName(d.Sink, d.Field), e.why)}
}

func strayNote(sink string) Note {
	return Note{Name: noteDiffers, Text: placeName(sink) + " gets more after a fault than without, and is not compared"}
}

// undoneNotes returns the note about a unit that is given up or moved, and differs in some sinks. e may be nil.
func (e *excuse) undoneNotes(unit string, sinks ...string) []Note {
	if e == nil || e.outcome != GivenUp && e.outcome != Moved {
		return nil
	}
	n := Note{Name: noteDiffers, Text: fmt.Sprintf("after a fault %s differs in %s, which counts as %s, because %s", unit, placeList(sinks), e.outcome, e.why)}
	if e.outcome == GivenUp {
		n.Name = noteGivenUp
	}
	return []Note{n}
}

// maxDiffers is the number of notes about differences that a result has. The names of fields may be data, as in a map by id.
const maxDiffers = 20

// limitDiffers replaces the notes about differences beyond maxDiffers by their number.
func limitDiffers(notes []Note) (kept []Note) {
	var last Note
	count := 0
	for _, n := range notes {
		if n.Name == noteDiffers {
			count, last = count+1, n
		}
		if n.Name != noteDiffers || count <= maxDiffers {
			kept = append(kept, n)
		}
	}
	if count > maxDiffers {
		last.Text = text.Plural(count-maxDiffers, "more difference does not count", "more differences do not count")
		kept = append(kept, last)
	}
	return kept
}
