package cell

import (
	"strings"

	"github.com/fencepostmq/fencepost/internal/verdict"
)

// An Outcome is the result of a cell.
type Outcome string

// The outcomes that are not kinds of the verdict.
const (
	ExactlyOnce   Outcome = "exactly once"
	Undecided     Outcome = "undecided" // the run cannot be judged
	InDoubt       Outcome = "in doubt"  // with --strict
	ProgramFailed Outcome = "program failed"
	Hung          Outcome = "hung"
	NotReached    Outcome = "not reached"
	CouldNotRun   Outcome = "could not run"
)

// The outcomes of a program whose outputs are compared. The first four are also values of compare.Kind.
const (
	Lost       Outcome = "lost"
	Unexpected Outcome = "not expected"
	WrongValue Outcome = "wrong value"
	Moved      Outcome = "moved"
	HalfDone   Outcome = "half done" // a request without a good response has only some of its effects
	GivenUp    Outcome = "given up"  // the application has recorded that a request has failed
	Blocked    Outcome = "blocked"   // by a bad record
	Stalled    Outcome = "stalled"
)

// The outcomes of OutcomeOfKind that a judge needs by name.
const (
	Duplicated                 = Outcome(verdict.Duplicated)
	Reordered                  = Outcome(verdict.Reordered)
	Missing                    = Outcome(verdict.Missing)
	Unconfirmed                = Outcome(verdict.Unconfirmed)
	WrongCount         Outcome = "wrong count"
	ProbablyDuplicated Outcome = "probably duplicated"
)

// Unproven is no outcome of a cell. It is the name by which --allow and --forbid select all damage that a correct program may have, too.
const Unproven Outcome = "unproven"

// IsDoubt reports whether an outcome leaves a sweep undecided where it does not fail it.
func (o Outcome) IsDoubt() bool { return o == Undecided || o == Stalled || o == Hung }

// Word returns an outcome with dashes for its spaces, so that it needs no quotes in a shell.
func (o Outcome) Word() string { return strings.ReplaceAll(string(o), " ", "-") }

// Is reports whether a user's word means the outcome.
func (o Outcome) Is(word string) bool { return o.Word() == Outcome(word).Word() }

// OutcomeOfKind returns the outcome of a cell whose worst finding has this kind.
func OutcomeOfKind(k verdict.Kind) Outcome { return Outcome(strings.ReplaceAll(string(k), "_", " ")) }

// OutcomeNames lists all outcomes.
func OutcomeNames() []string {
	return VerdictOutcomesAnd(Lost, HalfDone, Unexpected, WrongValue, Moved, GivenUp, Blocked, Undecided, InDoubt, Stalled, ProgramFailed, Hung, NotReached, CouldNotRun)
}

// VerdictOutcomesAnd lists the outcomes of a verdict, and then some others.
func VerdictOutcomesAnd(others ...Outcome) []string {
	all := []string{string(ExactlyOnce)}
	for _, k := range verdict.Kinds {
		all = append(all, string(OutcomeOfKind(k)))
	}
	for _, o := range others {
		all = append(all, string(o))
	}
	return all
}
