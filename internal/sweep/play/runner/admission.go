package runner

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// An admission admits runs to the machine, in their order and up to a limit. While the machine is crowded, a sweep has only one run that is
// still starting. So it never comes to a halt, and several sweeps share the processors.
type admission struct {
	isCrowded func() bool // may be nil

	mu                sync.Mutex
	limit             int
	tickets           []*ticket     // of the runs that are alive, and then of those that wait
	changed           chan struct{} // is closed and replaced at each update
	crowded, admitted time.Time     // when that was last so
}

type ticket struct {
	state        state
	ignoresCrowd bool
	isExclusive  bool // it waits for all earlier runs to end, and all later ones wait for it
}

type state int

const (
	queued state = iota
	starting
	running
)

// A start shows in the load only after settling. So runs are admitted that far apart, for some time after the machine was crowded.
const (
	settling = 300 * time.Millisecond
	cautious = 5 * time.Second
)

// SetLimit changes the number of runs that may be alive at a time. It ends no run.
func (a *admission) SetLimit(runs int) { a.update(func() { a.limit = runs }) }

// AwaitRoom returns when a new run would be admitted at once, or ctx has ended.
func (a *admission) AwaitRoom(ctx context.Context) {
	a.await(ctx, func() bool { return a.isTurnLocked(len(a.tickets)) && a.isCalmLocked() })
}

// AwaitIdle returns when no run is alive or queued.
func (a *admission) AwaitIdle() {
	a.await(context.Background(), func() bool { return len(a.tickets) == 0 })
}

// enter reports whether a run was admitted before ctx ended.
func (a *admission) enter(ctx context.Context, t *ticket) bool {
	return a.await(ctx, func() bool {
		switch {
		case !a.isTurnLocked(slices.Index(a.tickets, t)):
			return false
		case t.ignoresCrowd:
			t.state = running
		case a.isCalmLocked():
			t.state, a.admitted = starting, time.Now()
		default:
			return false
		}
		a.wakeLocked()
		return true
	})
}

func (a *admission) leave(t *ticket) {
	a.update(func() { a.tickets = slices.DeleteFunc(a.tickets, func(other *ticket) bool { return other == t }) })
}

// isTurnLocked reports whether the ticket at an index is within the limit, and no earlier one waits.
func (a *admission) isTurnLocked(index int) bool {
	if index >= a.limit {
		return false
	}
	if index == 0 {
		return true
	}
	if slices.ContainsFunc(a.tickets[:min(index+1, len(a.tickets))], func(t *ticket) bool { return t.isExclusive }) {
		return false
	}
	return a.tickets[index-1].state != queued
}

// isCalmLocked reports whether the machine has room for a start.
func (a *admission) isCalmLocked() bool {
	if a.isCrowded != nil && a.isCrowded() {
		a.crowded = time.Now()
	}
	if !slices.ContainsFunc(a.tickets, func(t *ticket) bool { return t.state == starting }) {
		return true
	}
	if time.Since(a.crowded) >= cautious {
		return true
	}
	return time.Since(a.crowded) >= settling && time.Since(a.admitted) >= settling
}

// await reports whether a condition was true before ctx ended. It calls holds with the lock.
func (a *admission) await(ctx context.Context, holds func() bool) bool {
	for ctx.Err() == nil {
		a.mu.Lock()
		ok, changed := holds(), a.changed
		a.mu.Unlock()
		if ok {
			return true
		}
		select {
		case <-changed:
		case <-time.After(pace.SlowTick): // the load changes without an update
		case <-ctx.Done():
		}
	}
	return false
}

func (a *admission) update(change func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	change()
	a.wakeLocked()
}

func (a *admission) wakeLocked() {
	close(a.changed)
	a.changed = make(chan struct{})
}
