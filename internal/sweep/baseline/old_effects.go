package baseline

import (
	"errors"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
)

// This file finds that --effects prints the outputs of another run. They would hide each loss, and count as a cell's own.

// checkEffectsAreNew returns an error if --effects names the input's records before a run has got them, and nothing more afterwards.
func (b *Baseline) checkEffectsAreNew(sinks []compare.Sink, r *recording.Recording) error {
	namesRecords := slices.ContainsFunc(sinks, func(s compare.Sink) bool {
		return s.Name == compare.Effects && (s.Method == compare.ByWords || s.Method == compare.ByIdentity)
	})
	before, after := r.Survey.Early[compare.Effects], r.Outputs[compare.Effects]
	if !namesRecords || len(before) != len(after) || len(newLines(before, after)) > 0 {
		return nil
	}
	advice := "If they are in a file from an earlier start, empty that in each run, as with --setup ': >out.csv'"
	if len(b.Spec.MayWrite) > 0 {
		advice = "If they are in a path of --may-write, which all runs share, " + ownFilesAdvice
	}
	return SharedStateError{errors.New("--effects prints all its lines before the program has got the input, so no loss could show. " +
		advice + "; " + phrase.See("no-effect"))}
}

const ownFilesAdvice = "let the program write them below {dir}, or in its own folder, of which each run has a copy"

// CheckEffectsAreOwn gets what --effects prints in a run without the program, before and after the runs without faults.
func (b *Baseline) CheckEffectsAreOwn(before, after []compare.Record) error {
	ofOtherRuns := newLines(before, after)
	for line := range newLines(nil, b.effects) {
		if ofOtherRuns[line] {
			return errors.New("--effects prints the lines of other runs, because all runs share the paths of --may-write; " + ownFilesAdvice)
		}
	}
	return nil
}

// newLines returns the lines that after has more often than before.
func newLines(before, after []compare.Record) map[string]bool {
	left, added := map[string]int{}, map[string]bool{}
	for _, line := range before {
		left[string(line.Value)]++
	}
	for _, line := range after {
		if left[string(line.Value)]--; left[string(line.Value)] < 0 {
			added[string(line.Value)] = true
		}
	}
	return added
}
