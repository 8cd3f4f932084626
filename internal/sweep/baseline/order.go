package baseline

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
)

// describeOrder handles the outputs that are out of order even without faults. In a topic, an order that differs between the runs, as with a pool of
// workers, sets HasDisorder and so breaks a cell. Any other disorder gets a note.
func (b *Baseline) describeOrder() {
	hasOrder := slices.ContainsFunc(b.Reference.Sinks(), func(s compare.Sink) bool { return s.Ordered > 0 })
	for _, d := range b.Reference.Disorders() {
		if d.IsBug() {
			b.Profile.HasDisorder = true
			continue
		}
		where := "in " + phrase.PlaceName(d.Sink) + ", in the same way in both runs"
		if phrase.IsTable(d.Sink) {
			where = "in the serial column of " + phrase.PlaceName(d.Sink)
		}
		records := phrase.RecordsText(b.Spec.Input.Index, &d.Finding)
		b.Notes = append(b.Notes, note.Note{Name: note.Order, Text: "even without faults, the records of a key are out of order " + where + ": " + records})
	}
	b.Profile.IsOrdered = b.Survey.Ordered
	b.Profile.ChecksOrder = hasOrder || b.Profile.HasDisorder
}
