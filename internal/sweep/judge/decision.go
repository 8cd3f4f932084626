// Package judge decides whether the recording of a cell keeps the program's promise, and why not. It has no clock and no I/O.
package judge

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// Rules are what the fault of a cell changes about its judging.
type Rules struct {
	shortfall.Aim
	Moment string // what happens in the cell, in words
	Class  cell.FaultClass

	Cause func(*cause.Evidence) *cause.Cause                         // that is special to the fault; it may be nil, or return nil
	Judge func(*recording.Recording, *baseline.Baseline) []Problem   // in place of the comparison; it may be nil
	Notes func(*recording.Recording, *baseline.Baseline) []note.Note // that go with those of Judge; it may be nil

	CopiedIDs func(*baseline.Baseline) map[string]string // see faults.Fault

	MayGiveUp bool // the fault outlasts the retries of a correct program
	IsLenient bool
	Wrong     []cell.Outcome // the outcomes that are wrong in a lenient cell; nil for all
}

// A Decision is what one run of a cell shows, before any flag or earlier report allows a problem.
type Decision struct {
	Outcome  cell.Outcome // if there are no problems
	Report   string
	Note     string // about this cell
	Problems []Problem
	Events   []trace.Event // of the recording, with marks at the causes

	Notes     []note.Note     // for the result of the sweep
	Untried   []trial.Untried // the same
	TooShort  *ended.TooShort // nil unless the fault has ended before the client's timeout
	SideSinks []string        // the sinks outside the usual flow that the run has written to
	Compared  bool            // the outcome is that of the comparison
	HasAdvice bool            // Report says what to do

	wait time.Duration // of --wait, for the advice of Explain
}

// Decide judges a run.
func Decide(r *recording.Recording, b *baseline.Baseline, rules *Rules) *Decision {
	decision := decide(r, b, rules)
	if decision.Compared && decision.Outcome != cell.NotReached {
		judgeUnnamed(decision, r, b, rules)
	}
	askAboutUnnamed(decision.Problems, b)
	showSurplus(decision.Problems)
	return decision
}

// decide judges the outputs that a baseline has.
func decide(r *recording.Recording, b *baseline.Baseline, rules *Rules) *Decision {
	decision := &Decision{Outcome: cell.ExactlyOnce, Events: slices.Clone(r.Events), Notes: slices.Concat(note.OfExpired(r), note.OfTeardown(r), note.OfSharedKey(r), note.OfExpiredKeys(r))}
	decision.wait = b.Spec.Wait
	switch {
	case r.Error != "":
		judgeError(decision, r, rules.IsLenient)
	case b.Program == spec.Application:
		judgeRequests(decision, r, b, rules)
		if r.Cell.Fault == cell.Lag {
			judgeLag(decision, r, b)
		}
	case b.Program == spec.Service:
		judgeService(decision, r, b, rules)
	default:
		judgeEnded(decision, r, b, rules)
	}
	if r.MissedInput && len(decision.Problems) == 0 {
		decision.Outcome, decision.Note = cell.NotReached, "the fault has hit only records that the program writes without input; turn its timer off"
	}
	adviseOnClaim(decision.Problems, r, b)
	if rules.IsLenient {
		rules.applyLeniency(decision.Problems)
	}
	doubtAfterRefusal(decision, r)
	judgeWaits(decision, r)
	for i := range decision.Problems {
		p := &decision.Problems[i]
		p.Evidence = phrase.JoinClauses(p.Evidence, shorterInput(r, b))
		if b.Program.KeepsRunning() {
			p.completeAdvice()
		}
		if r.SharedKey != nil && p.Sink == r.SharedKey.Pattern {
			p.Evidence = phrase.JoinClauses(note.OfSharedKey(r)[0].Text, p.Evidence)
		}
	}
	return decision
}

// doubtAfterRefusal leaves a wrong cell undecided if the program was kept from a server or a folder that it needs only after a fault, as for its dead letters.
func doubtAfterRefusal(decision *Decision, r *recording.Recording) {
	i := slices.IndexFunc(decision.Problems, func(p Problem) bool { return p.IsWrong })
	if i < 0 || len(r.Refused) == 0 {
		return
	}
	decision.Problems = []Problem{{
		Outcome: cell.Undecided, Advice: strings.Join(r.Refused, "; also, "),
		Text: fmt.Sprintf("the outcome would be %q, but the program has asked for a server or a file that --confine does not allow", decision.Problems[i].Outcome),
	}}
}
