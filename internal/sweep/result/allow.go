package result

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
)

// An Allowance lets cells break.
type Allowance struct {
	Pattern string       // see Cell.Matches
	Outcome cell.Outcome // "" for any
}

func allows(all []Allowance, c cell.Cell, o cell.Outcome) bool {
	return slices.ContainsFunc(all, func(a Allowance) bool { return c.Matches(a.Pattern) && (a.Outcome == "" || a.Outcome == o) })
}

func allowsProblem(all []Allowance, c cell.Cell, p *judge.Problem) bool {
	return allows(all, c, p.Outcome) || slices.ContainsFunc(p.Aliases, func(a judge.Alias) bool { return a.Allows && allows(all, c, a.Outcome) })
}

// allowancesFor returns the allowances of a lenient cell. One that matches a kill covers it, too.
func allowancesFor(profile *cell.Profile, c cell.Cell, all []Allowance) []Allowance {
	for _, a := range all {
		if faults.MatchesKill(profile, c, a.Pattern) {
			all = append(slices.Clip(all), Allowance{"*", a.Outcome})
		}
	}
	return all
}
