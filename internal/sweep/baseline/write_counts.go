package baseline

import (
	"maps"

	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
)

// This file counts the rows that each statement changes in a table. That shows whether work is repeated or missing, also if no statement names its record.

// writeCounts has the number of changed rows, by the shape of the statement.
type writeCounts map[string]int

func countWrites(run *story.Run, sink, runName string) writeCounts {
	counts := writeCounts{}
	for _, a := range run.Changes(recording.WritesTo(sink, runName)) {
		if a.Rows == nil && len(a.Inputs)+len(a.Numbers)+len(a.Shared) == 0 {
			continue // such as CREATE TABLE IF NOT EXISTS at each start
		}
		counts[a.Shape] += a.ChangedRows()
	}
	return counts
}

// findWriteCounts keeps the counts on which both runs without faults agree. They disagree if, for example, the program writes one sum for each poll.
func (b *Baseline) findWriteCounts(second *recording.Recording) {
	other := story.NewRun(second.Acts, &second.Trace)
	if b.Usual == nil || other == nil {
		return
	}
	b.writeCounts = map[string]writeCounts{}
	for _, sink := range b.Survey.WrittenTables {
		if b.PollsWriteTo(sink) {
			continue // the trace omits writes on a timer
		}
		if counts := countWrites(b.Usual, sink, b.Run); maps.Equal(counts, countWrites(other, sink, second.Name)) {
			b.writeCounts[sink] = counts
		}
	}
}

// A WriteDiff says how the writes to a table differ from those without faults. Only writes that have taken effect count.
type WriteDiff struct {
	IsKnown         bool
	Missing, Extra  int  // changes of rows
	HasNewStatement bool // which has no effect without faults
}

// HasNoExtra reports whether it is known that no statement has changed more rows than without faults.
func (d WriteDiff) HasNoExtra() bool { return d.IsKnown && d.Extra == 0 }

// OnlyLacks reports whether it is known that writes are missing, and that none is extra.
func (d WriteDiff) OnlyLacks() bool { return d.HasNoExtra() && d.Missing > 0 }

// CompareWrites compares the writes to a sink. run has the acts of r, and may be nil.
func (b *Baseline) CompareWrites(r *recording.Recording, run *story.Run, sink string) WriteDiff {
	usual := b.writeCounts[sink]
	if run == nil || len(usual) == 0 {
		return WriteDiff{}
	}
	if r.InputEnd > 0 || r.Ending != recording.Completed {
		return WriteDiff{} // the records that the run has not come to would make up for a repeat
	}
	d, got := WriteDiff{IsKnown: true}, countWrites(run, sink, r.Name)
	for shape, n := range usual {
		d.Missing += max(0, n-got[shape])
	}
	for shape, n := range got {
		d.Extra += max(0, n-usual[shape])
		d.HasNewStatement = d.HasNewStatement || usual[shape] == 0
	}
	return d
}
