package sweep

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// An Outcome is the result of a cell: the worst kind of finding of the verdict, or one of these.
type Outcome string

// The outcomes that are not kinds of the verdict.
const (
	ExactlyOnce   Outcome = "exactly once"
	Lost                  = Outcome(compare.Lost)
	Unexpected            = Outcome(compare.Unexpected)
	Duplicated            = Outcome(compare.Duplicated)
	WrongValue            = Outcome(compare.WrongValue)
	Reordered             = Outcome(compare.Reordered)
	HalfDone      Outcome = "half done" // a request without a good response has only some of its effects
	GivenUp       Outcome = "given up"  // the application has recorded that a request has failed
	Blocked       Outcome = "blocked"   // by a bad record
	Moved                 = Outcome(compare.Moved)
	Undecided     Outcome = "undecided" // the run cannot be judged
	InDoubt       Outcome = "in doubt"  // with --strict
	Stalled       Outcome = "stalled"
	ProgramFailed Outcome = "program failed"
	Hung          Outcome = "hung"
	NotReached    Outcome = "not reached"
	CouldNotRun   Outcome = "could not run"
)

func outcomeOfKind(k verdict.Kind) Outcome { return Outcome(strings.ReplaceAll(string(k), "_", " ")) }

// outcomeNames lists all outcomes.
func outcomeNames() []string {
	all := []string{string(ExactlyOnce)}
	for _, k := range verdict.Kinds {
		all = append(all, string(outcomeOfKind(k)))
	}
	for _, o := range []Outcome{Lost, HalfDone, Unexpected, WrongValue, Moved, GivenUp, Blocked, Undecided, InDoubt, Stalled, ProgramFailed, Hung, NotReached, CouldNotRun} {
		all = append(all, string(o))
	}
	return all
}

// An End is how a program that ends has ended.
type End struct {
	Code    int
	Hung    bool // it was killed after the timeout
	Reached bool // the fault has fired
}

func (e End) failed() bool { return e.Hung || e.Code != 0 }

// unnoticedKinds are the findings that a program cannot know of. They count even if the program fails.
var unnoticedKinds = []verdict.Kind{verdict.FalselyAcknowledged, verdict.Duplicated, verdict.ProbablyDuplicated, verdict.CommittedTwice}

// harmlessOutcomes leave every record stored once, or the program has reported the failure. They do not break a lenient cell.
var harmlessOutcomes = []Outcome{
	ProgramFailed, Hung, InDoubt, CouldNotRun, outcomeOfKind(verdict.Unconfirmed), outcomeOfKind(verdict.CommitUnconfirmed), outcomeOfKind(verdict.Reordered),
}

// JudgeVerdict returns the outcome of a cell of a program that ends, and reports whether it breaks the cell.
func JudgeVerdict(c Cell, end End, v *verdict.Report, promise verdict.Promise) (o Outcome, breaks bool) {
	counted := func(kinds []verdict.Kind) []verdict.Kind {
		return slices.DeleteFunc(slices.Clone(kinds), promise.Allows)
	}
	switch unnoticed := worstOf(counted(unnoticedKinds), v); {
	case end.failed() && unnoticed != ExactlyOnce && (!end.Hung || c.isLenient()):
		o = unnoticed
	case end.Hung:
		o = Hung
	case end.Code != 0:
		o = ProgramFailed
	case v.State == verdict.Pending:
		o = CouldNotRun // there were too many records to decide; the report says so
	case !end.Reached && v.State == verdict.ExactlyOnce:
		return NotReached, false
	case v.State.Passed():
		return worstOf(verdict.Kinds, v), false
	default:
		if o = worstOf(counted(verdict.Kinds), v); o == ExactlyOnce {
			o = InDoubt
		}
	}
	return o, (o != ProgramFailed || c.Fault != faultFatal) && (!c.isLenient() || !slices.Contains(harmlessOutcomes, o))
}

// worstOf returns the first of kinds that the verdict has.
func worstOf(kinds []verdict.Kind, v *verdict.Report) Outcome {
	for _, k := range kinds {
		if slices.ContainsFunc(v.Topics, func(t verdict.Topic) bool { return t.Totals[k] > 0 }) {
			return outcomeOfKind(k)
		}
	}
	return ExactlyOnce
}

// An Allowance lets cells break.
type Allowance struct {
	pattern string
	outcome Outcome // "" for any
}

// ParseAllowance reads PATTERN[=OUTCOME].
func (p *Program) ParseAllowance(spec string) (Allowance, error) {
	pattern, name, _ := strings.Cut(spec, "=")
	o := strings.ReplaceAll(name, "-", " ")
	if o != "" && !slices.Contains(outcomeNames(), o) {
		return Allowance{}, fmt.Errorf("%q: unknown outcome %q: want %s", spec, name, text.JoinOr(outcomeNames()))
	}
	return Allowance{pattern, Outcome(o)}, p.CheckPattern(pattern)
}

func allows(all []Allowance, c Cell, o Outcome) bool {
	return slices.ContainsFunc(all, func(a Allowance) bool { return c.Matches(a.pattern) && (a.outcome == "" || a.outcome == o) })
}

// allowancesFor returns the allowances of a gentle cell. One that matches a kill covers it, too.
func (l *Load) allowancesFor(c Cell, all []Allowance) []Allowance {
	for _, a := range all {
		if l.matchesKill(c, a.pattern) {
			all = append(slices.Clip(all), Allowance{"*", a.outcome})
		}
	}
	return all
}
