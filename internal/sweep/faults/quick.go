package faults

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// This file chooses the cells that find the most bugs. They run first, and --quick runs only them. The choice follows from the plan alone, so
// each sweep of a program has the same. TestQuick in internal/testkit/services counts what it misses.

// These patterns are in the syntax of --only.
var (
	// quickWithFlag have cells only because the user has given a flag for them, or because the program has acks=1.
	quickWithFlag = []string{faultDisturb, faultResponse, faultSideBySide, cell.Lose, faultAborted, cell.HugeNumbers, cell.KeyOrder}

	quickInService = []string{
		"produce/before/kill", "produce/before/fatal", "produce/after/disconnect", "offset_commit/before/kill", "share_acknowledge/*/kill", "end_txn/*/kill",
		"end_txn/after/error", faultTxnTimeout, "fetch/after/pause", FaultBacklog, cell.Garbage, cell.EmptyObject, cell.Unstorable, cell.DeadLetter,
		faultRetryTopic, faultLateRetry, cell.Resent, "input/before/lag",
	}
	quickInApplication = []string{
		"produce/before/kill", "produce/before/fatal", "end_txn/after/kill", "fetch/after/pause", FaultBacklog, cell.Garbage, cell.Twice, trial.SlowCommit, trial.LostUpdate,
	}
	quickIfEnding = []string{
		"*/after/disconnect/first", "*/after/retriable/first", "produce/after/delay/first", "end_txn/after/delay/first", "produce/before/fatal/first*", cell.Outage, cell.Lose,
	}
)

// MarkQuick sets IsQuick in the plan of a service or an application. Each kind of record or request gets a cell in each process that has any for it.
func MarkQuick(plan []trial.Trial) {
	type group struct{ process, kind string }
	groupOf := func(t trial.Trial) group {
		if isInApplication(t.Cell) && t.Position != cell.First { // the position of the cell is its route
			return group{t.Process, t.Route()}
		}
		return group{t.Process, t.Kind}
	}
	hasQuick := map[group]bool{}
	for i, t := range plan {
		plan[i].IsQuick = findsMost(t, plan)
		if plan[i].IsQuick && runsByDefault(t) {
			hasQuick[groupOf(t)] = true
		}
	}
	// A group without a quick cell gets its first one.
	for i, t := range plan {
		if !hasQuick[groupOf(t)] && runsByDefault(t) {
			plan[i].IsQuick, hasQuick[groupOf(t)] = true, true
		}
	}
}

// runsByDefault reports whether a cell runs without a pattern that names it, as far as the cell alone shows.
func runsByDefault(t trial.Trial) bool {
	if !t.IsFirst() {
		return false // the positions middle and last have not been seen to find more bugs
	}
	if Of(t.Cell).Follows != nil {
		return false // such as dead-letter, which runs only if another cell has shown a dead letter
	}
	return !t.IsRedundant && t.Fault != faultAborted && t.Fault != cell.HugeNumbers
}

// MarkQuickEnded is MarkQuick for a program that ends.
func MarkQuickEnded(plan []trial.Trial) {
	for i, t := range plan {
		plan[i].IsQuick = slices.ContainsFunc(quickIfEnding, t.Matches)
	}
}

// findsMost reports whether a cell of a plan is among those that find the most bugs.
func findsMost(t trial.Trial, plan []trial.Trial) bool {
	if slices.ContainsFunc(quickWithFlag, t.Matches) || isAtStream(t.Cell) {
		return true
	}
	if t.Fault == cell.Outage && isNamedAfterDependency(t) {
		return isQuickOutage(t, plan)
	}
	if isInApplication(t.Cell) {
		return findsMostInApplication(t, plan)
	}
	return findsMostInService(t, plan)
}

// isQuickOutage chooses one outage for each dependency of a process. In an application that is the consumer's, because a handler
// can pass an error on to its caller.
func isQuickOutage(t trial.Trial, plan []trial.Trial) bool {
	first := slices.IndexFunc(plan, func(other trial.Trial) bool {
		if other.Fault != cell.Outage || other.API != t.API || other.Process != t.Process {
			return false
		}
		return !isInApplication(t.Cell) || other.IsAfterFetch
	})
	return first >= 0 && plan[first].Name() == t.Name()
}

func findsMostInService(t trial.Trial, plan []trial.Trial) bool {
	processHasCell := func(pattern string) bool {
		return slices.ContainsFunc(plan, func(other trial.Trial) bool { return other.Process == t.Process && other.Matches(pattern) })
	}
	switch {
	case t.Fault == faultMidPoll, trial.IsKillInLastFile(t.Cell):
		return true
	case isAtLastWrite(t.Cell):
		return t.Fault != faultOvertaken
	case isNamedAfterDependency(t):
		return isQuickAtCall(t)
	case t.Matches("offset_commit/after/kill"):
		if !isOfFurtherKind(t.Cell) {
			return true // a restart before the first commit reads all records again, which hides that totals are only in memory
		}
		return !processHasCell(faultOvertaken) // a held write also finds a commit before the work
	case t.Matches("fetch/after/kill"): // only for a program that stores its own offsets, and so has no kill at a commit
		return !processHasCell("offset_commit") && !processHasCell("end_txn")
	}
	return slices.ContainsFunc(quickInService, t.Matches)
}

func findsMostInApplication(t trial.Trial, plan []trial.Trial) bool {
	if isNamedAfterDependency(t) {
		return isQuickAtRequest(t)
	}
	if t.IsAtCommit() { // the kills at the consumer's writes find the same, if it has any
		isAtConsumerWrite := func(other trial.Trial) bool { return other.IsAfterFetch && other.Process == t.Process }
		return !slices.ContainsFunc(plan, isAtConsumerWrite)
	}
	return slices.ContainsFunc(quickInApplication, t.Matches)
}

// isNamedAfterDependency holds for DATABASE_URL/after/cut/2, but not for request/before/twice, which may also hold a call.
func isNamedAfterDependency(t trial.Trial) bool { return t.API == t.Point.Dependency }

// isQuickAtCall chooses an error at each call outside a transaction, and a lost response at each write that lasts.
func isQuickAtCall(t trial.Trial) bool {
	at := t.Point.Call
	switch t.Fault {
	case faultOvertaken, faultRetryTopic, faultLateRetry:
		return true
	case string(dependency.Cut):
		return !at.InTxn && (t.Phase == cell.Before || at.Writes)
	}
	return false
}

// isQuickAtRequest chooses the quick cells at a write of an application: a kill after it, and an error before it.
func isQuickAtRequest(t trial.Trial) bool {
	isConsumer := t.IsAfterFetch
	switch t.Fault {
	case cell.Kill: // a consumer is also killed before its write, because a timer may have committed by then
		return t.Phase == cell.After || isConsumer
	case string(dependency.Cut): // the error for an HTTP handler or a relay
		return t.Phase == cell.Before && (!isConsumer || t.MayBeHandler || t.MayBeRelay)
	}
	return false
}
