package ended

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/protect"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// Settings are cell.Settings with their rules.
type Settings[Option any] struct {
	cell.Settings[Option]
	DefaultOutage time.Duration
}

// Lengths returns how long the faults last.
func (s *Settings[Option]) Lengths() Lengths {
	return Lengths{Delay: s.Delay, Outage: s.Outage, DefaultOutage: s.DefaultOutage}
}

// Check returns an error for an invalid option in the sweep of a function.
func (s *Settings[Option]) Check() error {
	if err := protect.CheckAllowed(s.MayChange); err != nil {
		return fmt.Errorf("invalid SweepMayChange: %w", err)
	}
	_, err := s.allowances()
	return errors.Join(err, CheckOutage("SweepOutage", s.Outage))
}

// outcomes are those of a function.
var outcomes = cell.VerdictOutcomesAnd(cell.Undecided, cell.InDoubt, cell.ProgramFailed, cell.Hung, cell.NotReached, cell.CouldNotRun)

func (s *Settings[Option]) allowances() (all []Selector, err error) {
	for _, entry := range s.Allow {
		a, err := ParseSelector(entry, outcomes)
		if err != nil {
			return nil, fmt.Errorf("SweepAllow %w", err)
		}
		all = append(all, a)
	}
	return all, nil
}

// Allows reports whether the options accept an outcome of a cell.
func (s *Settings[Option]) Allows(c cell.Cell, o cell.Outcome, v *verdict.Report) bool {
	allowed, _ := s.allowances() // see Check
	allowed = AllowancesOf(c, allowed, s.Skip)
	return slices.ContainsFunc(append(OtherNames(c, o, v), o), func(name cell.Outcome) bool { return Allows(allowed, c, name) })
}

const seeSelection = "see fencepost docs cells#select-and-allow-cells"

// Select returns the cells that the patterns choose, and a note for each pattern of Allow that matches no cell.
// It returns an error if a pattern of Only matches none, or if no cell is left.
func (s *Settings[Option]) Select(all []cell.Cell) (cells []cell.Cell, notes []string, err error) {
	lacksCell := func(entry string) bool {
		pattern, _, _ := strings.Cut(entry, "=")
		return !slices.ContainsFunc(all, func(c cell.Cell) bool { return c.Matches(pattern) })
	}
	if i := slices.IndexFunc(s.Only, lacksCell); i >= 0 {
		return nil, nil, fmt.Errorf("SweepOnly(%q) matches no cell of this sweep; %s", s.Only[i], seeSelection)
	}
	for _, entry := range s.Allow {
		if !(Selector{Pattern: entry}).IsName(outcomes) && lacksCell(entry) {
			notes = append(notes, fmt.Sprintf("SweepAllow(%q) matches no cell of this sweep", entry))
		}
	}
	for _, c := range all {
		if Selects(c, s.Only, s.Skip) {
			cells = append(cells, c)
		}
	}
	if cells == nil {
		return nil, notes, fmt.Errorf("SweepOnly and SweepSkip leave no cell; %s", seeSelection)
	}
	return cells, notes, nil
}
