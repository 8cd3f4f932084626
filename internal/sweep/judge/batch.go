package judge

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// This file tells a program that waits for a full batch from one that is blocked. Both leave their last records unwritten and uncommitted.

// doubtAboutBatch returns a doubt if the records that a sink lacks may only wait for more input, or nil.
func doubtAboutBatch(short *shortfall.Shortfall, r *recording.Recording, sink string, goal pace.Goal) *doubt {
	if r.Ending == recording.Completed {
		if goal == pace.PastBadRecord && writesLoneRecord(r, sink) {
			return nil
		}
		return &unfilledBatch
	}
	if r.Ending != recording.Stuck || r.Restarts > 0 {
		return nil
	}
	// For example, the program writes one summary of every four records, and counts the bad record too. Then the last summary is never full.
	isPastBadRecord := r.BehindBad != nil && short.IsCommitted(*r.BehindBad)
	if isPastBadRecord && joinsRecords(short, sink) {
		return &shiftedBatch
	}
	return nil
}

// joinsRecords reports whether, without faults, an output in a sink names several records of the input.
func joinsRecords(short *shortfall.Shortfall, sink string) bool {
	joins := func(s compare.Sink) bool { return s.Name == sink && s.Records < s.Traced }
	return short.Base.Words != nil && slices.ContainsFunc(short.Base.Words.Sinks(), joins)
}

// writesLoneRecord reports whether the program has written its first record to a sink before it fetched another. So it waits for no full batch.
func writesLoneRecord(r *recording.Recording, sink string) bool {
	isToSink, fetched := recording.WritesTo(sink, r.Name), int64(0)
	for _, a := range r.Acts {
		for _, got := range a.Ranges {
			fetched += got.End - got.First
		}
		if isToSink(&a) && len(a.Inputs) > 0 {
			return fetched == 1
		}
	}
	return false
}
