package baseline

import (
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/kinds"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file chooses the requests that get faults. It tells the operations at one method and path apart by their writes, and knows no protocol.

// An operation is the requests with one route that make the same writes without faults.
type operation struct {
	requests []int
	number   int // within its route, from 1
	hit      int // the request that gets faults
	opener   int // the request at which a consumer is killed before its first commit

	path     []string // its writes, see kinds.Unit
	kind     kinds.Kind
	isBranch bool // see withBranches; it has no requests of its own
}

// A writeSet has the outputs that a request changes, and the shapes of its calls that write. A count would make a route of each size of an order.
type writeSet struct {
	always, ever map[string]bool // in the runs without faults
}

// differs reports whether one request makes a write in each run that the other makes in none. A write on a timer may fall into any request.
func (w writeSet) differs(other writeSet) bool {
	hasMore := func(a, b writeSet) bool {
		return slices.ContainsFunc(slices.Collect(maps.Keys(a.always)), func(write string) bool { return !b.ever[write] })
	}
	return hasMore(w, other) || hasMore(other, w)
}

func (w writeSet) path() []string { return slices.Sorted(maps.Keys(w.always)) }

func (a *Application) writesOf(request int, dependencies []cell.Calls, runs []*recording.Recording) writeSet {
	w, count := writeSet{map[string]bool{}, map[string]bool{}}, map[string]int{}
	for _, r := range runs {
		var writes []string
		for _, sink := range a.Effects[request] {
			writes = append(writes, writeTo(sink))
		}
		for n, d := range dependencies {
			for _, p := range dependency.Points(d.Idle, r.Requests.Exchanges[request].Calls[n]) {
				if p.Writes && d.Dependency != stage.RegistryVariable {
					writes = text.AppendNew(writes, callTo(d.Dependency, p.Shape))
				}
			}
		}
		for _, write := range writes {
			count[write]++
			w.ever[write] = true
			if count[write] == len(runs) {
				w.always[write] = true
			}
		}
	}
	return w
}

// second returns the request that gets faults, among equal ones. The first fills pools and caches.
func second(requests []int) int { return requests[min(1, len(requests)-1)] }

// operations returns the first operation of each route, and then the further ones. The first is that of the route's second request, so the
// names of its cells do not depend on the others.
func (a *Application) operations(dependencies []cell.Calls, runs ...*recording.Recording) []operation {
	var routes []string
	byRoute := map[string][]int{}
	for i, r := range a.Requests {
		if len(a.Effects[i]) > 0 && recording.IsGood(a.Whole.Statuses[i]) {
			routes, byRoute[r.Route] = text.AppendNew(routes, r.Route), append(byRoute[r.Route], i)
		}
	}
	var first, further []operation
	for _, route := range routes {
		requests := byRoute[route]
		groups, writes := [][]int{nil}, []writeSet{a.writesOf(second(requests), dependencies, runs)}
		for _, i := range requests {
			w := a.writesOf(i, dependencies, runs)
			n := slices.IndexFunc(writes, func(other writeSet) bool { return !w.differs(other) })
			if n < 0 {
				n, groups, writes = len(groups), append(groups, nil), append(writes, w)
			}
			groups[n] = append(groups[n], i)
		}
		first = append(first, operation{requests: groups[0], number: 1, hit: second(requests), opener: requests[0], path: writes[0].path()})
		for n, group := range groups[1:] {
			further = append(further, operation{requests: group, number: n + 2, hit: second(group), opener: group[0], path: writes[n+1].path()})
		}
	}
	return append(first, further...)
}
