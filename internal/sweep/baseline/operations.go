package baseline

import (
	"maps"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline/kinds"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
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

// writesOf returns the writes that a request makes in all of the runs, and those that it makes in any.
func (a *Application) writesOf(request int, dependencies []trial.Calls, runs []*recording.Recording) writeSet {
	w, count := writeSet{map[string]bool{}, map[string]bool{}}, map[string]int{}
	for _, r := range runs {
		var writes []string
		for _, sink := range a.Effects[request] {
			writes = append(writes, writeTo(sink))
		}
		for n, d := range dependencies {
			for _, p := range dependency.Points(d.Idle, r.Requests.Exchanges[request].Calls[n]) {
				if p.Writes && d.Dependency != spec.RegistryVariable {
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

// second returns the second of several equal requests or records, or the only one. Faults avoid the first, because it also fills pools and caches.
func second(units []int) int { return units[min(1, len(units)-1)] }

// operations returns the first operation of each route, and then the further ones. Only requests that succeed and have an effect count.
func (a *Application) operations(dependencies []trial.Calls, runs ...*recording.Recording) []operation {
	var routes []string
	byRoute := map[string][]int{}
	for i, r := range a.Requests {
		if len(a.Effects[i]) > 0 && recording.IsGood(a.Whole.Statuses[i]) {
			routes = text.AppendNew(routes, r.Route)
			byRoute[r.Route] = append(byRoute[r.Route], i)
		}
	}
	var first, further []operation
	for _, route := range routes {
		all := a.splitByWrites(byRoute[route], dependencies, runs)
		first = append(first, all[0])
		further = append(further, all[1:]...)
	}
	return append(first, further...)
}

// splitByWrites splits the requests of one route into operations, such as two mutations at POST /graphql.
// The first operation is always that of the route's second request, so the names of its cells do not depend on the other operations.
func (a *Application) splitByWrites(requests []int, dependencies []trial.Calls, runs []*recording.Recording) (all []operation) {
	writes := []writeSet{a.writesOf(second(requests), dependencies, runs)} // of each operation
	members := map[int][]int{}                                             // the requests of each operation
	for _, request := range requests {
		own := a.writesOf(request, dependencies, runs)
		n := slices.IndexFunc(writes, func(other writeSet) bool { return !own.differs(other) })
		if n < 0 {
			n = len(writes)
			writes = append(writes, own)
		}
		members[n] = append(members[n], request)
	}
	for n, w := range writes {
		candidates := members[n]
		if n == 0 {
			candidates = requests
		}
		all = append(all, operation{requests: members[n], number: n + 1, hit: second(candidates), opener: candidates[0], path: w.path()})
	}
	return all
}
