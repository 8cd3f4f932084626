package sweep

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// This file chooses the cells that run only if another cell calls for them, see Fault.Follows.

// postpones reports whether a trial waits until another cell calls for it.
func (s Selection) postpones(t trial.Trial) bool {
	return faults.Of(t.Cell).Follows != nil && !s.requests(t.Cell, t.Fault)
}

// followUps returns the postponed trials that some cells call for. They belong to the shard of those cells.
func (o *Options) followUps(b *baseline.Baseline, cells []*result.CellResult) (due []trial.Trial) {
	all, _ := o.allTrials(b)
	for _, t := range all {
		if !slices.ContainsFunc(cells, func(c *result.CellResult) bool { return callsFor(c, t) }) {
			continue
		}
		isSibling := func(d trial.Trial) bool { return d.Fault == t.Fault && d.API == t.API && d.Process == t.Process }
		if slices.ContainsFunc(due, isSibling) {
			continue // a process gets such a fault once at each dependency
		}
		if o.postpones(t) && o.selectsService(&b.Profile, t) && o.hasTimeFor(t) {
			due = append(due, t)
		}
	}
	return due
}

// callsFor reports whether a cell calls for a trial. At a dependency, both must hit the same call. c is nil if the cell has not run.
func callsFor(c *result.CellResult, t trial.Trial) bool {
	if c == nil || !c.CallsFor(t.Fault) {
		return false
	}
	isAtSameCall := c.API == t.API && c.Position == t.Position
	return t.Point.Dependency == "" || isAtSameCall
}
