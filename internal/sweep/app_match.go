package sweep

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/state"
)

// A match is how a state differs from an expected one.
type match struct {
	expected    *Expected // nil if there is none to compare with
	want        state.View
	differences []state.Difference
	isGivenUp   bool // see hasGivenUp; only a run that waits sets it
	wrong       int  // the rows of the differences that the application's promises do not allow
}

func (m match) isRight() bool { return m.expected != nil && m.wrong == 0 }

// mayHeal reports whether further work could correct a difference.
func (m match) mayHeal() bool {
	return slices.ContainsFunc(m.differences, func(d state.Difference) bool { return d.Kind != compare.Duplicated && d.Kind != state.Repeated })
}

// closest compares a state with those of some runs after one request, and returns the best match.
func (a *Application) closest(all []*Expected, request int, got state.View) (best match) {
	for _, e := range all {
		m := match{expected: e, want: e.Steps[request], differences: a.lens.Compare(e.Steps[request], got)}
		for _, d := range state.Merge(m.differences) {
			if !a.tolerates(d) {
				m.wrong += d.Rows
			}
		}
		if best.expected == nil || m.wrong < best.wrong {
			best = m
		}
	}
	return best
}
