package judge

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/story"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file turns the proven differences of a service into problems, each with its cause or its excuse.

// maxNames is the number of records that a Problem lists.
const maxNames = 100

// NamesOf returns Problem.Names for a finding.
func NamesOf(f *compare.Finding) (names []string) {
	for _, s := range f.Subjects[:min(maxNames, len(f.Subjects))] {
		names = append(names, s.Name)
	}
	return names
}

// Explain turns the findings of the comparison and the wrong fields into problems, each with its cause or its excuse.
// It also adds notes to the decision, and marks the commits that are to blame in its timeline.
func Explain(decision *Decision, r *recording.Recording, b *baseline.Baseline, fault *Rules, findings []compare.Finding, fields []compare.Difference) (all []Problem) {
	if len(findings)+len(fields) == 0 {
		return nil
	}
	run := story.NewRun(r.Acts, &r.Trace)
	groups, notes := groupByExcuse(r, run, b, fault, findings, fields)
	decision.Notes = append(decision.Notes, notes...)
	decision.SideSinks = b.Reference.NewSinks(r.Outputs)
	for _, g := range groups {
		if g.Kind == compare.Waiting { // such as a row that is still in an outbox
			all = append(all, undecided(b, &g.Finding, *waitsIn(g.Holder.Sink, decision.wait)))
			continue
		}
		e := cause.NewEvidence(r, run, b, &g.Finding)
		why := e.Find(fault.Cause, fault.Moment)
		if why.Note != nil { // the fault asks for a note instead, as for work that is repeated at a rebalance
			decision.Notes = text.AppendNew(decision.Notes, *why.Note)
			g.excuse = allowedRepeat
		}
		if why.Remark != nil {
			decision.Notes = text.AppendNew(decision.Notes, *why.Remark)
		}
		// An excuse usually replaces the cause. But an allowed duplicate still says why the work was repeated, and a moved record where it went.
		needsCause := g.excuse == nil || g.excuse == allowedRepeat || g.Kind == compare.Moved
		if !needsCause {
			all = append(all, excusedProblem(e, g.excuse))
			continue
		}
		p := problemOf(e, why, decision.wait)
		p.IsWrong, p.Unproven = g.excuse == nil, g.unproven
		p.AddReason(g.hint)
		if why.Mark != "" {
			cause.MarkCommit(decision.Events, e.Commit, why.Mark)
		}
		all = append(all, p)
	}
	doubtCountedSurplus(all, b)
	return all
}

// doubtCountedSurplus marks the duplicates as unproven if nothing is wrong but the number of outputs. For example, a pause makes the run
// longer, so a timer that the runs without faults were too short for writes one more heartbeat.
func doubtCountedSurplus(problems []Problem, b *baseline.Baseline) {
	isCounted := func(p Problem) bool {
		if p.Outcome != cell.Duplicated || !b.MayVary(p.Sink) {
			return false
		}
		return lists.Every(p.Finding.Subjects, func(s compare.Subject) bool { return s.Name == "" })
	}
	if !lists.Every(problems, func(p Problem) bool { return !p.IsWrong || isCounted(p) }) {
		return
	}
	for i := range problems {
		if p := &problems[i]; p.IsWrong {
			p.Unproven = ended.OnlyCounted + "; if a timer does, use " + phrase.IgnoreFlag(p.Sink) + "; otherwise name the part that occurs once with --identity"
		}
	}
}

// problemOf returns the problem for a finding and its cause. The caller decides whether it is wrong.
func problemOf(e *cause.Evidence, why *cause.Cause, wait time.Duration) Problem {
	f := e.Finding
	p := Problem{
		Outcome: cell.Outcome(f.Kind), Sink: phrase.UserName(f.Sink), Records: f.Records, Names: NamesOf(f),
		Text: cause.ProblemText(e, why.Text), Cause: why.Text, beforeCause: cause.BeforeCause(e), Advice: why.Advice,
		Mistake: why.Mistake, Process: why.Process, Reach: why.Reach, Aliases: aliasesOf(e),
		Record: lists.At(e.Record()), Finding: f, HasHoles: e.Path.HasHoles(), hasAddedFault: e.Rec.AddedFault() != "",
		isReplayed: e.IsReplayed, surplus: surplusIn(e.Rec, f),
	}
	p.SetBecause(why.Because)
	if f.Kind != compare.Moved {
		p.Story = e.Story()
	}
	if f.Kind == compare.WrongValue {
		p.unblamed = cause.WrongValues(e)
	}
	if f.Kind == compare.WrongValue && isWrongAmount(f.Subjects[0]) {
		p.Direction = phrase.Direction(f.Subjects[0].Excess > 0)
	}
	if e.IsRetriedLate { // the newer record looks lost, but it was written and then overwritten
		p.Outcome = cell.WrongValue
	}
	if p.Outcome == cell.Lost && e.Base.Program.KeepsRunning() {
		p.Evidence = evidenceOfLoss(e.Rec, wait)
	}
	return p
}

// excusedProblem says what differs, and why that breaks nothing.
func excusedProblem(e *cause.Evidence, why *excuse) Problem {
	f, what := e.Finding, e.Missing()
	if f.Kind != compare.Lost {
		what = e.CauseOfDifference().Text
	}
	said := cause.ProblemText(e, what)
	if why.isLate { // no record is to blame
		what = phrase.PlaceName(f.Sink) + " differs from the first runs without faults"
		said = what
	}
	var key string
	if f.Kind == compare.WrongValue { // a failed lookup may leave many fields empty, and each has its own advice
		key = f.Sink + "\n" + why.why
	}
	return Problem{
		Key: key, Outcome: why.outcome, Sink: phrase.UserName(f.Sink), Records: f.Records, Names: NamesOf(f), Cause: what + ", but " + why.why, Advice: why.advice, MayBeOnlyLogged: why.mayBeOnlyLogged,
		Text: said + ", but " + why.why, Offer: why.offer, surplus: surplusIn(e.Rec, f),
	}
}

// evidenceOfLoss says how long the sweep has waited for a record, and how the program was stopped.
func evidenceOfLoss(r *recording.Recording, wait time.Duration) string {
	var steps []string
	if r.Killed {
		steps = append(steps, "a kill", "a restart")
	}
	if r.Stalled > 0 && r.Ending == recording.Completed {
		steps = append(steps, "a silence of "+r.Stalled.Round(time.Second).String(), "a restart")
	}
	if silence := r.Silence.Round(time.Second); silence > 0 {
		steps = append(steps, "a silence of "+silence.String())
	}
	if r.Terminated {
		steps = append(steps, "SIGTERM")
	} else {
		steps = append(steps, "the program's exit")
	}
	return "still missing after " + text.JoinAnd(steps) + "; " + errorOrWait(r, wait)
}

// errorOrWait names the error that a program kept getting. Only without one may a longer wait bring a missing record.
func errorOrWait(r *recording.Recording, wait time.Duration) string {
	if r.Failing != nil {
		return r.Failing.String()
	}
	if len(r.Expiries) > 0 && r.Expiries[0].Key != "" {
		return "the sweep had let the key " + phrase.Quote(r.Expiries[0].Key) + " expire, so that is no lease which holds it; if the program writes it later, " + offerWait(wait)
	}
	if len(r.Expiries) > 0 && unexpiredLease(r) == nil {
		return "the sweep had moved " + r.Expiries[0].Column + " back by a day, so no lease holds it; if a slow timer frees the row, " + offerWait(wait)
	}
	return "if the program writes it later than that, " + offerWait(wait)
}
