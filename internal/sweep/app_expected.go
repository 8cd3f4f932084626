package sweep

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/state"
)

// This file decides which states are right. A request that its response confirms must have all its effects. Any other must have all or none, and
// only a run without faults that leaves it out shows what "none" means for a balance or a stock.

// An Expected is a run without faults that leaves some requests out.
type Expected struct {
	Statuses []int        // of each request; 0 if it was left out
	Steps    []state.View // after each request
}

func (a *Application) newExpected(r *Recording) *Expected {
	e := &Expected{Steps: a.lens.Views(r.Requests.changes())}
	for _, x := range r.Requests.Exchanges {
		e.Statuses = append(e.Statuses, x.Status)
	}
	return e
}

// choices returns the requests that a right state must leave out, and those that it may. Requests without any effect are in neither.
func (a *Application) choices(exchanges []Exchange) (unsent, failed []int) {
	for i, x := range exchanges {
		switch usual := a.whole.Statuses[i]; {
		case len(a.effects[i]) == 0:
		case x.Sends == 0:
			unsent = append(unsent, i)
		case !isGood(x.Status) && x.Status != usual, x.Denial != "":
			failed = append(failed, i)
		}
	}
	return unsent, failed
}

// allows reports whether the responses so far allow the state of a run without faults.
func (a *Application) allows(e *Expected, exchanges []Exchange) bool {
	unsent, failed := a.choices(exchanges)
	for i := range exchanges {
		isLeftOut := e.Statuses[i] == 0 && len(a.effects[i]) > 0
		if slices.Contains(unsent, i) && isGood(e.Statuses[i]) || isLeftOut && !slices.Contains(unsent, i) && !slices.Contains(failed, i) {
			return false
		}
	}
	return true
}

// maxExpected is the number of runs without faults that one cell may need.
const maxExpected = 8

// combinations returns the sets of requests that a right state may leave out, the most likely first, and reports whether those are all.
func (a *Application) combinations(exchanges []Exchange) (sets [][]int, isAll bool) {
	unsent, failed := a.choices(exchanges)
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

// expectedRuns has the runs that leave requests out. It is safe for concurrent use.
type expectedRuns struct {
	mu   sync.Mutex
	runs map[string]*expectedRun // by the requests that they leave out
	done []*Expected
}

// An expectedRun is played by the first cell that needs it. The others wait at a channel, because virtual time stops at a lock.
type expectedRun struct {
	ended    chan struct{}
	err      error
	expected *Expected // once it has been played; the lock of expectedRuns guards it
}

// known returns the runs so far that some responses allow.
func (a *Application) known(exchanges []Exchange) []*Expected {
	a.others.mu.Lock()
	defer a.others.mu.Unlock()
	return slices.DeleteFunc(append([]*Expected{a.whole}, a.others.done...), func(e *Expected) bool { return !a.allows(e, exchanges) })
}

// need plays the run that leaves some requests out, unless another cell has.
func (s *scheduler) need(ctx context.Context, at Setting, leftOut []int) error {
	if len(leftOut) == 0 {
		return nil
	}
	o, key := &at.Baseline.App.others, fmt.Sprint(leftOut)
	o.mu.Lock()
	run, hasBegun := o.runs[key]
	if !hasBegun {
		run = &expectedRun{ended: make(chan struct{})}
		o.runs[key] = run
	}
	o.mu.Unlock()
	if !hasBegun {
		run.err = s.playWithout(ctx, at, leftOut)
		close(run.ended)
	}
	<-run.ended
	return run.err
}

func (s *scheduler) playWithout(ctx context.Context, at Setting, leftOut []int) error {
	a := at.Baseline.App
	at.Waiting = nil
	r, err := Play(ctx, at, Trial{fault: plainRequests, leftOut: leftOut})
	if err == nil {
		err = failureOf(at.Spec, r)
	}
	if err != nil {
		return fmt.Errorf("a run without faults that leaves out %s has failed: %w", a.requests[leftOut[0]], err)
	}
	a.addExpected(r, leftOut)
	if s.recorded != nil {
		s.recorded(r)
	}
	return nil
}

// addExpected adds a run that leaves requests out.
func (a *Application) addExpected(r *Recording, leftOut []int) {
	e := a.newExpected(r)
	a.others.mu.Lock()
	defer a.others.mu.Unlock()
	a.others.done = append(a.others.done, e)
	a.others.runs[fmt.Sprint(leftOut)].expected = e
}

// setExpected gives the run of a cell the states so far that its responses allow. They are not saved with it.
func (a *Application) setExpected(run *RequestRun) {
	_, isAll := a.combinations(run.Exchanges)
	run.Expected, run.IsUndecided = a.known(run.Exchanges), !isAll
}

// playRequests plays a cell, and the runs without faults that it has to be compared with.
func (s *scheduler) playRequests(ctx context.Context, at Setting, t Trial) (*Recording, error) {
	a := at.Baseline.App
	var wg sync.WaitGroup
	wg.Go(func() { s.need(ctx, at, []int{t.request}) }) //nolint:errcheck // a cell that depends on it gets the error below
	if s.serially {
		wg.Wait()
	}
	r, err := Play(ctx, at, t)
	wg.Wait()
	if err != nil || r.Ending != Completed {
		return r, err
	}
	run, got := r.Requests, a.lens.View(r.Outputs)
	sets, _ := a.combinations(run.Exchanges)
	for _, leftOut := range sets {
		if a.closest(a.known(run.Exchanges), len(a.requests)-1, got).isRight() {
			break
		}
		if err := s.need(ctx, at, leftOut); err != nil {
			return r, err
		}
	}
	a.setExpected(run)
	return r, nil
}
