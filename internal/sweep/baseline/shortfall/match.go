package shortfall

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/state"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
)

// A Match is how a state differs from an expected one.
type Match struct {
	Expected    *baseline.Expected // nil if there is none to compare with
	Want        state.View
	Differences []state.Difference
	IsGivenUp   bool // see HasGivenUp; only a run that waits sets it
	Wrong       int  // the rows of the differences that the application's promises do not allow
}

func (m Match) IsRight() bool { return m.Expected != nil && m.Wrong == 0 }

// MayHeal reports whether further work could correct a difference.
func (m Match) MayHeal() bool {
	return slices.ContainsFunc(m.Differences, func(d state.Difference) bool { return d.Kind != compare.Duplicated && d.Kind != state.Repeated })
}

// Closest compares got with the state that each run has after a request, and returns the match with the fewest wrong rows.
func Closest(a *baseline.Application, all []*baseline.Expected, request int, got state.View) (best Match) {
	for _, e := range all {
		m := Match{Expected: e, Want: e.Steps[request], Differences: a.Comparer.Compare(e.Steps[request], got)}
		for _, d := range state.Merge(m.Differences) {
			if !a.Tolerates(d) {
				m.Wrong += d.Rows
			}
		}
		if best.Expected == nil || m.Wrong < best.Wrong {
			best = m
		}
	}
	return best
}

// IsUsual reports whether a run has the same responses and the same final state as without faults, with no retry and no further output.
func IsUsual(a *baseline.Application, r *recording.Recording) bool {
	for i, x := range r.Requests.Exchanges {
		if x.Status != a.Whole.Statuses[i] || x.Sends > 1 || a.DenialOf(i, x) != "" {
			return false
		}
	}
	got := a.Comparer.View(r.Outputs)
	m := Closest(a, []*baseline.Expected{a.Whole}, len(r.Requests.Exchanges)-1, got)
	return len(m.Differences) == 0 && len(a.Comparer.SideSinks(m.Want, got)) == 0
}
