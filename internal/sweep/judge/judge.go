package judge

import (
	"fmt"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/shortfall"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
)

// judgeError judges a run in which the sweep itself has failed.
func judgeError(decision *Decision, r *recording.Recording, isLenient bool) {
	switch {
	case !isLenient, r.IsMachineError:
		decision.Problems = []Problem{{Outcome: cell.CouldNotRun, IsWrong: true, Text: r.Error}}
	case r.Reached:
		decision.Problems = []Problem{{
			Outcome: cell.Undecided, Text: "the fault has happened, but the run could not be finished: " + r.Error,
			Advice: "let the commands of the sweep work after this fault, too: --effects may have to wait for a lock",
		}}
	default:
		decision.Outcome, decision.Note = cell.NotReached, "could not be set up: "+r.Error
	}
}

// judgeService judges a cell of a program that consumes records: first its outputs, and then how the run has ended.
func judgeService(decision *Decision, r *recording.Recording, b *baseline.Baseline, rules *Rules) {
	decision.Compared = true
	if r.Ending == recording.Abandoned {
		decision.Outcome, decision.Note = cell.NotReached, r.Detail
		return
	}
	if !r.Reached { // a run can have problems without its fault, and those replace this outcome
		decision.Outcome = cell.NotReached
	}
	if rules.Judge != nil {
		judgeByRules(decision, r, b, rules)
		return
	}
	differences, wrongFields := compareOutputs(decision, r, b, rules)
	decision.Problems = slices.Concat(
		Explain(decision, r, b, rules, differences.findings, wrongFields), differences.doubts, problemsOfEnding(decision, r, b, rules, &differences))
	decision.Problems = append(decision.Problems, doubtsAboutLateMoves(r, b, differences.findings)...)
	if differences.isWhole && lists.Every(decision.Problems, isAllowedDuplicate) {
		decision.Problems = append(decision.Problems, mismatches(b, &differences, wrongFields)...)
	}
	if rules.Goal == pace.PastBadRecord && !b.Profile.ShowsLostRecords() {
		// Such a cell is only about progress. A correct service may pass --forbid new-topic or --forbid differs without it, and not with it.
		decision.Notes = lists.Filter(decision.Notes, note.Note.IsBlock)
	}
	if r.Accepted {
		keepOnlyBlock(decision)
	}
	if b.Profile.IsAtTopicEnd(r.Cell) {
		doubtAtTopicEnd(decision.Problems, b)
	}
	if trial.IsKillInLastFile(r.Cell) {
		doubtAfterRereading(decision, r, b)
	}
	doubtIfPaced(decision.Problems, r, b)
	if rules.CopiedIDs != nil {
		doubtAfterCopy(decision.Problems, b.Spec.Input.Index, rules.CopiedIDs(b))
	}
	if r.Cell.Fault == cell.Unstorable && len(decision.Problems) == 0 {
		decision.Untried = append(decision.Untried, whyNotRejected(r, b)...)
	}
	if r.BadRecord != "" {
		for i := range decision.Problems {
			decision.Problems[i].AddReason("the bad record is " + r.BadRecord)
		}
	}
	if r.Waited > b.Spec.Timers.Lost { // longer than the usual wait for a missing record, so the user may wonder
		decision.Note = fmt.Sprintf("waited %s for the transaction of a dead process to time out, because the program may commit it after its restart, as Flink does; "+
			"--abort-transactions ends it at once", r.Waited.Round(time.Second))
	}
}

// keepOnlyBlock drops what the outputs show, because the program has accepted the added record. That may rightly change any of them.
func keepOnlyBlock(decision *Decision) {
	decision.Problems = lists.Filter(decision.Problems, func(p Problem) bool { return p.Outcome == cell.Blocked })
	decision.Notes = lists.Filter(decision.Notes, note.Note.IsBlock)
}

// whyNotRejected returns the entry for a copied record that the database has not rejected, or nil.
func whyNotRejected(r *recording.Recording, b *baseline.Baseline) []trial.Untried {
	const what, see = "a record that the database rejects", "; see fencepost docs cells#unusual-input"
	switch {
	case !r.Reached || firstFailure(r, b) != "":
		return nil
	case r.Accepted:
		return trial.NotTried(what, "the program has accepted the added record"+see, "")
	}
	return trial.NotTried(what, "no call has failed for the added record, so the program has skipped it or its driver has rejected it"+see, "")
}

// judgeByRules judges a cell whose fault has its own comparison.
func judgeByRules(decision *Decision, r *recording.Recording, b *baseline.Baseline, rules *Rules) {
	decision.Problems = rules.Judge(r, b)
	if len(decision.Problems) == 0 && r.Ending != recording.Completed {
		decision.Problems = []Problem{{Outcome: cell.Blocked, Text: "the program has not come to the end of its input: " + r.Detail}}
	}
	for _, p := range decision.Problems {
		if p.Outcome == cell.Blocked && p.Advice != "" { // it is no finding, so nothing else would show its advice
			decision.Note = p.Text + "; to do: " + p.Advice
		}
	}
	if rules.Notes != nil {
		decision.Notes = append(decision.Notes, rules.Notes(r, b)...)
	}
	// The second effect of a copy is no problem, because --baseline would take it for the duplicate after a kill.
	if slices.ContainsFunc(decision.Notes, func(n note.Note) bool { return n.Name == note.Resent }) {
		decision.Outcome = cell.Duplicated
	}
}

// compareOutputs compares the outputs of a service with those without faults, and adds the notes about them to the decision.
func compareOutputs(decision *Decision, r *recording.Recording, b *baseline.Baseline, rules *Rules) (differences classified, wrongFields []compare.Difference) {
	if r.Outputs == nil {
		return classified{}, nil
	}
	short := shortfall.New(recording.ProgressOf(r), b, rules.Aim)
	if hasShorterInput(r) {
		short.KeepPassed()
	}
	differences = classify(short, r, rules.Goal)

	isCompleted := r.Ending == recording.Completed
	if isCompleted {
		differences.findings = withRowsBack(differences.findings, r, b)
	}
	comparesAll := rules.Compare == nil // otherwise the fault has its own comparison
	endsEarlyOnPurpose := rules.EndsAtCommit || hasShorterInput(r)
	hasFinalAmounts := isCompleted && !differences.isBehind && !endsEarlyOnPurpose
	usuallyLeavesBatch := len(b.Tail) > 0 || differences.leavesBatch
	mayLeaveAmountsOut := !comparesAll || usuallyLeavesBatch
	if hasFinalAmounts && mayLeaveAmountsOut {
		decision.Notes = append(decision.Notes, unjudgedNotes(r, b, short.Findings)...)
	}
	hasPassedBadRecord := hasFinalAmounts && rules.Goal == pace.PastBadRecord
	if hasPassedBadRecord && !usuallyLeavesBatch && len(differences.findings) == 0 {
		differences.doubts = append(differences.doubts, doubtsAfterBadRecord(short)...)
	}
	differences.outputs, differences.isWhole = short.Outputs, hasFinalAmounts && !mayLeaveAmountsOut
	decision.Notes = append(decision.Notes, note.OfNewSinks(b.Reference.NewSinks(r.Outputs), differences.findings)...)
	if isCompleted && comparesAll {
		wrongFields = fieldsBesideStale(b.Reference.CompareFields(r.Outputs), short.Findings, r, b)
	}
	return differences, wrongFields
}

// applyLeniency lets only the outcomes in Wrong be wrong in a lenient cell.
func (f *Rules) applyLeniency(problems []Problem) {
	for i, p := range problems {
		isAllowed := f.Wrong != nil && !slices.Contains(f.Wrong, p.Outcome)
		isTooHigh := p.Direction == phrase.Direction(true)
		mayCountBadRecord := f.Goal == pace.PastBadRecord && isTooHigh // a count of records may include the bad record that the cell adds
		if isAllowed || mayCountBadRecord {
			problems[i].IsWrong = false
		}
	}
}
