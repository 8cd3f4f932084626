package ended

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// An Allowance lets cells break.
type Allowance struct {
	Pattern string  // see Cell.Matches
	Outcome Outcome // "" for any
}

// ParseAllowance reads PATTERN[=OUTCOME], with one of some outcomes.
func ParseAllowance(entry string, outcomes []string) (Allowance, error) {
	pattern, name, _ := strings.Cut(entry, "=")
	o := strings.ReplaceAll(name, "-", " ")
	if o != "" && !slices.Contains(outcomes, o) {
		return Allowance{}, fmt.Errorf("%q: unknown outcome %q: want %s", entry, name, text.JoinOr(outcomes))
	}
	return Allowance{pattern, Outcome(o)}, nil
}

// Allows reports whether an allowance covers an outcome of a cell.
func Allows(all []Allowance, c Cell, o Outcome) bool {
	return slices.ContainsFunc(all, func(a Allowance) bool { return c.Matches(a.Pattern) && (a.Outcome == "" || a.Outcome == o) })
}

// AllowancesOf returns the allowances of a cell: its own, and those for the faults that it combines.
// If the fatal cells are skipped, a long outage still looks for duplicates, but may lack the records that have failed.
func AllowancesOf(c Cell, allowed []Allowance, skipped []string) []Allowance {
	all := slices.Clone(allowed)
	for _, a := range allowed {
		if MatchesPart(c, a.Pattern) || matchesFailedSend(c, a.Pattern) {
			all = append(all, Allowance{"*", a.Outcome})
		}
	}
	if slices.ContainsFunc(skipped, func(pattern string) bool { return matchesFailedSend(c, pattern) }) {
		all = append(all, Allowance{"*", Missing}, Allowance{"*", Lost})
	}
	return all
}

// OtherNames returns the outcomes that the mistake of a combined cell has after a single fault. Users have those in allowances and in earlier reports.
func OtherNames(c Cell, o Outcome, v *verdict.Report) (names []Outcome) {
	switch {
	case !IsCombined(c):
	case IsLoss(o, v):
		names = append(names, Missing)
		if HasKind(v, verdict.Unconfirmed) { // produce/after/fatal calls this run unconfirmed, whatever it lacks
			names = append(names, Unconfirmed)
		}
	case o == Duplicated, o == ProbablyDuplicated, o == WrongCount: // only a client's own retry keeps the timestamp
		names = append(names, Duplicated, ProbablyDuplicated)
	}
	return names
}
