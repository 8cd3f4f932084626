package judge

import (
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
)

// This file is about outputs that come later than the runs without faults have waited. For example, a timer writes the last window
// after 15 s, and only a cell with an outage lasts that long.

// LateWait returns how long a run without faults has to wait to show whether the extra outputs of a cell are only late. It is 0 if they are not.
func LateWait(problems []Problem, r *recording.Recording, b *baseline.Baseline) (wait time.Duration) {
	if b.Program != spec.Service || r.InputEnd > 0 {
		return 0
	}
	for _, p := range problems {
		if !p.IsWrong || !isExtra(p.Finding) {
			continue
		}
		if isShownRepeat(&p, r, b) {
			continue
		}
		wait = max(wait, r.SinceFirstInput(lastWrite(r, b, p.Finding.Sink)))
	}
	if wait <= b.Observed {
		return 0
	}
	step := b.Spec.Timers.Lost // so that cells share the run
	return (wait + b.Spec.Timers.Quiet).Truncate(step) + step
}

// isExtra reports whether a finding has more work than the runs without faults. f may be nil.
func isExtra(f *compare.Finding) bool {
	if f == nil {
		return false
	}
	if f.Kind == compare.WrongValue {
		return f.Subjects[0].Overshoots && f.Subjects[0].Means != compare.Lost
	}
	return f.Kind == compare.Duplicated || f.Kind == compare.Unexpected
}

// isShownRepeat reports whether a known record has been written twice in the same way.
func isShownRepeat(p *Problem, r *recording.Recording, b *baseline.Baseline) bool {
	f := p.Finding
	if f.Kind == compare.WrongValue {
		return p.Record.IsSet() // its writes explain the amount
	}
	namesRecord := slices.ContainsFunc(f.Subjects, compare.IsOfOneRecord) // two windows of one customer may be equal
	return f.Kind == compare.Duplicated && namesRecord && b.Reference.MayRepeatIn(f.Sink, r.Outputs)
}

// lastWrite returns the time of the last write to a sink, or that of the last stop if no act shows one.
func lastWrite(r *recording.Recording, b *baseline.Baseline, sink string) (seconds float64) {
	if b.PollsWriteTo(sink) {
		return r.LastStop() // the trace omits those writes
	}
	isSink := recording.WritesTo(sink, r.Name)
	for _, a := range slices.Backward(r.Acts) {
		if a.Writes && isSink(&a) {
			return a.Seconds
		}
	}
	return r.LastStop()
}

// lateExcuses returns a function that excuses each difference which the run with the longer wait has, too.
func lateExcuses(r *recording.Recording, b *baseline.Baseline) func(compare.Difference) *excuse {
	if r.Late == nil {
		return func(compare.Difference) *excuse { return nil }
	}
	var late []compare.Difference
	excuses := map[string]*excuse{} // by sink
	for _, f := range b.Reference.Compare(r.Late.Outputs) {
		if b.Reference.HasNoMoreThan(f.Sink, r.Outputs, r.Late.Outputs) {
			late, excuses[f.Sink] = append(late, f.Differences()...), asLateIn(f.Sink, r, b)
		}
	}
	return func(d compare.Difference) *excuse {
		for _, other := range late {
			isSameOutput := other.Sink == d.Sink && other.Name == d.Name
			if isSameOutput && other.Kind == d.Kind && other.Got == d.Got {
				return excuses[d.Sink]
			}
		}
		return nil
	}
}

// asLateIn returns the excuse for the late outputs of a sink. A wrong amount in one of them proves nothing, because the cell may have ended
// before the last write to that window.
func asLateIn(sink string, r *recording.Recording, b *baseline.Baseline) *excuse {
	e := &excuse{
		outcome: cell.Undecided, why: "a run without faults has that, too, if it waits longer", isLate: true,
		advice: "the program writes later than the sweep has waited: set --wait " + r.Late.Wait.String() + ", so that each run has those outputs",
	}
	if s, ok := b.Reference.WrongLateAmount(sink, r.Outputs, r.Late.Outputs); ok && !phrase.IsSecretValue(s) {
		e.why = "a run without faults has those rows, too, if it waits longer; in one of them, " + compare.FieldName(sink, s.Field) + s.Detail
	}
	return e
}
