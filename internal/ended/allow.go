package ended

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// An Allowance keeps cells from breaking.
type Allowance struct {
	Pattern string       // see Cell.Matches
	Outcome cell.Outcome // "" for any
}

// ParseAllowance reads PATTERN[=OUTCOME], with one of some outcomes.
func ParseAllowance(entry string, outcomes []string) (Allowance, error) {
	pattern, name, _ := strings.Cut(entry, "=")
	o := strings.ReplaceAll(name, "-", " ")
	if o != "" && !slices.Contains(outcomes, o) {
		return Allowance{}, fmt.Errorf("%q: unknown outcome %q: want %s", entry, name, text.JoinOr(outcomes))
	}
	return Allowance{pattern, cell.Outcome(o)}, nil
}

// Allows reports whether an allowance covers an outcome of a cell.
func Allows(all []Allowance, c cell.Cell, o cell.Outcome) bool {
	return slices.ContainsFunc(all, func(a Allowance) bool { return c.Matches(a.Pattern) && (a.Outcome == "" || a.Outcome == o) })
}

// AllowancesOf returns the allowances of a cell: its own, and those for the faults that it combines.
// If the fatal cells are skipped, a long outage still looks for duplicates, but may lack the records that have failed.
func AllowancesOf(c cell.Cell, allowed []Allowance, skipped []string) []Allowance {
	all := slices.Clone(allowed)
	for _, a := range allowed {
		if MatchesPart(c, a.Pattern) || matchesFailedSend(c, a.Pattern) {
			all = append(all, Allowance{"*", a.Outcome})
		}
	}
	if slices.ContainsFunc(skipped, func(pattern string) bool { return matchesFailedSend(c, pattern) }) {
		all = append(all, Allowance{"*", cell.Missing}, Allowance{"*", cell.Lost})
	}
	return all
}

// OtherNames returns the outcomes that the mistake of a combined cell has after a single fault. Users have those in allowances and in earlier reports.
func OtherNames(c cell.Cell, o cell.Outcome, v *verdict.Report) (names []cell.Outcome) {
	switch {
	case !IsCombined(c):
	case IsLoss(o, v):
		names = append(names, cell.Missing)
		if HasKind(v, verdict.Unconfirmed) { // produce/after/fatal calls this run unconfirmed, whatever it lacks
			names = append(names, cell.Unconfirmed)
		}
	case o == cell.Duplicated, o == cell.ProbablyDuplicated, o == cell.WrongCount: // only a client's own retry keeps the timestamp
		names = append(names, cell.Duplicated, cell.ProbablyDuplicated)
	}
	return names
}

// Selects reports whether a cell matches one of only, or only is empty, and matches none of skip.
func Selects(c cell.Cell, only, skip []string) bool {
	if len(only) > 0 && !slices.ContainsFunc(only, c.Matches) {
		return false
	}
	return !slices.ContainsFunc(skip, func(pattern string) bool { return c.Matches(pattern) || MatchesPart(c, pattern) })
}
