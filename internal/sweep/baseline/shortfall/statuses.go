package shortfall

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/state"
)

// StatusCandidates returns the values in a difference that may be a status: the wrong value, or the values of an unexpected row that no
// expected row has. The caller decides which of them are one.
func StatusCandidates(a *baseline.Application, d state.Difference, want state.View) []compare.Subject {
	switch d.Kind {
	case compare.WrongValue:
		return []compare.Subject{d.Subject}
	case compare.Unexpected:
		return a.Comparer.Novelties(&d, want)
	}
	return nil
}

// IsFailure reports whether a value is a status that records a failure: --given-up names it, or it has a word such as "fail" or "cancel".
func IsFailure(b *baseline.Baseline, request int, s compare.Subject) bool {
	if b.Spec.NamesStatus(s.Got) {
		return true
	}
	words := naming.FailureWords(s.Got)
	if !compare.IsStatus(s.Field, s.Got) || words == nil {
		return false
	}
	// A word does not count if the request also writes it without faults. To write CANCELLED is the job of a request that cancels an order.
	for _, value := range b.App.Comparer.Written(b.App.Whole.Steps, request) {
		if compare.IsStatus("", value) {
			words = slices.DeleteFunc(words, func(word string) bool { return slices.Contains(naming.FailureWords(value), word) })
		}
	}
	return len(words) > 0
}

// HasGivenUp reports whether a state differs by a status such as FAILED. Then it does not help to wait for the request's effects.
func HasGivenUp(b *baseline.Baseline, request int, m Match) bool {
	return slices.ContainsFunc(m.Differences[:min(len(m.Differences), MaxExamined)], func(d state.Difference) bool {
		return slices.ContainsFunc(StatusCandidates(b.App, d, m.Want), func(s compare.Subject) bool { return IsFailure(b, request, s) })
	})
}

// MaxExamined is the number of differences for which an excuse is looked for. Any further one holds.
const MaxExamined = 500
