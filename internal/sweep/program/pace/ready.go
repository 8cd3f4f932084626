package pace

import (
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/program/lifecycle"
)

// This file decides when a process is ready. The first run learns its habits, and each later start has to repeat them.
// A fact that is expensive to find is a function, which is called only if the decision depends on it.

// A FirstStart is a process in the run that learns its habits.
type FirstStart struct {
	Habits Habits // so far

	SinceStart time.Duration
	SinceHabit time.Duration // since any process has done something new
	IsClosed   bool          // nothing listens at the address of a request
	IsUnread   bool          // no process reads some partition of the input

	SinceLog       time.Duration // since it has printed a line of a new kind
	SinceBusy      time.Duration // since it has used more than BusyCPU
	SinceComputing time.Duration // the same with ComputingCPU
	IsComputing    bool          // it has done so in one of the last two looks
	BusyLimit      time.Duration // how long the processor alone keeps the run waiting

	WaitsForGroup    bool        // a request of it waits for a rebalance
	LacksAssignment  bool        // although it is a member of a group
	WaitsForDatabase bool        // it has a statement in flight
	IsAtWork         func() bool // it fetches an input or an output, or it polls a dependency
}

// GoesOn reports whether the process gives a sign that its start is not over.
func (s FirstStart) GoesOn(t Timers) bool {
	if s.WaitsForGroup {
		return true
	}
	hasStepsAhead := s.Habits.Count() == 0 || s.IsClosed
	if (hasStepsAhead || s.IsUnread) && s.SinceLog < t.Polls {
		return true // a migration logs its steps
	}
	if s.SinceHabit < t.Stalled || hasStepsAhead && s.SinceStart < MaxBusyStart {
		return s.isOccupied(t)
	}
	// Nothing new has happened for a long time, so only heavy work counts, as when a process fills a cache before it subscribes.
	if !s.IsComputing {
		return false
	}
	if s.SinceHabit >= s.BusyLimit {
		return false // it may spin for ever
	}
	return !s.IsAtWork()
}

// isOccupied reports whether the process waits for a server, or uses the processor for more than waiting for work.
func (s FirstStart) isOccupied(t Timers) bool {
	if s.LacksAssignment || s.WaitsForDatabase {
		return true
	}
	if s.Habits.waitsForWork() {
		return s.SinceComputing < t.Polls
	}
	return s.SinceBusy < t.Polls
}

// waitsForWork reports whether a process listens or fetches. Its loop then needs some CPU time even without work.
func (h Habits) waitsForWork() bool { return h.Ports > 0 || len(h.Topics) > 0 }

// HasBecomeBusy reports whether a process whose start seems to be over goes on with it. cpu returns its CPU time since the last regular look.
func (h Habits) HasBecomeBusy(sinceHabit time.Duration, cpu func() time.Duration, t Timers) bool {
	if sinceHabit >= t.Stalled {
		return false // it may spin for ever
	}
	return !h.waitsForWork() && cpu() > BusyCPU
}

// IsAwaited reports whether a run has to find out if a process with known habits is ready. wasReady is about its last start.
func IsAwaited(state lifecycle.State, wasReady, isReplaced bool) bool {
	if state == lifecycle.Finished {
		return false // it had nothing left to do, and stays down
	}
	if isReplaced {
		return false // its second instance works in its place
	}
	return !wasReady || !state.IsAlive()
}

// A LaterStart is a process whose habits are known.
type LaterStart struct {
	IsAlive    bool
	Usual      Habits
	Traffic    Habits // so far, without the ports
	Ports      func() int
	SinceStart time.Duration
	SinceSign  time.Duration // since it has used the processor, or printed a line of a new kind
}

// IsReady reports whether the process has repeated its habits, or is no longer waited for. patience is how long it may be silent.
func (s LaterStart) IsReady(patience time.Duration) bool {
	if !s.IsAlive {
		return false
	}
	if min(s.SinceStart, s.SinceSign) >= patience {
		return true // a restart may do less than a first start, which has also run the migrations
	}
	if s.SinceStart >= max(MaxBusyStart, patience) {
		return true // it may spin or log for ever
	}
	if s.Usual.Broker && !s.Traffic.Broker {
		return false
	}
	if !hasAll(s.Traffic.Topics, s.Usual.Topics) || !hasAll(s.Traffic.Servers, s.Usual.Servers) {
		return false
	}
	if s.Traffic.Subscriptions < s.Usual.Subscriptions {
		return false
	}
	return s.Usual.Ports == 0 || s.Ports() >= s.Usual.Ports
}

func hasAll(list, wanted []string) bool {
	return lists.Every(wanted, func(s string) bool { return slices.Contains(list, s) })
}

// A Peer is another process of the program, at the moment when one has exited during the start.
type Peer struct {
	IsAlive, WasReady bool
	HasExited         bool // by itself, in this run
	IsOlder           bool // it was started before the process that has exited
	HasHabits         bool // they are known
	SinceStart        time.Duration
	IsBusy            func() bool // it has just used the processor
}

// IsStarting reports whether the peer may not be ready yet, which excuses the exit. For example, a worker exits until the API has created its tables.
func (p Peer) IsStarting(t Timers) bool {
	hasOutlived := p.IsAlive && p.IsOlder
	if p.HasExited && !hasOutlived {
		return false // of two processes that exit again and again, only one excuses the other
	}
	if p.SinceStart > MaxBusyStart {
		return false
	}
	if p.HasHabits {
		return !p.WasReady || !p.IsAlive
	}
	if p.SinceStart < t.Polls {
		return true
	}
	if hasOutlived && p.SinceStart < t.Stalled {
		return true
	}
	return p.IsBusy()
}
