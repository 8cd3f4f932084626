package baseline

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// A FailingWrite is a call that never succeeds, even without faults, such as an INSERT whose migration is missing. No cell can break there.
type FailingWrite struct{ Text, Process, Error string }

// Note returns the note about it.
func (w FailingWrite) Note() note.Note {
	return note.Note{Name: note.FailingCall, Text: fmt.Sprintf("even without faults %s of %s always gets %s", phrase.Quote(w.Text), phrase.NameOf(w.Process), w.Error)}
}

// findWrites sets WrittenDependencies and FailingWrites. It skips the start of a run, where a CREATE TABLE may rightly fail each time.
func (b *Baseline) findWrites(x, y *recording.Recording) {
	b.WrittenDependencies = lists.Filter(b.Spec.DependencyNames(), isWrittenIn(recording.ActsAtWork(x)))
	b.FailingWrites = failingWrites(recording.ActsAtWork(x), recording.ActsAtWork(y))
	for _, w := range b.FailingWrites {
		b.Notes = append(b.Notes, w.Note())
	}
}

// failingWrites returns the writes that fail in both runs, and succeed in neither.
func failingWrites(x, y []trace.Act) (all []FailingWrite) {
	type call struct {
		instance int
		shape    string
	}
	succeeds, failsInY, isListed := map[call]bool{}, map[call]bool{}, map[call]bool{}
	for i, a := range slices.Concat(x, y) {
		c := call{a.Instance, a.Shape}
		succeeds[c] = succeeds[c] || a.Error == "" || isConflict(a.Error)
		failsInY[c] = failsInY[c] || i >= len(x)
	}
	for _, a := range x {
		c := call{a.Instance, a.Shape}
		if a.Kind == trace.Called && a.Writes && !succeeds[c] && failsInY[c] && !isListed[c] {
			all, isListed[c] = append(all, FailingWrite{Text: a.Text, Process: a.Process, Error: a.Error}), true
		}
	}
	return all[:min(len(all), phrase.MaxListed)]
}

// isConflict reports whether an error says that the row exists. A program may expect that, and then update the row.
func isConflict(err string) bool {
	return strings.HasSuffix(err, " 23505") || strings.Contains(err, " 1062")
}

// IsNewFailure reports whether a call has failed, and does not without faults, as an INSERT may that is followed by an UPDATE.
func (b *Baseline) IsNewFailure(a trace.Act) bool {
	if a.Kind != trace.Called || a.Error == "" {
		return false
	}
	return !slices.ContainsFunc(b.usualActs, func(usual trace.Act) bool { return usual.Shape == a.Shape && usual.Error == a.Error })
}

func isWrittenIn(acts []trace.Act) func(dependency string) bool {
	return func(dependency string) bool {
		return slices.ContainsFunc(acts, func(a trace.Act) bool { return a.Dependency == dependency && a.Writes && a.Applied })
	}
}
