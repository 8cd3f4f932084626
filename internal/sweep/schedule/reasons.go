package schedule

import (
	"context"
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
	withoutKill,
	withLeases,
	failureRecords,
	shorterInput,
	notReached,
	withoutFault,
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

// A power is what a further run may do to a cell.
type power uint8

const (
	confirm power = 0               // the cell breaks if, and only if, it did before
	acquit  power = 1 << (iota - 1) // a cell that broke may no longer break
	convict                         // a cell that did not break may break
)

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
	switch {
	case a.result.Breaks == first.result.Breaks:
		return a, confirm
	case a.result.Breaks:
		return a, convict
	}
	return a, acquit
}

// merged holds merge to the reason's power.
func (r *reason) merged(s *Scheduler, first, again attempt) attempt {
	a, takes := r.proposed(s, first, again)
	if r.may&takes != takes {
		a = first
	}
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

func takeUnlessBroken(_ *Scheduler, first, again attempt) attempt {
	if first.result.Breaks {
		return first
	}
	return again
}

// takeIfDamaged takes a further run that has damage to report. Otherwise the cell gets only the damage that the user has allowed.
func takeIfDamaged(_ *Scheduler, first, again attempt) attempt {
	if !again.result.ReportsDamage() {
		first.result.AddDamageOf(again.result)
		return first
	}
	again.result.KeepNotesOf(first.result)
	again.result.KeepFollowUpsOf(first.result)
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
