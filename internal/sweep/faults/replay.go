package faults

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
)

// replayFault delivers all input again, after a kill and a reset of the group. No real fault does that, so its run is no cell and accuses
// nobody. It shows at which records a kill before the commit is worth a cell.
var replayFault = &Fault{
	Name: cell.Replay, Class: cell.ClassStop, Tried: "a rewind to the first offset", Script: play.Replay, Lenient: always, Applies: never,
	Judge: func(*recording.Recording, *baseline.Baseline) []judge.Problem { return nil },
}

// Replay returns the trial that delivers all input a second time, and reports whether that can show anything.
func Replay(b *baseline.Baseline) (t trial.Trial, applies bool) {
	profile := &b.Profile
	if b.Program == spec.Application || len(profile.Kinds) == 0 {
		return t, false // there is no input record with an effect
	}
	if profile.Commits == 0 || profile.TxnCommits > 0 {
		return t, false // the kill that confirms a doubled record needs a plain OffsetCommit
	}
	if profile.Upstream {
		return t, false // the sweep does not set a group back in a real cluster
	}
	t = trial.Scripted("input", cell.After, cell.Replay)[0]
	if len(profile.Processes) > 0 {
		t.Process = profile.Processes[0].Name
	}
	// If all outputs may have duplicates, there is nothing to find.
	forbidsDuplicates := func(s compare.Sink) bool { return s.Method != compare.NotAtAll && !b.AllowsDuplicates(s.Name) }
	return t, slices.ContainsFunc(b.Reference.Sinks(), forbidsDuplicates)
}

// DoubledIn returns the differences that the second delivery has made, in outputs that must not repeat. A difference that belongs to
// no single record has the input compare.NoInput. If the run could not be played, the result is one such difference.
func DoubledIn(r *recording.Recording, b *baseline.Baseline) (all []compare.Difference) {
	if r.Error != "" || !r.Reached || r.Outputs == nil {
		return []compare.Difference{{Subject: compare.Subject{Input: compare.NoInput}}}
	}
	if all, wide, ok := b.Widen(r); ok {
		r, b = all, wide
	}
	for _, f := range b.Reference.Compare(r.Outputs) {
		mayBeRepeat := f.Kind == compare.Duplicated || f.Kind == compare.WrongValue // such as a balance with one payment added twice
		if !mayBeRepeat || b.AllowsDuplicates(f.Sink) {
			continue
		}
		for _, d := range f.Differences() {
			if f.Kind == compare.WrongValue || d.Shared {
				d.Input = compare.NoInput
			}
			all = append(all, d)
		}
	}
	return all
}
