package result

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// allowancesOfCombined returns the allowances of a combined cell: its own, and those for the faults that it combines.
// If the fatal cells are skipped, a long outage still looks for duplicates, but may lack the records that have failed.
func allowancesOfCombined(c cell.Cell, excused Excuses) []Allowance {
	all := slices.Clone(excused.Allowed)
	for _, a := range excused.Allowed {
		if cell.MatchesPart(c, a.Pattern) || cell.MatchesFailedSend(c, a.Pattern) {
			all = append(all, Allowance{"*", a.Outcome})
		}
	}
	if slices.ContainsFunc(excused.Skipped, func(pattern string) bool { return cell.MatchesFailedSend(c, pattern) }) {
		all = append(all, Allowance{"*", cell.OutcomeOfKind(verdict.Missing)}, Allowance{"*", cell.Lost})
	}
	return all
}
