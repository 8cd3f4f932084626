package ended

import (
	"cmp"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// An End is how a program that ends has ended.
type End struct {
	Code    int
	Hung    bool // it was killed after the timeout
	Reached bool // the fault has fired

	// These may excuse an error.
	NoProduce     bool          // no Produce request has arrived in the whole run
	BeforeProduce bool          // none had arrived when the fault fired
	SentAgain     bool          // see fault.Reaction
	Waited        time.Duration // from the fault to the end
}

// Failed reports whether the program has not ended with a success.
func (e End) Failed() bool { return e.Hung || e.Code != 0 }

// unnoticedKinds are the findings that a program cannot know of. They count even if the program fails.
var unnoticedKinds = []verdict.Kind{verdict.FalselyAcknowledged, verdict.Duplicated, verdict.ProbablyDuplicated, verdict.CommittedTwice}

// harmlessOutcomes leave every record stored once, or the program has reported the failure. They do not break a lenient cell.
var harmlessOutcomes = []cell.Outcome{
	cell.ProgramFailed, cell.Hung, cell.InDoubt, cell.CouldNotRun, cell.Unconfirmed, cell.OutcomeOfKind(verdict.CommitUnconfirmed),
}

// Judge returns the outcome of a cell of a program that ends, and reports whether it breaks the cell.
func Judge(c cell.Cell, end End, v *verdict.Report, promise verdict.Promise) (o cell.Outcome, breaks bool) {
	if !end.Failed() && v.State != verdict.Pending {
		if !end.Reached && v.State == verdict.ExactlyOnce {
			return cell.NotReached, false
		}
		if v.State.Passed() {
			return worstOf(verdict.Kinds, v), false
		}
	}
	o = outcomeOfFailure(c, end, v, promise)
	mayFailSend := IsCombined(c) || c.Fault == cell.Metadata // see matchesUnknownTopic
	if mayFailSend && !end.Failed() {
		return judgeSuccess(o, v, promise)
	}
	if c.Fault == cell.Fatal && !end.Failed() && o == cell.Missing && mayHaveReplaced(v) { // as by a dead letter
		return judgeSuccess(o, v, promise)
	}
	if mayFailSend && mayOnlyLookRepeated(o, v) {
		return cell.ProgramFailed, false
	}
	if IsLenient(c) && slices.Contains(harmlessOutcomes, o) {
		if !end.Failed() && HasKind(v, verdict.Reordered) { // an unconfirmed send must not hide a wrong order
			return cell.Reordered, true
		}
		return o, false
	}
	if o == cell.ProgramFailed && c.Fault == cell.Fatal {
		return o, false // a program may exit after an error that no retry cures
	}
	return o, true
}

// outcomeOfFailure returns the outcome if the program has failed, or if its verdict has not passed.
func outcomeOfFailure(c cell.Cell, end End, v *verdict.Report, promise verdict.Promise) cell.Outcome {
	unnoticed := worstForbidden(unnoticedKinds, v, promise)
	switch {
	case end.Hung && !IsLenient(c):
		return cell.Hung
	case end.Failed() && unnoticed != cell.ExactlyOnce:
		return unnoticed
	case end.Hung:
		return cell.Hung
	case end.Code != 0:
		return cell.ProgramFailed
	case v.State == verdict.Pending:
		return cell.CouldNotRun // there were too many records to decide; the report says so
	}
	if worst := worstForbidden(verdict.Kinds, v, promise); worst != cell.ExactlyOnce {
		return worst
	}
	return cell.InDoubt
}

// worstOf returns the outcome for the first of kinds that the verdict has found, or ExactlyOnce.
func worstOf(kinds []verdict.Kind, v *verdict.Report) cell.Outcome {
	for _, k := range kinds {
		if HasKind(v, k) {
			return cell.OutcomeOfKind(k)
		}
	}
	return cell.ExactlyOnce
}

// HasKind reports whether a verdict has a finding of a kind.
func HasKind(v *verdict.Report, k verdict.Kind) bool {
	return slices.ContainsFunc(v.Topics, func(t verdict.Topic) bool { return t.Totals[k] > 0 })
}

// worstForbidden is worstOf for the findings that break the promise of their topic. promise is that of a topic without its own.
func worstForbidden(kinds []verdict.Kind, v *verdict.Report, promise verdict.Promise) cell.Outcome {
	for _, k := range kinds {
		for _, t := range v.Topics {
			if t.Totals[k] > 0 && !cmp.Or(verdict.PromiseOf(t), promise).Allows(k) {
				return cell.OutcomeOfKind(k)
			}
		}
	}
	return cell.ExactlyOnce
}
