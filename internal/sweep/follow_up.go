package sweep

import "slices"

// This file chooses the cells that run only if another cell calls for them, see Fault.Follows.

// followUpsOf returns the names of the faults that a run calls for.
func followUpsOf(r *Recording, b *Baseline) (names []string) {
	for _, f := range faults {
		if f.Follows != nil && f.Follows(r, b) {
			names = append(names, f.Name)
		}
	}
	return names
}

// postpones reports whether a trial waits until another cell calls for it.
func (s Selection) postpones(t Trial) bool {
	return t.fault.Follows != nil && !s.requests(t.Cell, t.Fault)
}

// followUps returns the postponed trials that some cells call for. They belong to the shard of those cells.
func (o *Options) followUps(b *Baseline, cells []*CellResult) (due []Trial) {
	all, _ := o.allTrials(b)
	for _, t := range all {
		callsFor := func(c *CellResult) bool { return c != nil && slices.Contains(c.followUps, t.Fault) }
		if slices.ContainsFunc(cells, callsFor) && o.postpones(t) && o.selectsService(&b.Load, t) {
			due = append(due, t)
		}
	}
	return due
}
