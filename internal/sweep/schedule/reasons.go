package schedule

import (
	"context"
	"fmt"
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// This file has the reasons for which a cell is played again, and the loop that plays them. ARCHITECTURE.md states their contract.

// reasons are tried in this order. Each is in a file again_*.go.
var reasons = []*reason{
	alone,
	withoutKill,
	withLeases,
	failureRecords,
	shorterInput,
	notReached,
	withoutFault,
	keptBack,
	stall,
	withoutAbort,
	onePartition,
	inOrder,
	laterFile,
	stallInFile,
	secondRun,
}

// A reason says when a cell needs a further run, how that run differs, and what it may decide.
type reason struct {
	name string
	may  power
	// isAboutRun lets the reason also apply to the further runs of the reasons after it. Without it, it applies only to the cell's result so far.
	isAboutRun bool
	// isSecondRun says that the cell needs no other run to confirm a bug.
	isSecondRun bool
	// times is how often it may apply in a row. nil is once.
	times func(attempt) int

	applies func(*Scheduler, attempt) bool
	// change makes the further run from a copy of the first. It returns false if there can be none. nil changes nothing.
	change func(_ *Scheduler, first attempt, next *setup) bool
	// merge returns the result after both runs. The loop sets the seconds. nil takes the further run, unless its fault has not happened.
	merge func(_ *Scheduler, first, again attempt) attempt
}

// A power is how a further run may change the result of a cell.
type power uint8

const (
	confirm power = 0               // the result stays the same
	convict power = 1 << (iota - 1) // to FAILED
	soften                          // from FAILED to UNDECIDED
	acquit                          // from FAILED to PASSED
	settle                          // from UNDECIDED to PASSED
	doubt                           // from PASSED to UNDECIDED

	// replace is for a run that takes the place of one which the sweep may have spoilt.
	replace = convict | soften | acquit | settle | doubt
)

// powerOf returns the power that it takes to replace a result by another.
func powerOf(before, after *result.CellResult) power {
	switch from, to := before.State(), after.State(); {
	case from == to:
		return confirm
	case to == result.Failed:
		return convict
	case from == result.Failed && to == result.Undecided:
		return soften
	case from == result.Failed:
		return acquit
	case from == result.Undecided:
		return settle
	}
	return doubt
}

// A setup is all that is needed to play a cell once.
type setup struct {
	baseline *baseline.Baseline
	trial    trial.Trial
}

// An attempt is a cell after some runs. Its recording is that of the run that its result is from.
type attempt struct {
	setup
	result       result.CellResult
	recording    *recording.Recording
	hasSecondRun bool
}

// A playFunc plays a cell.
type playFunc func(context.Context, setup) attempt

// playAgain applies some reasons to an attempt. playOnce plays each further run.
func (s *Scheduler) playAgain(ctx context.Context, a attempt, all []*reason, playOnce playFunc) attempt {
	for i, r := range all {
		for n := 0; n < r.limit(a) && ctx.Err() == nil && r.applies(s, a); n++ {
			next := a.setup
			if r.change != nil && !r.change(s, a, &next) {
				break
			}
			again := s.playAgain(ctx, playOnce(ctx, next), aboutRuns(all[:i]), playOnce)
			a = r.merged(s, a, again)
		}
		if a.result.HasRunError() {
			break // the cell could not run, even alone
		}
	}
	return a
}

func aboutRuns(all []*reason) []*reason {
	return lists.Filter(all, func(r *reason) bool { return r.isAboutRun })
}

func (r *reason) limit(a attempt) int {
	if r.times == nil {
		return 1
	}
	return r.times(a)
}

// proposed returns what merge makes of two runs, and the power that this takes.
func (r *reason) proposed(s *Scheduler, first, again attempt) (attempt, power) {
	merge, own := r.merge, first
	if merge == nil {
		merge = takeIfReached
	}
	own.result.Problems = slices.Clone(first.result.Problems)
	a := merge(s, own, again)
	return a, powerOf(&first.result, &a.result)
}

// needsRun reports whether a cell has no result if the further run can't be played. A bug that no such run could excuse stays proved.
func (r *reason) needsRun(first attempt) bool {
	return !first.result.Breaks || r.may&(soften|acquit) != 0
}

// outcome returns the cell after both runs. It panics if merge exceeds the reason's power, because that is a bug in Fencepost.
func (r *reason) outcome(s *Scheduler, first, again attempt) attempt {
	if again.result.HasRunError() && r.needsRun(first) {
		return again
	}
	if again.result.HasRunError() {
		return first
	}
	a, takes := r.proposed(s, first, again)
	if r.may&takes != takes {
		panic(fmt.Sprintf("the run %s may not change %s from %s to %s", r.name, first.trial.Name(), first.result.State(), a.result.State()))
	}
	return a
}

// merged is outcome, with the seconds of both runs.
func (r *reason) merged(s *Scheduler, first, again attempt) attempt {
	a := r.outcome(s, first, again)
	if r.isAboutRun {
		a.setup = first.setup // a later reason begins with the whole trial, and this one applies again
	}
	a.result.Seconds, a.hasSecondRun = first.result.Seconds+again.result.Seconds, first.hasSecondRun || r.isSecondRun
	return a
}

func takeIfReached(_ *Scheduler, first, again attempt) attempt {
	if again.result.Outcome == cell.NotReached {
		return first
	}
	return again
}

func takeAlways(_ *Scheduler, _, again attempt) attempt { return again }

// takeIfDamaged takes a further run that has damage to report. Otherwise the cell gets only the damage that the user has allowed.
func takeIfDamaged(_ *Scheduler, first, again attempt) attempt {
	if !again.result.ReportsDamage() {
		first.result.AddDamageOf(again.result)
		return first
	}
	again.result.KeepNotesOf(first.result)
	again.result.KeepFollowUpsOf(first.result)
	again.result.KeepProblemsOf(first.result)
	return again
}

// asConfirmation is the change for a run that only repeats the trial.
func asConfirmation(_ *Scheduler, _ attempt, next *setup) bool {
	next.trial.Purpose = trial.Confirm
	return true
}

// needsSecondRun is false if the cell has had one, and for a cell that breaks the order on purpose.
func (a attempt) needsSecondRun() bool { return !a.hasSecondRun && a.trial.Fault != cell.Lag }

func (a attempt) has(is func(result.Problem) bool) bool {
	return slices.ContainsFunc(a.result.Problems, is)
}
