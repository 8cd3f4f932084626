package baseline

import (
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
)

// This file is about a program that writes only full batches, and so never writes the last records of its input.

// findLastBatch sets Profile.DependsOnBatches, and corrects Tail for a program that replaces rows. usual is a run without faults.
func (b *Baseline) findLastBatch(snapshots *compare.Snapshots, usual recording.Progress) {
	replaced := b.replacedSinks()
	if snapshots.WritesAlone() { // such as a consumer that commits only every fifth record
		// The snapshots miss a batch if a second group commits each record at once, while the slow writes of that batch go on.
		b.Profile.DependsOnBatches = len(b.Tail) > 0 && len(replaced) > 0
		return
	}
	b.Profile.DependsOnBatches = !usual.IsSettled()
	if len(replaced) > 0 {
		b.replaced = replaced
		b.Tail = b.TailOf(usual) // leftOut stays, because the Reference is already built without those records
	}
}

// TailOf returns the records that may wait for a full batch: the last ones of their partitions, without an output and without a commit.
// For example, a consumer that writes batches of 5 never writes the last 2 of 12 records.
//
// A commit counts even if another group never commits. Otherwise one filtered record at the end of the input would look like a batch,
// and excuse real losses in every cell.
func (b *Baseline) TailOf(s recording.Progress) map[int]bool {
	index := b.Spec.Input.Index
	unnamed := unnamedIn(s, index)
	missing, written := withoutOutput(unnamed, index), index.Len()-len(unnamed)
	if len(b.replaced) > 0 {
		// A row names at most the last record that wrote it, and a status such as PAID names none. The commits show the others.
		missing = slices.Sorted(maps.Keys(unnamed))
		written = max(written, countCommitted(s))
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

// CountWaiting returns how many records of TailOf have an output without faults.
func (b *Baseline) CountWaiting(s recording.Progress) (n int) {
	if s.InputEnd > 0 {
		s.Fed = s.Fed[:s.InputEnd]
	}
	sinks := b.SinksByRecord()
	for input := range b.TailOf(s) {
		if len(sinks[input]) > 0 {
			n++
		}
	}
	return n
}

// BeforeLastOutput returns the number of records before the last one that has an output without faults.
// If all batches of the whole input are full, then the last batch of those records lacks one.
func (b *Baseline) BeforeLastOutput() int {
	for input, sinks := range slices.Backward(b.SinksByRecord()) {
		if len(sinks) > 0 {
			return input
		}
	}
	return 0
}

func countCommitted(s recording.Progress) (n int) {
	for input := range s.Fed {
		if s.IsCommitted(input) {
			n++
		}
	}
	return n
}

// ReplacesRowsIn reports whether the program waits for full batches, and the final rows of a sink depend on which records come last.
func (b *Baseline) ReplacesRowsIn(sink string) bool { return slices.Contains(b.replaced, sink) }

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

// unnamedIn returns the input records that no output names.
func unnamedIn(s recording.Progress, x *compare.Index) map[int]bool {
	none := make(map[int]bool)
	for _, input := range x.Trace(s.Outputs).None {
		none[input] = true
	}
	return none
}

// withoutOutput returns the unnamed records that seem to have no output, sorted.
// It skips a topic none of whose records is named, such as the table of a join.
func withoutOutput(unnamed map[int]bool, x *compare.Index) []int {
	hasNamedRecord := make(map[string]bool) // by topic
	for i := range x.Len() {
		if !unnamed[i] {
			hasNamedRecord[x.Input(i).Topic] = true
		}
	}
	return lists.Filter(slices.Sorted(maps.Keys(unnamed)), func(i int) bool { return hasNamedRecord[x.Input(i).Topic] })
}
