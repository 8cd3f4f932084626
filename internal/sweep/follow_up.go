package sweep

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/result"
)

// This file chooses the cells that run only if another cell calls for them, see Fault.Follows.

// postpones reports whether a trial waits until another cell calls for it.
func (s Selection) postpones(t cell.Trial) bool {
	return faults.Of(t.Cell).Follows != nil && !s.requests(t.Cell, t.Fault)
}

// followUps returns the postponed trials that some cells call for. They belong to the shard of those cells.
func (o *Options) followUps(b *baseline.Baseline, cells []*result.CellResult) (due []cell.Trial) {
	all, _ := o.allTrials(b)
	for _, t := range all {
		callsFor := func(c *result.CellResult) bool {
			return c != nil && c.CallsFor(t.Fault) && (t.Point.Dependency == "" || c.API == t.API && c.Position == t.Position)
		}
		hasSibling := slices.ContainsFunc(due, func(d cell.Trial) bool { return d.Fault == t.Fault && d.API == t.API && d.Process == t.Process })
		if slices.ContainsFunc(cells, callsFor) && !hasSibling && o.postpones(t) && o.selectsService(&b.Profile, t) && o.hasTimeFor(t) {
			due = append(due, t)
		}
	}
	return due
}
