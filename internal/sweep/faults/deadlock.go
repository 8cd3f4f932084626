package faults

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

const deadlockTried = "a deadlock"

// deadlockFault fails one write of each process, and leaves its connection open. A program may retry a lost connection, and take every
// error of the server for a bad record.
var deadlockFault = &Fault{
	Name: cell.Deadlock, Class: cell.ClassFailure, Needs: trial.NeedsWrite, Moment: "a deadlock came {}", Tried: deadlockTried,
	Applies: writesToDatabase, Cells: deadlockCells, Script: playCall, Lenient: always, Wrong: damage, MayGiveUp: true,
	AtRequest: &AtRequest{Moment: trial.TheProcess + " met a deadlock {}", Cells: deadlockAtRequest},
	Cause:     causeOfDeadlock,
}

func writesToDatabase(profile *trial.Profile) bool {
	return hasCall(profile, cell.Before, func(_ *trial.Calls, at dependency.Point) bool { return at.SQL != nil && at.Writes })
}

// locksRows reports whether a call is a single statement that changes rows. The proxy can only fail a call as a whole, and a procedure
// may commit on its way.
func locksRows(at dependency.Point) bool {
	if at.SQL == nil || len(at.SQL.Statements) != 1 {
		return false
	}
	return slices.Contains([]string{"insert", "update", "delete", "merge", "replace"}, at.SQL.First().Verb)
}

// isVictim chooses the last write of each transaction. There, a program that repeats only the failed statement loses the earlier ones.
func isVictim(c *trial.Calls, at dependency.Point) bool {
	if c.LacksTransactions {
		return false // the proxy could not undo a write to a MyISAM table
	}
	if !locksRows(at) {
		return false
	}
	return !slices.ContainsFunc(restOfTransaction(c.Points, at), locksRows)
}

// deadlockCells returns the one deadlock cell of a process in a service. The candidates are the usual calls, and those of each further kind.
func deadlockCells(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
	const action = trial.Action(dependency.Deadlock)
	all := profile.AtCalls(cell.Before, cell.Deadlock, action, isVictim)
	for n := range profile.Kinds {
		steps := ownSteps(profile, n)
		for _, s := range steps {
			if s.IsProduce() || s.HasCells {
				continue // a call with the usual cells is a candidate already
			}
			calls := profile.CallsTo(s.Dependency)
			calls.Points = trial.PointsAt(steps, s.Dependency)
			if isVictim(&calls, s.Point) {
				all = append(all, profile.AtStep(&profile.Kinds[n], s, cell.Before, cell.Deadlock, action))
			}
		}
	}
	if all == nil {
		return nil, whyNoDeadlock(profile)
	}
	return bestVictim(profile, all), nil
}

// deadlockAtRequest chooses the one deadlock cell of a process among its writes for all requests.
// It is called for each request, and returns the cell only for the request that makes the chosen write.
func deadlockAtRequest(profile *trial.Profile) ([]trial.Trial, []trial.Untried) {
	hit := trial.NewHit(cell.Before, cell.Deadlock, trial.Action(dependency.Deadlock), "")
	var all []trial.Trial
	for _, part := range profile.AtEachRequest() {
		for _, write := range part.AtCalls(cell.Before, "", "", isVictim) {
			all = append(all, part.HitCall(part.Request.Route, hit, write.Point))
		}
	}
	if all == nil {
		return nil, whyNoDeadlock(profile)
	}
	best := bestVictim(profile, all)
	if best[0].RequestIndex != profile.Request.Index {
		return nil, nil
	}
	return best, nil
}

// bestVictim returns the best of the candidate cells. It prefers a write in a transaction, because that holds locks while it waits for more.
func bestVictim(profile *trial.Profile, candidates []trial.Trial) []trial.Trial {
	inTxn := lists.Filter(candidates, func(t trial.Trial) bool { return t.Point.Call.InTxn })
	if len(inTxn) > 0 {
		candidates = inTxn
	}
	return firstOfEachDependency(profile, candidates)[:1]
}

func whyNoDeadlock(profile *trial.Profile) []trial.Untried {
	if !writesToDatabase(profile) {
		return nil
	}
	return trial.NotTried(deadlockTried+profile.OfProcess(), "that needs a single INSERT, UPDATE or DELETE, and tables that a rollback restores", "")
}

func causeOfDeadlock(e *cause.Evidence) *cause.Cause {
	if !isCommittedPastFailure(e) {
		return nil
	}
	return &cause.Cause{
		Text: e.Missing() + ", and committed after a deadlock", Mark: "after the failure", Mistake: cause.CommitsPastFailure, Reach: cause.AtThisFault,
		Advice: cause.DeadlockAdvice,
	}
}
