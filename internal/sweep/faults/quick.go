package faults

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
)

// This file chooses the cells that find the most bugs. They run first, and --quick runs only them. The choice follows from the plan alone, so
// each sweep of a program has the same. TestQuick in internal/testkit/services counts what it misses.

// These patterns are in the syntax of --only.
var (
	// quickWithFlag have cells only because the user has given a flag for them.
	quickWithFlag = []string{faultDisturb, faultResponse, faultSideBySide, cell.Lose, faultAborted, cell.KeyOrder}

	quickInService = []string{
		"produce/before/kill", "produce/before/fatal", "produce/after/disconnect", "offset_commit/before/kill", "share_acknowledge/*/kill", "end_txn/*/kill",
		"end_txn/after/error", "fetch/after/pause", FaultBacklog, cell.Garbage, cell.DeadLetter, faultRetryTopic, faultLateRetry,
	}
	quickInApplication = []string{
		"produce/before/kill", "produce/before/fatal", "end_txn/after/kill", "fetch/after/pause", FaultBacklog, cell.Garbage, cell.Twice, cell.SlowCommit, cell.LostUpdate,
	}
	quickIfEnding = []string{
		"*/after/disconnect/first", "*/after/retriable/first", "produce/after/delay/first", "produce/before/fatal/first", cell.Outage, cell.Lose,
	}
)

// MarkQuick sets IsQuick in the plan of a service or an application. Each kind of record or request gets a cell in each process that has any for it.
func MarkQuick(plan []cell.Trial) {
	type group struct{ process, kind string }
	groupOf := func(t cell.Trial) group {
		if t.Request != "" && t.Position != cell.First {
			return group{t.Process, t.Route()}
		}
		return group{t.Process, t.Kind}
	}
	hasQuick := map[group]bool{}
	for i, t := range plan {
		plan[i].IsQuick = findsMost(t, plan)
		hasQuick[groupOf(t)] = hasQuick[groupOf(t)] || plan[i].IsQuick && runsByDefault(t)
	}
	for i, t := range plan {
		if !hasQuick[groupOf(t)] && runsByDefault(t) {
			plan[i].IsQuick, hasQuick[groupOf(t)] = true, true
		}
	}
}

func runsByDefault(t cell.Trial) bool {
	return t.IsFirst() && !t.IsRedundant && Of(t.Cell).Follows == nil && t.Fault != faultAborted
}

// MarkQuickEnded is MarkQuick for a program that ends.
func MarkQuickEnded(plan []cell.Trial) {
	for i, t := range plan {
		plan[i].IsQuick = slices.ContainsFunc(quickIfEnding, t.Matches)
	}
}

func findsMost(t cell.Trial, plan []cell.Trial) bool {
	isAtCall := t.API == t.Point.Dependency
	lacks := func(pattern string) bool {
		return !slices.ContainsFunc(plan, func(other cell.Trial) bool { return other.Process == t.Process && other.Matches(pattern) })
	}
	switch {
	case slices.ContainsFunc(quickWithFlag, t.Matches), isAtStream(t.Cell):
		return true
	case t.Request == "" && isAtCall:
		return isQuickAtCall(t)
	case t.Request == "" && t.Matches("offset_commit/after/kill"): // a held write finds the same, if the sweep sees one
		return lacks(faultOvertaken)
	case t.Request == "" && t.Matches("fetch/after/kill"): // for a program with a position of its own
		return lacks("offset_commit") && lacks("end_txn")
	case t.Request == "":
		return slices.ContainsFunc(quickInService, t.Matches)
	case isAtCall:
		return isQuickAtRequest(t)
	case t.IsAtCommit(): // otherwise the kills at the consumer's writes find the same
		return !slices.ContainsFunc(plan, func(other cell.Trial) bool { return other.IsAfterFetch && other.Process == t.Process })
	}
	return slices.ContainsFunc(quickInApplication, t.Matches)
}

// isQuickAtCall chooses an error at each call outside a transaction, and a lost response at each write that lasts.
func isQuickAtCall(t cell.Trial) bool {
	at := t.Point.Call
	switch t.Fault {
	case cell.Outage, faultOvertaken, faultRetryTopic, faultLateRetry:
		return true
	case string(dependency.Cut):
		return !at.InTxn && (t.Phase == cell.Before || at.Writes)
	}
	return false
}

// isQuickAtRequest chooses a kill after each write, and an error before it. A consumer is also killed before it, because a timer may have
// committed by then. Its error is the outage.
func isQuickAtRequest(t cell.Trial) bool {
	switch t.Fault {
	case cell.Kill:
		return t.Phase == cell.After || t.IsAfterFetch
	case string(dependency.Cut):
		return t.Phase == cell.Before && !t.IsAfterFetch
	}
	return t.Fault == cell.Outage && t.IsAfterFetch
}
