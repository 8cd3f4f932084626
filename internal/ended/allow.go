package ended

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// A Selector is a value of --allow or --forbid: a pattern of cells, the name of an outcome or a note, PATTERN=NAME, or PATTERN=NAME:PLACE.
type Selector struct {
	Pattern string       // see Cell.Matches; without Outcome it may also be a name
	Outcome cell.Outcome // or the name of a note; "" for any
	Place   string       // the output or the dependency that a problem or a note is about; "" for any
}

// ParseSelector reads a selector whose name after = is one of some names. It does not check the pattern.
func ParseSelector(entry string, names []string) (Selector, error) {
	pattern, name, _ := strings.Cut(entry, "=")
	if name == "" {
		return Selector{Pattern: pattern}, nil
	}
	i := slices.IndexFunc(names, cell.Outcome(name).Is)
	if i < 0 {
		return Selector{}, fmt.Errorf("%q: unknown outcome %q: want %s", entry, name, text.JoinOr(names))
	}
	return Selector{Pattern: pattern, Outcome: cell.Outcome(names[i])}, nil
}

// ParseWithPlace is ParseSelector for a selector that may end with a Place.
func ParseWithPlace(entry string, names []string) (Selector, error) {
	pattern, rest, _ := strings.Cut(entry, "=")
	name, place, hasPlace := strings.Cut(rest, ":")
	if !hasPlace || name == "" || place == "" {
		return ParseSelector(entry, names)
	}
	s, err := ParseSelector(pattern+"="+name, names)
	s.Place = place
	return s, err
}

func (s Selector) String() string {
	if s.Outcome == "" {
		return s.Pattern
	}
	if s.Place != "" {
		return s.Pattern + "=" + s.Outcome.Word() + ":" + s.Place
	}
	return s.Pattern + "=" + s.Outcome.Word()
}

// InAnyCell returns the selector for all cells.
func (s Selector) InAnyCell() Selector {
	s.Pattern = "*"
	return s
}

// IsName reports whether a selector is only one of some names.
func (s Selector) IsName(names []string) bool {
	return s.Outcome == "" && slices.ContainsFunc(names, cell.Outcome(s.Pattern).Is)
}

// Names reports whether a selector has an outcome or a note by its name, in a cell.
func (s Selector) Names(c cell.Cell, name cell.Outcome) bool {
	if s.Outcome == "" {
		return name.Is(s.Pattern)
	}
	return name.Is(string(s.Outcome)) && c.Matches(s.Pattern)
}

// Allows reports whether a selector covers an outcome of a cell.
func Allows(all []Selector, c cell.Cell, o cell.Outcome) bool {
	return slices.ContainsFunc(all, func(s Selector) bool {
		return s.Place == "" && s.Names(c, o) || s.Outcome == "" && c.Matches(s.Pattern)
	})
}

// AllowancesOf returns the allowances of a cell: its own, and those for the faults that it combines.
// If the fatal cells are skipped, a long outage still looks for duplicates, but may lack the records that have failed.
func AllowancesOf(c cell.Cell, allowed []Selector, skipped []string) []Selector {
	all := slices.Clone(allowed)
	for _, a := range allowed {
		if MatchesPart(c, a.Pattern) || matchesFailedSend(c, a.Pattern) {
			all = append(all, a.InAnyCell())
		}
		if matchesUnknownTopic(c, a.Pattern) {
			all = append(all, lossesAmong(a)...)
		}
	}
	if slices.ContainsFunc(skipped, func(pattern string) bool { return matchesFailedSend(c, pattern) || matchesUnknownTopic(c, pattern) }) {
		all = append(all, Selector{Pattern: "*", Outcome: cell.Missing}, Selector{Pattern: "*", Outcome: cell.Lost})
	}
	return all
}

// matchesUnknownTopic reports whether a pattern matches a cell whose send fails like one in the cell metadata. Some clients fail a send
// at once if Metadata lacks its topic, and others give up while their batches are rejected.
func matchesUnknownTopic(c cell.Cell, pattern string) bool {
	if c.Fault != cell.Metadata {
		return false
	}
	return slices.ContainsFunc([]string{cell.Fatal, cell.Outage, cell.LongOutage}, func(fault string) bool { return matchesProduce(pattern, cell.Before, fault) })
}

// lossesAmong returns the outcomes of a send that has failed, as far as a selector has them, for any cell.
func lossesAmong(s Selector) (all []Selector) {
	for _, loss := range []cell.Outcome{cell.Missing, cell.Lost, cell.WrongCount, cell.Undecided} {
		if s.Outcome == "" || s.Outcome == loss {
			all = append(all, Selector{"*", loss, s.Place})
		}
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
