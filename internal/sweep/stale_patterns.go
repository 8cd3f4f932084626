package sweep

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file rejects the patterns that name a cell which the program does not have. The sweep would otherwise test less than the user has asked for.

func hasCell(plan []trial.Trial, pattern string) bool {
	return slices.ContainsFunc(plan, func(t trial.Trial) bool { return t.Matches(pattern) })
}

// checkMatches returns an error if a pattern of Only matches no cell of a plan.
func (s Selection) checkMatches(plan []trial.Trial) error {
	for _, pattern := range s.Only {
		if hasCell(plan, pattern) {
			continue
		}
		advice := "Leave it out"
		if wider, ok := (Selection{Only: []string{pattern}}).atAnyPosition(plan); ok {
			advice = "The program has that fault at another call or record, so use --only " + text.ShellWord(wider)
		}
		return fmt.Errorf("--only %s matches no cell of the program. %s; --list without --only prints the cells, and says why other faults are not tried", text.ShellWord(pattern), advice)
	}
	return nil
}

// checkCallNumbers returns an error if a pattern names a call of an application by a number, as in POST-orders.2.
func (o *Options) checkCallNumbers(b *baseline.Baseline, plan []trial.Trial) error {
	if b.Program != spec.Application {
		return nil
	}
	patterns := slices.Concat(o.Only, o.Skip)
	for _, selector := range slices.Concat(o.Allow, o.forbidden) {
		patterns = append(patterns, selector.Pattern)
	}
	for _, pattern := range patterns {
		if !cell.HasCallNumber(pattern) || hasCell(plan, pattern) { // the name of a topic may end with a number
			continue
		}
		stem := pattern[:strings.LastIndexByte(pattern, '.')]
		lines := []string{text.ShellWord(pattern) + " names a call by its number, but the cells of an application are named after their writes. Use one of these names instead:"}
		for _, t := range plan {
			if cell.IsAtWrite(t.Cell) && t.Matches(stem+".*") {
				lines = text.AppendNew(lines, "  "+text.ShellWord(stem+strings.TrimPrefix(t.Position, t.Route())))
			}
		}
		if len(lines) == 1 {
			lines = append(lines, "  none fits this pattern; --list without it prints the cells")
		}
		return errors.New(strings.Join(lines, "\n"))
	}
	return nil
}
