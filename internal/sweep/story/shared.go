package story

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// This file tells the records apart that share an id, as the events of one order do. A call has only that id.

// ownerAmongSiblings returns whose an act with a shared id is. The run shows that if the records with the id are committed one by one, or
// if the act follows a fetch of one record alone.
func (r *Run) ownerAmongSiblings(i int, record Record) owner {
	a, ownerIf := &r.acts[i], map[bool]owner{true: thisRecord, false: anotherRecord}
	if !slices.Contains(r.facts[i].ids, record.Siblings[0].Input) {
		return anotherRecord
	}
	commitOf := func(s Record) float64 {
		if c, ok := r.state.CommitPast(s.Partition, s.Offset); ok {
			return c.Seconds
		}
		return r.acts[len(r.acts)-1].Ended + 1
	}
	var open []Record // delivered to the process, and not committed
	var alone *Record // that the last fetch of any of them has delivered without another record
	for n := range r.acts[:i] {
		fetch := &r.acts[n]
		for _, s := range record.Siblings {
			if got := fetch.Ranges[s.Partition]; fetch.Kind != trace.Fetched || fetch.Life != a.Life || s.Offset < got.First || got.End <= s.Offset {
				continue
			}
			alone = nil
			if recordsIn(fetch) == 1 {
				alone = &s
			}
			if commitOf(s) > a.Seconds && !slices.ContainsFunc(open, func(other Record) bool { return other.Input == s.Input }) {
				open = append(open, s)
			}
		}
	}
	slices.SortFunc(open, func(x, y Record) int { return x.Input - y.Input })
	switch {
	case len(open) == 1 || len(open) > 1 && open[0].Partition == open[1].Partition && commitOf(open[0]) < commitOf(open[1]):
		return ownerIf[open[0].Input == record.Input]
	case alone != nil:
		return ownerIf[alone.Input == record.Input]
	}
	return unknown
}
