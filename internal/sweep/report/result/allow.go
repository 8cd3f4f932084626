package result

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

func allowsProblem(all []ended.Allowance, c cell.Cell, p *judge.Problem) bool {
	return ended.Allows(all, c, p.Outcome) || slices.ContainsFunc(p.Aliases, func(a judge.Alias) bool { return a.Allows && ended.Allows(all, c, a.Outcome) })
}

// allowancesFor returns the allowances of a lenient cell. One that matches a kill covers it, too.
func allowancesFor(profile *trial.Profile, c cell.Cell, all []ended.Allowance) []ended.Allowance {
	for _, a := range all {
		if faults.MatchesKill(profile, c, a.Pattern) {
			all = append(slices.Clip(all), ended.Allowance{Pattern: "*", Outcome: a.Outcome})
		}
	}
	return all
}

// AllowedBy returns the allowances that follow from an earlier report, which may be nil. If that has no long outage for each topic,
// a duplicate in its one outage covers those in other topics. KnownBugs would not, because a compared output is a part of a bug.
func AllowedBy(earlier *Result) []ended.Allowance {
	if earlier == nil || slices.ContainsFunc(earlier.Cells, func(c CellResult) bool { return ended.IsTopicOutage(c.Cell) }) {
		return nil
	}
	isCopyInOutput := func(b Bug) bool { return b.Outcome == cell.Duplicated && b.Sink != "" }
	for _, c := range earlier.Cells {
		if c.Fault == cell.LongOutage && slices.ContainsFunc(c.bugs(), isCopyInOutput) {
			return []ended.Allowance{{Pattern: ended.TopicOutages}}
		}
	}
	return nil
}
