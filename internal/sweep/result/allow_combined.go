package result

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// allowancesOfCombined returns the allowances of a combined cell: its own, and those for the faults that it combines.
// If the fatal cells are skipped, a long outage still looks for duplicates, but may lack the records that have failed.
func allowancesOfCombined(c cell.Cell, excused Excuses) []Allowance {
	all := slices.Clone(excused.Allowed)
	for _, a := range excused.Allowed {
		if ended.MatchesPart(c, a.Pattern) || ended.MatchesFailedSend(c, a.Pattern) {
			all = append(all, Allowance{"*", a.Outcome})
		}
	}
	if slices.ContainsFunc(excused.Skipped, func(pattern string) bool { return ended.MatchesFailedSend(c, pattern) }) {
		all = append(all, Allowance{"*", ended.OutcomeOfKind(verdict.Missing)}, Allowance{"*", cell.Lost})
	}
	return all
}
