package baseline

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/state"
)

// This file decides which states are right. A request that its response confirms must have all its effects. Any other must have all or none, and
// only a run without faults that leaves it out shows what "none" means for a balance or a stock.

// An Expected is a run without faults that leaves some requests out, or sends one early.
type Expected struct {
	Pair     cell.Pair    // the step of its first request has the work of both
	Statuses []int        // of each request; 0 if it was left out
	Steps    []state.View // after each request
}

func (a *Application) newExpected(r *recording.Recording) *Expected {
	e := &Expected{Steps: a.Lens.Views(r.Requests.Changes())}
	for i, x := range r.Requests.Exchanges {
		e.Statuses = append(e.Statuses, x.Status)
		if x.Second > 0 {
			e.Pair = cell.Pair{First: i, Second: x.Second}
		}
	}
	return e
}

// Choices returns the requests that a right state must leave out, and those that it may. Requests without any effect are in neither.
func (a *Application) Choices(exchanges []recording.Exchange) (unsent, failed []int) {
	for i, x := range exchanges {
		switch usual := a.Whole.Statuses[i]; {
		case len(a.Effects[i]) == 0:
		case x.Sends == 0:
			unsent = append(unsent, i)
		case !recording.IsGood(x.Status) && x.Status != usual, x.Denial != "":
			failed = append(failed, i)
		}
	}
	return unsent, failed
}

// allows reports whether the responses so far allow the state of a run without faults.
func (a *Application) allows(e *Expected, exchanges []recording.Exchange) bool {
	if p := e.Pair; p.Second > 0 && (p.First >= len(exchanges) || exchanges[p.First].Second != p.Second) {
		return false
	}
	unsent, failed := a.Choices(exchanges)
	for i := range exchanges {
		isLeftOut := e.Statuses[i] == 0 && len(a.Effects[i]) > 0
		if slices.Contains(unsent, i) && recording.IsGood(e.Statuses[i]) || isLeftOut && !slices.Contains(unsent, i) && !slices.Contains(failed, i) {
			return false
		}
	}
	return true
}

// maxExpected is the number of runs without faults that one cell may need. That covers all combinations of three failed requests.
// With more, a cell is undecided unless one of these runs has its state.
const maxExpected = 8

// Combinations returns the sets of requests that a right state may leave out, the most likely first, and reports whether those are all.
func (a *Application) Combinations(exchanges []recording.Exchange) (sets [][]int, isAll bool) {
	unsent, failed := a.Choices(exchanges)
	add := func(more ...int) {
		set := slices.Sorted(slices.Values(slices.Concat(unsent, more)))
		if len(sets) < maxExpected && !slices.ContainsFunc(sets, func(other []int) bool { return slices.Equal(set, other) }) {
			sets = append(sets, set)
		}
	}
	add(failed...)
	add(failed[min(1, len(failed)):]...)
	add()
	add(slices.DeleteFunc(slices.Clone(failed), func(i int) bool { return exchanges[i].Denial != "" })...)
	for bits := 1; bits < 1<<min(len(failed), maxExpected); bits++ {
		var chosen []int
		for n, i := range failed {
			if bits>>n&1 == 1 {
				chosen = append(chosen, i)
			}
		}
		add(chosen...)
	}
	return sets, len(sets) == 1<<min(len(failed), maxExpected)
}

// Plans returns the runs without faults whose state a cell may have, the most likely first. pair is that of the cell.
func Plans(combinations [][]int, pair cell.Pair) (all []cell.Trial) {
	for _, leftOut := range combinations {
		inTurn := cell.Trial{LeftOut: leftOut}
		hasSecond := pair.Second > 0 && !slices.Contains(leftOut, pair.Second)
		if hasSecond && !pair.IsAdjacent() {
			inTurn.Pair = cell.Pair{First: pair.First, Second: pair.Second}
		}
		all = append(all, inTurn)
		if hasSecond && !slices.Contains(leftOut, pair.First) {
			all = append(all, cell.Trial{LeftOut: leftOut, Pair: cell.Pair{First: pair.First, Second: pair.Second, Order: cell.Swapped}})
		}
	}
	return all
}

func keyOf(plan cell.Trial) string { return fmt.Sprint(plan.LeftOut, plan.Pair) }

// expectedRuns has the runs of Plans. It is safe for concurrent use.
type expectedRuns struct {
	mu   sync.Mutex
	runs map[string]*expectedRun // by keyOf
	done []*Expected
}

// An expectedRun is played by the first cell that needs it. The others wait at a channel, because virtual time stops at a lock.
type expectedRun struct {
	ended    chan struct{}
	err      error
	expected *Expected // once it has been played; the lock of expectedRuns guards it
}

// Known returns the runs so far that some responses allow.
func (a *Application) Known(exchanges []recording.Exchange) []*Expected {
	a.others.mu.Lock()
	defer a.others.mu.Unlock()
	return slices.DeleteFunc(append([]*Expected{a.Whole}, a.others.done...), func(e *Expected) bool { return !a.allows(e, exchanges) })
}

// StatesWithout returns the end of the run that leaves a request out, and otherwise only what depends on it. There may be none.
func (a *Application) StatesWithout(request int) []state.View {
	a.others.mu.Lock()
	defer a.others.mu.Unlock()
	run := a.others.runs[keyOf(cell.Trial{LeftOut: []int{request}})]
	if run == nil || run.expected == nil {
		return nil
	}
	return run.expected.Steps[len(run.expected.Steps)-1:]
}

// Need adds a run of Plans. It calls play, unless another cell has.
func (a *Application) Need(plan cell.Trial, play func() (*recording.Recording, error)) error {
	var what string
	switch {
	case len(plan.LeftOut) > 0:
		what = "leaves out " + a.Requests[plan.LeftOut[0]].String()
	case plan.Pair.Second > 0:
		what = "sends " + a.Requests[plan.Pair.Second].String() + " early"
	default:
		return nil
	}
	o, key := a.others, keyOf(plan)
	o.mu.Lock()
	run, hasBegun := o.runs[key]
	if !hasBegun {
		run = &expectedRun{ended: make(chan struct{})}
		o.runs[key] = run
	}
	o.mu.Unlock()
	if hasBegun {
		<-run.ended
		return run.err
	}
	defer close(run.ended)
	r, err := play()
	if err != nil {
		run.err = fmt.Errorf("a run without faults that %s has failed: %w", what, err)
		return run.err
	}
	e := a.newExpected(r)
	o.mu.Lock()
	defer o.mu.Unlock()
	o.done, run.expected = append(o.done, e), e
	return nil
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
	shorter.Requests, shorter.Whole, shorter.others = a.Requests[:n], shorten(a.Whole), &expectedRuns{runs: map[string]*expectedRun{}}
	a.others.mu.Lock()
	defer a.others.mu.Unlock()
	for _, key := range slices.Sorted(maps.Keys(a.others.runs)) {
		if e := a.others.runs[key].expected; e != nil {
			e = shorten(e)
			shorter.others.runs[key], shorter.others.done = &expectedRun{expected: e}, append(shorter.others.done, e)
		}
	}
	return &shorter
}
