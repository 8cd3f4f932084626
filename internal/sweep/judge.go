package sweep

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/story"
	"github.com/fencepostmq/fencepost/internal/text"
)

// Excuses are the reasons why a problem does not break its cell.
type Excuses struct {
	Allowed []Allowance
	Known   []Bug // of an earlier report
}

// Judge decides whether a run breaks its cell, and why. It has no clock and no I/O.
func Judge(r *Recording, b *Baseline, excused Excuses) CellResult {
	c := CellResult{
		Cell: r.Cell, Outcome: ExactlyOnce, ExitCode: r.ExitCode, Restarts: r.Restarts, Seconds: r.Seconds,
		Events: slices.Clone(r.Events), Output: r.Output, FirstOutput: r.FirstOutput, Call: b.Load.callOf(r.Cell), notes: teardownNote(r),
	}
	isGentle := b.Service && r.Cell.kind().isGentle(r.Cell)
	switch {
	case r.Error != "":
		judgeError(&c, r, isGentle)
	case b.App != nil:
		judgeRequests(&c, r, b)
	case b.Service:
		judgeService(&c, r, b)
	default:
		judgeEnded(&c, r, b)
	}
	if isGentle {
		r.Cell.kind().soften(c.Problems)
		excused.Allowed = b.Load.allowancesFor(r.Cell, excused.Allowed)
	}
	c.conclude(excused)
	c.sightings = c.bugs()
	return c
}

// JudgeInOrder decides about a cell that has lacked a record with its files side by side, and has run again with each file whole before the next.
func JudgeInOrder(first, again CellResult) CellResult {
	first.Seconds += again.Seconds
	if len(again.sightings) > 0 {
		first.BrokeAgain, first.sightings = new(true), append(first.sightings, again.sightings...)
	}
	if len(again.sightings) > 0 || again.Outcome == NotReached {
		return first
	}
	for i, p := range first.Problems {
		if dependsOnOrder(p) {
			first.Problems[i] = Problem{
				Outcome: Undecided, Sink: p.Sink, Records: p.Records, Names: p.Names, key: "order",
				Text:   p.Text + "; the cell passes if each input file is whole before the next",
				Advice: "if a record may arrive before the one that it needs from another topic, keep it until then; if it cannot, this cell is no concern",
			}
		}
	}
	first.Report = ""
	first.conclude(Excuses{})
	first.sightings = first.bugs()
	return first
}

// dependsOnOrder reports whether the order of several inputs can explain a problem.
func dependsOnOrder(p Problem) bool {
	return p.isBug() && (p.Outcome == Lost || p.Outcome == Unexpected)
}

// JudgeUnconfirmed excuses the new bugs of a sweep that only one run has shown, because an earlier sweep may have missed them by chance.
func JudgeUnconfirmed(cells []CellResult, changes *Changes) {
	for i := range cells {
		c := &cells[i]
		for j := range c.Problems {
			p := &c.Problems[j]
			if p.Breaks && slices.ContainsFunc(changes.Bugs, func(b Change) bool { return b.Status == Unconfirmed && b.Bug == p.bug(c.Cell) }) {
				p.Breaks, p.Unconfirmed = false, true
			}
		}
		c.setOutcome()
	}
}

// conclude applies the excuses, and sets the outcome and the report.
func (c *CellResult) conclude(excused Excuses) {
	lines := []string{c.Report}
	for i := range c.Problems {
		p := &c.Problems[i]
		p.Breaks = p.Breaks && !allows(excused.Allowed, c.Cell, p.Outcome)
		if p.isBug() && slices.Contains(excused.Known, p.bug(c.Cell)) {
			p.Breaks, p.Known = false, true
		}
		lines = append(lines, p.lines(c.Report))
	}
	c.Report = strings.Join(slices.DeleteFunc(lines, func(l string) bool { return l == "" }), "\n")
	c.setOutcome()
}

// setOutcome takes the outcome of the first problem that breaks the cell, or else is a bug, or else leaves it undecided, or else of any.
func (c *CellResult) setOutcome() {
	rank := func(p Problem) int {
		return slices.Index([]bool{p.Breaks, p.isBug(), p.Outcome == Undecided, true}, true)
	}
	if len(c.Problems) > 0 {
		worst := slices.MinFunc(c.Problems, func(a, b Problem) int { return rank(a) - rank(b) })
		c.Outcome, c.Breaks = worst.Outcome, worst.Breaks
	}
}

// judgeError judges a run in which the sweep itself has failed.
func judgeError(c *CellResult, r *Recording, isGentle bool) {
	switch {
	case !isGentle:
		c.Problems = []Problem{{Outcome: CouldNotRun, Breaks: true, Text: r.Error}}
	case r.Reached:
		c.Problems = []Problem{{
			Outcome: Undecided, Text: "the fault has happened, but the run could not be finished: " + r.Error,
			Advice: "let the commands of the sweep work after this fault, too: --effects may have to wait for a lock",
		}}
	default:
		c.Outcome, c.Note = NotReached, "could not be set up: "+r.Error
	}
}

func judgeService(c *CellResult, r *Recording, b *Baseline) {
	f := r.Cell.kind()
	if c.compared = true; !r.Reached || r.Ending == Abandoned {
		c.Outcome = NotReached
	}
	if r.Ending == Abandoned {
		c.Note = r.Detail
		return
	}
	if f.Judge != nil {
		c.Problems = f.Judge(r, b)
		return
	}
	c.followUps = followUpsOf(r, b)
	var v ruling
	if r.Outputs != nil {
		m := newShortfall(r.standing(), b, f)
		v = rule(m, r, f)
		if r.Ending == Completed && !v.isBehind && !f.EndsAtCommit && (f.Compare != nil || len(b.Tail) > 0) {
			c.notes = append(c.notes, unjudgedNotes(r, b, m.findings)...)
		}
		c.notes = slices.Concat(c.notes, newSinkNotes(b.Reference.NewSinks(r.Outputs), v.findings), lateMoveNotes(r, v.findings))
	}
	var fields []compare.Difference
	if r.Outputs != nil && r.Ending == Completed && f.Compare == nil {
		fields = b.Reference.CompareFields(r.Outputs)
	}
	c.Problems = slices.Concat(explain(c, r, b, f, v.findings, fields), v.doubts, problemsOfEnding(c, r, b, f, &v))
	if r.Waited > b.Spec.Timers.Lost {
		c.Note = fmt.Sprintf("waited %s for the transaction of a dead process to time out, because the program may commit it after its restart, as Flink does; "+
			"--abort-transactions ends it at once", r.Waited.Round(time.Second))
	}
}

// A ruling sorts the differences of a run.
type ruling struct {
	findings []compare.Finding // that hold
	doubts   []Problem         // that are undecided
	lacks    bool              // some record is missing
	isBehind bool              // some record is missing that the program has still to handle
	waitsIn  string            // a passage that has records of a program that is blocked, or ""
}

// A doubt is why a missing record is not called lost, and what would decide it.
type doubt struct{ why, advice string }

var silentGroup = doubt{"but a group that reads it never commits, so it may still be waiting", "let each group commit its offsets"}

// rule decides which differences hold. A duplicate and a proven loss do, however the run has ended.
func rule(m *shortfall, r *Recording, fault *Fault) (v ruling) {
	for _, f := range m.findings {
		if !m.mayHeal(f) {
			if r.Ending == Completed || f.Kind == compare.Duplicated {
				v.findings = append(v.findings, f)
			}
			continue
		}
		holds, doubts := compare.Finding{Kind: f.Kind, Sink: f.Sink}, make(map[doubt]*compare.Finding)
		var order []doubt
		differences := f.Differences()
		for i, fate := range m.fatesOf(f) {
			to := &holds
			switch d := m.doubtAbout(fate, f, r, fault.Goal); {
			case fate == inBatch && len(m.base.Tail) > 0:
				continue
			case f.Kind == compare.Waiting && fault.Goal == pace.PastBadRecord && r.Ending == Stuck: // the blocked process may be its relay, too
				v.waitsIn = f.Holder.Sink
				continue
			case d != nil && doubts[*d] == nil:
				to, order = &compare.Finding{Sink: f.Sink}, append(order, *d)
				doubts[*d] = to
			case d != nil:
				to = doubts[*d]
			case fate >= inBatch && (r.Ending != Completed || fault.Goal == pace.PastBadRecord && !m.isSettled()):
				v.isBehind = true
				continue
			}
			to.Add(differences[i])
		}
		if holds.Records > 0 {
			v.findings = append(v.findings, holds)
		}
		for _, d := range order {
			v.doubts = append(v.doubts, undecided(m.base, doubts[d], d))
		}
	}
	v.lacks = len(v.doubts) > 0 || compare.Has(v.findings, compare.Lost)
	return v
}

// doubtAbout returns why a run cannot tell whether a record is lost, or nil.
func (m *shortfall) doubtAbout(fate fate, f compare.Finding, r *Recording, g pace.Goal) *doubt {
	switch {
	case fate == inPassage && f.Kind == compare.Waiting:
		return waitsIn(f.Holder.Sink)
	case fate == inPassage:
		return waitsIn(m.behindIn)
	case fate == inBatch && r.Ending == Completed:
		return &doubt{"and not committed, also after a restart", "if the program writes only full batches, let it write the rest after some time"}
	case fate == unproven && (r.Ending != Completed || g == pace.PastBadRecord):
		return &silentGroup
	case r.Ending == Completed || fate >= inBatch:
		return nil
	case r.Hidden:
		return &doubt{"but an open transaction hides a part of the outputs", "use --abort-transactions, or raise --timeout above the transaction's timeout"}
	case fate == stored:
		return &doubt{"but stored elsewhere, and the program did not run to its end", "let the program get past what has stopped it, so that it can finish its work"}
	}
	return nil
}

func waitsIn(sink string) *doubt {
	return &doubt{
		"but records still wait in " + sinkName(sink) + ", through which they only pass without faults",
		"find out why nothing takes them from " + sinkName(sink) + "; if that only takes longer, use --wait",
	}
}

func undecided(b *Baseline, f *compare.Finding, d doubt) Problem {
	cause := missingIn(f.Sink) + ", " + d.why
	return Problem{
		Outcome: Undecided, Sink: userName(f.Sink), Records: f.Records, Names: namesOf(f), Cause: cause, Advice: d.advice,
		Text: recordsText(b.Spec.input.Index, f) + ": " + cause,
	}
}

// problemsOfEnding returns what is wrong with how a run has ended.
func problemsOfEnding(c *CellResult, r *Recording, b *Baseline, f *Fault, v *ruling) []Problem {
	switch {
	case f.Goal == pace.PastBadRecord && (r.Ending == Stuck || v.isBehind):
		text := badRecords[r.Cell.Fault] + " blocks its partition"
		if r.Restarts > 0 && r.ExitCode != 0 {
			text += fmt.Sprintf(": the program exits with code %d again and again", r.ExitCode)
		}
		if v.waitsIn != "" {
			text += "; meanwhile records wait in " + sinkName(v.waitsIn)
		}
		c.notes = append(c.notes, Note{Name: noteBlocked, Text: text})
		return []Problem{{Outcome: Blocked, Text: text}}
	case r.Ending == Crashing:
		return []Problem{{
			Outcome: ProgramFailed, Breaks: true, Advice: "read its output: the fault is over, so the program should recover",
			Text: fmt.Sprintf("%s exited %d times in a row without any work, last with exit code %d", nameOf(r.Crashing), r.Failures+1, r.ExitCode),
		}}
	case r.Ending == TimedOut:
		return []Problem{{Outcome: Hung, Breaks: true, Text: "the program did not finish: " + r.Detail, Advice: "read its output; if it only needs longer, raise --timeout"}}
	case r.Ending == Stuck:
		return []Problem{stuckAtGap(r)}
	case r.Stalled > 0 && !v.lacks: // else it had nothing left to do
		p := Problem{
			Outcome: Stalled, Breaks: b.Survey.Criteria.Strict,
			Text: fmt.Sprintf("the program ran on and did nothing for %s, until it was started again", r.Stalled.Round(time.Second)),
		}
		if r.gotError() {
			p.Advice = "it got an error before: let the program exit after a fatal one, or fail its health check; if it retries later, use --wait"
		}
		return []Problem{p}
	}
	return nil
}

// maxNames is the number of records that a Problem lists.
const maxNames = 100

func namesOf(f *compare.Finding) (names []string) {
	for _, s := range f.Subjects[:min(maxNames, len(f.Subjects))] {
		names = append(names, s.Name)
	}
	return names
}

// explain rules on the findings of the comparison and on some wrong fields. It returns their problems, and marks their causes in the timeline.
func explain(c *CellResult, r *Recording, b *Baseline, fault *Fault, findings []compare.Finding, fields []compare.Difference) (all []Problem) {
	if len(findings)+len(fields) == 0 {
		return nil
	}
	run := story.NewRun(r.Acts, &r.Trace)
	groups, notes := ruleOn(r, run, b, findings, fields)
	c.notes, c.strays = append(c.notes, notes...), b.Reference.NewSinks(r.Outputs)
	for _, g := range groups {
		if g.Kind == compare.Waiting {
			all = append(all, undecided(b, &g.Finding, *waitsIn(g.Holder.Sink)))
			continue
		}
		e := newEvidence(r, run, b, &g.Finding)
		why := e.cause(fault)
		if why.note != nil {
			c.notes = appendNew(c.notes, *why.note)
			g.excuse = allowedRepeat
		}
		if g.excuse != nil && g.excuse != allowedRepeat && g.Kind != compare.Moved {
			all = append(all, excusedProblem(e, g.excuse))
			continue
		}
		p := problemOf(e, why)
		p.Breaks = g.excuse == nil
		if g.flag != "" {
			p.Because = joinClauses(p.Because, "if the status in its other output gives the record up, use "+g.flag)
		}
		if why.mark != "" {
			markCommit(c.Events, e.commit, why.mark)
		}
		all = append(all, p)
	}
	return all
}

func problemOf(e *evidence, why *cause) Problem {
	f := e.finding
	p := Problem{
		Outcome: Outcome(f.Kind), Sink: userName(f.Sink), Records: f.Records, Names: namesOf(f), Cause: why.text, Because: why.because, Advice: why.advice, key: why.key,
		Text: problemText(e, why.text),
	}
	if f.Kind != compare.Moved {
		p.Story = e.story()
	}
	if f.Kind == compare.WrongValue && f.Subjects[0].Excess != 0 {
		p.Direction = direction(f.Subjects[0].Excess > 0)
	}
	if f.Kind == compare.Lost && e.base.Service {
		p.Evidence = evidenceOfLoss(e.rec)
	}
	return p
}

// excusedProblem says what differs, and why that breaks nothing.
func excusedProblem(e *evidence, why *excuse) Problem {
	f, what := e.finding, e.missing()
	if f.Kind != compare.Lost {
		what = e.causeOfDifference().text
	}
	return Problem{
		Outcome: why.outcome, Sink: userName(f.Sink), Records: f.Records, Names: namesOf(f), Cause: what + ", but " + why.why, Advice: why.advice, isTrace: why.isTrace,
		Text: problemText(e, what) + ", but " + why.why,
	}
}

// evidenceOfLoss says how long the sweep has waited for a record, and how the program was stopped.
func evidenceOfLoss(r *Recording) string {
	var steps []string
	if r.Killed {
		steps = append(steps, "a kill", "a restart")
	}
	if r.Stalled > 0 && r.Ending == Completed {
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
	return "still missing after " + text.JoinAnd(steps) + "; if the program writes it later than that, use --wait"
}
