package baseline

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/state"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// This file decides which states are right. A request that its response confirms must have all its effects. Any other must have all or none, and
// only a run without faults that leaves it out shows what "none" means for a balance or a stock.

const (
	notSent  = 0 // the status of a request that a run leaves out
	noSecond = 0 // the Second of an exchange or a trial.Pair, if no later request is sent along
)

// An Expected is a run without faults that leaves some requests out, or sends one early.
type Expected struct {
	Pair     trial.Pair   // the step of its first request has the work of both
	Statuses []int        // of each request, or notSent
	Steps    []state.View // after each request
}

// newExpected reduces a run without faults to the status of each request and the state after it.
func (a *Application) newExpected(r *recording.Recording) *Expected {
	e := &Expected{Steps: a.Comparer.Views(r.Requests.Changes())}
	for i, x := range r.Requests.Exchanges {
		e.Statuses = append(e.Statuses, x.Status)
		if x.Second != noSecond {
			e.Pair = trial.Pair{First: i, Second: x.Second}
		}
	}
	return e
}

// Choices returns the requests that were not sent, which must have no effect, and the failed ones, which may have all their effects or none.
// An unsent request is listed even if it usually has no effect: a second cancellation succeeds in a run that leaves out only the first.
func (a *Application) Choices(exchanges []recording.Exchange) (unsent, failed []int) {
	for i, x := range exchanges {
		if x.Sends == 0 {
			unsent = append(unsent, i)
			continue
		}
		if len(a.Effects[i]) == 0 {
			continue // the state is the same with and without the request
		}
		hasNewError := !recording.IsGood(x.Status) && x.Status != a.Whole.Statuses[i]
		isDenied := x.Denial != "" // as by "ok": false in a response with status 200
		if hasNewError || isDenied {
			failed = append(failed, i)
		}
	}
	return unsent, failed
}

// allows reports whether a cell with these exchanges may have the state of e, a run without faults.
func (a *Application) allows(e *Expected, exchanges []recording.Exchange) bool {
	if pair := e.Pair; pair.Second != noSecond {
		hasSentPair := pair.First < len(exchanges) && exchanges[pair.First].Second == pair.Second
		if !hasSentPair {
			return false // e has changed the order of the requests, and the cell has not
		}
	}
	unsent, failed := a.Choices(exchanges)
	for i := range exchanges {
		mustLeaveOut := slices.Contains(unsent, i)
		if mustLeaveOut && a.hasEffectsOf(e, i) {
			return false // e has the effects of a request that the cell has never sent
		}
		mayLeaveOut := mustLeaveOut || slices.Contains(failed, i)
		isLeftOut := e.Statuses[i] == notSent && len(a.Effects[i]) > 0
		if isLeftOut && !mayLeaveOut {
			return false // e lacks the effects of a request that has not failed in the cell
		}
	}
	return true
}

// hasEffectsOf reports whether a request has changed the state of e.
func (a *Application) hasEffectsOf(e *Expected, request int) bool {
	if !recording.IsGood(e.Statuses[request]) {
		return false
	}
	return len(a.Effects[request]) > 0 || len(a.Comparer.Changed(a.Before(e, request), e.Steps[request])) > 0
}

// maxExpected is the number of runs without faults that one cell may need. That covers all combinations of three failed requests.
// With more, a cell is undecided unless one of these runs has its state.
const maxExpected = 8

// Combinations returns the sets of requests that a right state may leave out, the most likely first, and reports whether those are all.
func (a *Application) Combinations(exchanges []recording.Exchange) (sets [][]int, isAll bool) {
	unsent, failed := a.Choices(exchanges)
	leaveOut := func(requests []int) {
		set := slices.Sorted(slices.Values(slices.Concat(unsent, requests)))
		if !slices.ContainsFunc(set, func(i int) bool { return len(a.Effects[i]) > 0 }) {
			set = nil // the run with all requests has that state
		}
		isKnown := slices.ContainsFunc(sets, func(other []int) bool { return slices.Equal(set, other) })
		if !isKnown && len(sets) < maxExpected {
			sets = append(sets, set)
		}
	}
	lacksGoodStatus := func(i int) bool { return exchanges[i].Denial == "" }
	leaveOut(failed)                                // no failed request has taken effect
	leaveOut(failed[min(1, len(failed)):])          // only the first has
	leaveOut(nil)                                   // all have
	leaveOut(lists.Filter(failed, lacksGoodStatus)) // only those with a status below 400 have

	// Then come all other subsets. Bit n stands for failed[n].
	subsets := 1 << min(len(failed), maxExpected)
	for bits := 1; bits < subsets; bits++ {
		var subset []int
		for n, request := range failed {
			if bits>>n&1 == 1 {
				subset = append(subset, request)
			}
		}
		leaveOut(subset)
	}
	return sets, len(sets) == subsets
}

// Plans returns the runs without faults whose state a cell may have, the most likely first. Each combination is a set of requests to leave out.
// If the cell sends a pair of requests at once, either order of the two is right, so each order gets a run.
func Plans(combinations [][]int, pair trial.Pair) (all []trial.Trial) {
	for _, leftOut := range combinations {
		inTurn := trial.Trial{LeftOut: leftOut}
		hasSecond := pair.Second != noSecond && !slices.Contains(leftOut, pair.Second)
		if hasSecond && !pair.IsAdjacent() { // the second request comes ahead of those between the two
			inTurn.Pair = trial.Pair{First: pair.First, Second: pair.Second}
		}
		all = append(all, inTurn)
		if hasSecond && !slices.Contains(leftOut, pair.First) {
			all = append(all, trial.Trial{LeftOut: leftOut, Pair: trial.Pair{First: pair.First, Second: pair.Second, Order: trial.Swapped}})
		}
	}
	return all
}

func keyOf(plan trial.Trial) string { return fmt.Sprint(plan.LeftOut, plan.Pair) }

// expectedRuns has the runs of Plans. It is safe for concurrent use.
type expectedRuns struct {
	mu   sync.Mutex
	runs map[string]*Expected // by keyOf
	done []*Expected
}

// Known returns the finished runs without faults whose state is right for a cell with these exchanges.
func (a *Application) Known(exchanges []recording.Exchange) []*Expected {
	a.others.mu.Lock()
	defer a.others.mu.Unlock()
	finished := append([]*Expected{a.Whole}, a.others.done...)
	return lists.Filter(finished, func(e *Expected) bool { return a.allows(e, exchanges) })
}

// StatesWithout returns the final state of the run that leaves out just one request and the requests that depend on it.
// It returns nil if that run has not been played.
func (a *Application) StatesWithout(request int) []state.View {
	a.others.mu.Lock()
	defer a.others.mu.Unlock()
	run := a.others.runs[keyOf(trial.Trial{LeftOut: []int{request}})]
	if run == nil {
		return nil
	}
	return run.Steps[len(run.Steps)-1:]
}

// Deviation returns how a run of Plans differs from the usual one, such as "leaves out POST /orders". It returns "" for the plan of Whole.
func (a *Application) Deviation(plan trial.Trial) string {
	switch {
	case len(plan.LeftOut) > 0:
		return "leaves out " + a.Requests[plan.LeftOut[0]].String()
	case plan.Pair.Second != noSecond:
		return "sends " + a.Requests[plan.Pair.Second].String() + " early"
	}
	return ""
}

// Add stores a run of Plans, unless it has one with that plan.
func (a *Application) Add(r *recording.Recording) {
	if a.wide != nil && r.Unnamed.Outputs != nil {
		a.wide.Add(r.WithUnnamed(a.varying))
	}
	o, key, e := a.others, keyOf(trial.Trial{LeftOut: r.LeftOut, Pair: r.Pair}), a.newExpected(r)
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.runs[key] == nil {
		o.done, o.runs[key] = append(o.done, e), e
	}
}

// Through returns the application as if its file ended after n requests, with the runs of Plans that have ended so far.
func (a *Application) Through(n int) *Application {
	if n == len(a.Requests) {
		return a
	}
	shorten := func(e *Expected) *Expected {
		return &Expected{Pair: e.Pair, Statuses: e.Statuses[:n], Steps: e.Steps[:n]}
	}
	shorter := *a
	shorter.Requests, shorter.Whole, shorter.others = a.Requests[:n], shorten(a.Whole), &expectedRuns{runs: map[string]*Expected{}}
	a.others.mu.Lock()
	defer a.others.mu.Unlock()
	for _, key := range slices.Sorted(maps.Keys(a.others.runs)) {
		e := shorten(a.others.runs[key])
		shorter.others.runs[key] = e
		shorter.others.done = append(shorter.others.done, e)
	}
	return &shorter
}
