package judge

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/judge/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
)

// This file reads the runs that only explain a bug. They change the cause of a problem, and never its outcome.

// BlameMemory gives a problem the cause that the idle restarts have shown. A record that only an amount has suggested is dropped, because
// a window lacks the sum of several.
func (p *Problem) BlameMemory(why *cause.Cause) {
	p.setCause(why)
	p.SetBecause(why.Because.With(p.Reasons...))
	if p.Finding.Kind == compare.WrongValue && !p.Record.IsSet() {
		p.beforeCause = p.unblamed + ": "
		p.Text, p.Story = p.beforeCause+why.Text, nil
	}
}

// setCause replaces the cause and the advice of a problem.
func (p *Problem) setCause(why *cause.Cause) {
	if p.beforeCause != "" {
		p.Text = p.beforeCause + why.Text
	}
	p.ReplaceAdvice(why.Advice)
	p.Cause, p.Mistake, p.Reach, p.Process = why.Text, why.Mistake, why.Reach, why.Process
	p.LeadsToRetry = why.Retries
	p.completeAdvice()
}

// ExplainAlone takes the story and the cause of a problem from a run in which one record has met the same fault alone. control has the same
// input without the fault. It reports false, and changes nothing, if the damage has vanished or that run explains less.
func ExplainAlone(p *Problem, r, control *recording.Recording, b *baseline.Baseline, rules *Rules, record int) bool {
	isWhole := func(r *recording.Recording) bool {
		return r.Reached && r.Ending == recording.Completed && r.Outputs != nil
	}
	if !isWhole(r) || !isWhole(control) || !isDamaged(p.Finding, b.Reference, r.Outputs, control.Outputs) {
		return false
	}
	e := cause.EvidenceOfAlone(r, control, b, p.Finding, record)
	if e == nil {
		return false
	}
	if p.isReplayed && e.IsLoss() {
		return false // the restart has written the skipped record, and this run has too few old ones to show the repeat
	}
	why := e.Find(rules.Cause, rules.Moment)
	story := e.Story()
	if story == nil || why.Mistake == "" && p.Mistake != "" {
		return false
	}
	p.setCause(why)
	if p.Finding.Kind == compare.WrongValue {
		p.Text, p.beforeCause = cause.ProblemText(e, why.Text), cause.BeforeCause(e)
		if p.hasAddedFault && why.Because.BeginWithMoment() {
			why.Because[0].IsMoment = false // it lacks the fault that the sweep has added to the cell
		}
		p.SetBecause(why.Because)
	}
	p.Story, p.Evidence = story, phrase.JoinClauses(p.Evidence, "the steps are those of a second run, in which that record came alone")
	return true
}

// isDamaged reports whether a run has the damage of a finding. Both the run and its control lack the rest of the input, so each has findings
// of its own, and only their difference counts.
func isDamaged(f *compare.Finding, reference *compare.Reference, outputs, ofControl compare.Run) bool {
	if surplus := len(outputs[f.Sink]) - len(ofControl[f.Sink]); f.Kind == compare.Lost && surplus < 0 || f.Kind == compare.Duplicated && surplus > 0 {
		return true // also if no word names the record
	}
	in := func(findings []compare.Finding) (all []compare.Difference) {
		for _, other := range findings {
			isSameKind := other.Kind == f.Kind || f.Kind != compare.Duplicated && other.Kind != compare.Duplicated // a short sum may be lost or wrong
			if other.Sink == f.Sink && isSameKind {
				all = append(all, other.Differences()...)
			}
		}
		return all
	}
	run, control := in(reference.Compare(outputs)), in(reference.Compare(ofControl))
	return len(run) > len(control) || slices.ContainsFunc(run, func(d compare.Difference) bool {
		return !slices.ContainsFunc(control, func(c compare.Difference) bool { return c.Name == d.Name && c.Detail == d.Detail })
	})
}
