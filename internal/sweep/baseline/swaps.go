package baseline

import (
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// This file finds a first request that lacks an effect of its kind. For example, an API drops the event while its producer connects.

// findSwaps gives the first profile of each route its swap, if it has one.
func (b *Baseline) findSwaps() {
	seen := map[string]bool{}
	for i := range b.Profile.Requests {
		profile := &b.Profile.Requests[i]
		if route := b.App.Requests[profile.Index].Route; !seen[route] {
			seen[route], profile.Swap = true, b.swapAt(route)
		}
	}
}

// swapAt asks for an effect in all later requests. If one of those lacks it, too, the effect depends on the data, as the reward for a second order does.
func (b *Baseline) swapAt(route string) trial.Swap {
	a := b.App
	fieldsOf := func(request int) []string { return slices.Sorted(maps.Keys(b.bodyOf(request))) }
	var similar []int
	for i, r := range a.Requests {
		if r.Route != route || !r.Writes || !recording.IsGood(a.Whole.Statuses[i]) {
			continue
		}
		if len(similar) == 0 || slices.Equal(fieldsOf(i), fieldsOf(similar[0])) {
			similar = append(similar, i)
		}
	}
	if len(similar) < 2 {
		return trial.Swap{}
	}
	first, later := similar[0], similar[1:]
	if a.leavesOutOnPurpose(first, later[0]) {
		return trial.Swap{}
	}
	isOnlyLater := func(sink string) bool {
		has := func(request int) bool { return slices.Contains(a.Effects[request], sink) }
		return !has(first) && lists.Every(later, has)
	}
	return trial.Swap{First: first, Second: later[0], Sinks: lists.Filter(a.Effects[later[0]], isOnlyLater)}
}

// leavesOutOnPurpose looks at the first write of a later request that the first request lacks. It reports whether the first request has
// sent something else over that connection, which shows that the process was connected. For example, it has stored an order, but no reward.
func (a *Application) leavesOutOnPurpose(first, later int) bool {
	writesOf := func(request int) []trace.Act {
		return lists.Filter(recording.ActsOf(a.Usual, request), func(act trace.Act) bool { return act.Writes })
	}
	own := writesOf(first)
	for _, write := range writesOf(later) {
		sameWay := lists.Filter(own, func(other trace.Act) bool {
			return other.Instance == write.Instance && other.Dependency == write.Dependency
		})
		isLike := func(other trace.Act) bool { return other.Shape == write.Shape && other.Topic == write.Topic }
		if !slices.ContainsFunc(sameWay, isLike) {
			return len(sameWay) > 0
		}
	}
	return len(own) > 0 // it has made the same writes, and they have changed nothing
}
