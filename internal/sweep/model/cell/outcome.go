package cell

import (
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
)

// An Outcome is the result of a cell: the worst kind of finding of the verdict, or one of these.
type Outcome = ended.Outcome

// The outcomes that are not kinds of the verdict.
const (
	ExactlyOnce           = ended.ExactlyOnce
	Lost                  = Outcome(compare.Lost)
	Unexpected            = Outcome(compare.Unexpected)
	Duplicated            = ended.Duplicated
	WrongValue            = Outcome(compare.WrongValue)
	Reordered             = ended.Reordered
	HalfDone      Outcome = "half done" // a request without a good response has only some of its effects
	GivenUp       Outcome = "given up"  // the application has recorded that a request has failed
	Blocked       Outcome = "blocked"   // by a bad record
	Moved                 = Outcome(compare.Moved)
	Undecided             = ended.Undecided
	InDoubt               = ended.InDoubt
	Stalled       Outcome = "stalled"
	ProgramFailed         = ended.ProgramFailed
	Hung                  = ended.Hung
	NotReached            = ended.NotReached
	CouldNotRun           = ended.CouldNotRun
)

// OutcomeNames lists all outcomes.
func OutcomeNames() []string {
	return ended.OutcomeNames(Lost, HalfDone, Unexpected, WrongValue, Moved, GivenUp, Blocked, Undecided, InDoubt, Stalled, ProgramFailed, Hung, NotReached, CouldNotRun)
}
