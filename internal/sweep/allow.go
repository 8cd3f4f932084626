package sweep

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/spec"
	"github.com/fencepostmq/fencepost/internal/text"
)

// An Allowance lets cells break.
type Allowance struct {
	pattern string
	outcome cell.Outcome // "" for any
}

// ParseAllowance reads PATTERN[=OUTCOME].
func ParseAllowance(p *spec.Program, spec string) (Allowance, error) {
	pattern, name, _ := strings.Cut(spec, "=")
	o := strings.ReplaceAll(name, "-", " ")
	if o != "" && !slices.Contains(cell.OutcomeNames(), o) {
		return Allowance{}, fmt.Errorf("%q: unknown outcome %q: want %s", spec, name, text.JoinOr(cell.OutcomeNames()))
	}
	return Allowance{pattern, cell.Outcome(o)}, CheckPattern(p, pattern)
}

func allows(all []Allowance, c cell.Cell, o cell.Outcome) bool {
	return slices.ContainsFunc(all, func(a Allowance) bool { return c.Matches(a.pattern) && (a.outcome == "" || a.outcome == o) })
}

func allowsProblem(all []Allowance, c cell.Cell, p *judge.Problem) bool {
	return allows(all, c, p.Outcome) || slices.ContainsFunc(p.Aliases, func(a judge.Alias) bool { return a.Allows && allows(all, c, a.Outcome) })
}

// allowancesFor returns the allowances of a lenient cell. One that matches a kill covers it, too.
func allowancesFor(profile *cell.Profile, c cell.Cell, all []Allowance) []Allowance {
	for _, a := range all {
		if faults.MatchesKill(profile, c, a.pattern) {
			all = append(slices.Clip(all), Allowance{"*", a.outcome})
		}
	}
	return all
}
