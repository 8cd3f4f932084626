package sweep

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// This file tests the sweep's own comparison. It doubles each counter in a run without faults, and asks the judge. No program runs for that.

// blindSpots returns a note for each counter that could double in a cell without any problem or note.
func blindSpots(b *baseline.Baseline, plan []trial.Trial) (notes []note.Note) {
	kill := slices.IndexFunc(plan, func(t trial.Trial) bool { return t.Fault == cell.Kill && !faults.IsLenientIn(b.Program, t.Cell) })
	if !b.Program.KeepsRunning() || kill < 0 {
		return nil
	}
	counters := b.Counters()
	if counters == nil {
		return nil
	}
	rules := faults.RulesOf(b, plan[kill].Cell)
	remarks := func(r recording.Recording) int {
		r.Cell, r.Reached, r.Survey = plan[kill].Cell, true, nil
		decision := judge.Decide(&r, b, rules)
		return len(decision.Problems) + len(decision.Notes)
	}
	usual := remarks(*b.Plain)
	for _, c := range counters {
		if remarks(*b.Doubled(c)) <= usual {
			notes = append(notes, note.OfUncompared(compare.FieldName(c.Sink, c.Column)))
		}
	}
	return notes
}
