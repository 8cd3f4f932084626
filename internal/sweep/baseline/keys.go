package baseline

import (
	"fmt"
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
)

// This file follows the keys of Redis in a program that has other outputs. They are often a cache, so a difference is only a note.

// findOtherKeys keeps the tables that are the same after both runs without faults.
func (b *Baseline) findOtherKeys(x, y *recording.Recording) {
	b.otherKeys = map[string][]string{}
	for _, sink := range slices.Sorted(maps.Keys(x.OtherKeys)) {
		rows := x.OtherKeys[sink]
		b.OtherKeys = append(b.OtherKeys, phrase.UserName(sink))
		if usual := sortedRows(rows); x != y && slices.Equal(usual, sortedRows(y.OtherKeys[sink])) {
			b.otherKeys[sink] = usual
		}
	}
}

// ChangedKeys returns the sinks among those that a run has left in another state.
func (b *Baseline) ChangedKeys(r *recording.Recording) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(b.otherKeys)), func(sink string) bool {
		return slices.Equal(b.otherKeys[sink], sortedRows(r.OtherKeys[sink]))
	})
}

func sortedRows(rows []compare.Record) (texts []string) {
	for _, row := range rows {
		texts = append(texts, fmt.Sprintf("%q", row.Headers))
	}
	slices.Sort(texts)
	return texts
}
