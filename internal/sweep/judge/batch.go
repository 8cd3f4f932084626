package judge

import (
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// This file decides whether a program is blocked or only waits for a full batch. In both cases, its last records have no output and no commit.

// doubtAboutBatch returns a doubt if the records that a sink lacks may only wait for more input, or nil.
func doubtAboutBatch(short *shortfall.Shortfall, r *recording.Recording, sink string, goal pace.Goal) *doubt {
	if goal == pace.PastBadRecord && writesLoneRecord(short.Base, r, sink) {
		return nil
	}
	if r.Ending == recording.Completed {
		return &unfilledBatch
	}
	if r.Ending != recording.Stuck || r.Restarts > 0 {
		return nil
	}
	// For example, the program writes batches of four records, and counts the bad record too. Then the last batch is never full.
	if r.BehindBad != nil && short.IsCommitted(*r.BehindBad) {
		return &shiftedBatch
	}
	return nil
}

// AwaitsInput reports whether a problem is undecided because its records may wait for a full batch. Recording.HeldBack can decide that.
func (p *Problem) AwaitsInput() bool { return p.awaitsInput }

// leavesUsualBatch reports whether no more records wait at the end of a run than the program leaves waiting without faults.
func leavesUsualBatch(short *shortfall.Shortfall, r *recording.Recording) bool {
	return r.HeldBack > 0 && short.Base.CountWaiting(short.Progress) <= r.HeldBack
}

// writesLoneRecord reports whether the program needs no full batch to write to a sink, as this run or one without faults has shown.
func writesLoneRecord(b *baseline.Baseline, r *recording.Recording, sink string) bool {
	if b.Alone != nil && writesFirstAlone(b.Alone.Acts(), recording.WritesTo(sink, b.AloneRun)) {
		return true
	}
	return writesFirstAlone(r.Acts, recording.WritesTo(sink, r.Name))
}

// writesFirstAlone reports whether a run has written its first record before it fetched another.
func writesFirstAlone(acts []trace.Act, isToSink func(*trace.Act) bool) bool {
	fetched := map[trace.Location]bool{} // two groups may fetch the same record
	for _, a := range acts {
		for p, got := range a.Ranges {
			fetched[trace.Location{Partition: p, Offset: got.First}] = true
			if len(fetched) > 1 || got.End-got.First > 1 {
				return false
			}
		}
		if isToSink(&a) && len(a.Inputs) > 0 {
			return len(fetched) == 1
		}
	}
	return false
}
