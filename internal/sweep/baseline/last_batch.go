package baseline

import (
	"bytes"
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// This file is about a program that writes only full batches, and so never writes the last records of its input.
// A fault may shift its batches. Other records then wait in the end, and the outputs rightly differ from those without faults.

// findLastBatch sets Profile.DependsOnBatches, and corrects Tail for a program that replaces rows. usual is a run without faults.
func (b *Baseline) findLastBatch(snapshots *compare.Snapshots, usual Progress) {
	replaced := b.replacedSinks()
	if writesAlone(snapshots) {
		// The snapshots miss a batch if a second group commits each record at once, while the slow writes of that batch go on.
		b.Profile.DependsOnBatches = len(b.Tail) > 0 && len(replaced) > 0
		return
	}
	b.Profile.DependsOnBatches = !usual.IsSettled()
	if len(replaced) > 0 {
		b.replaced = replaced
		b.Tail = usual.batchTail(b) // leftOut stays, because the Reference is already built without those records
	}
}

// batchTail returns the records that may wait for a full batch: the last ones of their partitions, without an output and without a commit.
// For example, a consumer that writes batches of 5 never writes the last 2 of 12 records.
//
// A commit counts even if another group never commits. Otherwise one filtered record at the end of the input would look like a batch,
// and excuse real losses in every cell.
func (s Progress) batchTail(b *Baseline) map[int]bool {
	index := b.Spec.Input.Index
	unnamed := s.unnamed(index)
	missing, written := withoutOutput(unnamed, index), index.Len()-len(unnamed)
	if len(b.replaced) > 0 {
		// A row names at most the last record that wrote it, and a status such as PAID names none. The commits show the others.
		missing = slices.Sorted(maps.Keys(unnamed))
		written = max(written, s.countCommitted())
	}
	tail, isPast := make(map[int]bool), make(map[trace.Partition]bool)
	for input, at := range slices.Backward(s.Fed) {
		if isPast[at.Partition] {
			continue // the program has passed a later record of the partition
		}
		_, isMissing := slices.BinarySearch(missing, input)
		if isMissing && !s.IsCommitted(input) && !s.IsSkipped(input) {
			tail[input] = true
		} else {
			isPast[at.Partition] = true
		}
	}
	if len(tail) > written {
		return nil // no batch is larger than all that the program has written
	}
	return tail
}

func (s Progress) countCommitted() (n int) {
	for input := range s.Fed {
		if s.IsCommitted(input) {
			n++
		}
	}
	return n
}

// writesAlone reports whether the program writes a record that comes alone. Then its uncommitted records are no last batch.
// For example, a consumer writes each record at once, and commits only every fifth.
// It takes two records in a row, because one may only have filled a batch.
func writesAlone(snapshots *compare.Snapshots) bool {
	written := lists.Filter(snapshots.Singles(), func(record int) bool { return len(snapshots.EffectsOf(record)) > 0 })
	return slices.ContainsFunc(written, func(record int) bool { return slices.Contains(written, record+1) })
}

// replacedSinks returns the sinks whose final rows depend on which records come last. Unlike Profile.Overwritten, it also has those
// that the snapshots cannot judge.
func (b *Baseline) replacedSinks() (sinks []string) {
	if b.Stepwise == nil {
		return nil
	}
	for sink, doubt := range b.Stepwise.Overwritten() {
		if doubt != compare.Polled { // the relay of an outbox changes its rows, and no record does
			sinks = append(sinks, sink)
		}
	}
	if len(sinks) == 0 {
		return nil
	}
	// A trigger may replace the child rows of an order. No statement shows that, so their table has no snapshots, but it names only some records.
	for _, s := range b.Reference.Sinks() {
		if kind, _ := compare.SplitSink(s.Name); kind != compare.TableSink || slices.Contains(b.watched, s.Name) {
			continue
		}
		if !b.IsPolled(s.Name) && s.Traced < b.Spec.Input.Len()-len(b.leftOut) {
			sinks = append(sinks, s.Name)
		}
	}
	return sinks
}

// apartFromTail returns the differences that another last batch cannot explain.
func (m *Shortfall) apartFromTail() (kept []compare.Finding) {
	for _, f := range m.Findings {
		f.Subjects = lists.Filter(f.Subjects, func(s compare.Subject) bool { return !m.tailExplains(f, s) })
		f.Records = len(f.Subjects)
		if f.Records > 0 {
			kept = append(kept, f)
		}
	}
	return kept
}

// tailExplains reports whether a difference may only follow from another last batch.
func (m *Shortfall) tailExplains(f compare.Finding, s compare.Subject) bool {
	if f.Kind == compare.WrongValue || !IsOfOneRecord(s) {
		return true // a sum or a count includes other records
	}
	if !slices.Contains(m.Base.replaced, f.Sink) {
		return false // each record has its own outputs
	}
	if f.IsStale() {
		return false // the snapshots have shown that the program is past every record of the row
	}
	// For example, a price that waits without faults is now written. So no row has the price before it, and that looks lost.
	return f.Kind == compare.Lost && m.mayBeReplacedByTail(s.Input)
}

// mayBeReplacedByTail reports whether a record that waits only without faults may write the same row as an input record.
func (m *Shortfall) mayBeReplacedByTail(input int) bool {
	for last := range m.Base.Tail {
		if !m.tail[last] && m.Base.mayShareRow(last, input) {
			return true
		}
	}
	return false
}

// mayShareRow guesses from their keys whether two input records write the same row, as two events of one customer do.
func (b *Baseline) mayShareRow(x, y int) bool {
	if b.Stepwise.isUnordered {
		return true // rows do not follow the keys
	}
	keyOfX, keyOfY := b.Spec.Input.Records[x].Key, b.Spec.Input.Records[y].Key
	return keyOfX == nil || keyOfY == nil || bytes.Equal(keyOfX, keyOfY)
}
