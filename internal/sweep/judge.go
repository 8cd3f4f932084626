package sweep

import (
	"fmt"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// Judge decides whether a run breaks its cell, and why. It has no clock and no I/O. The user's allowances come after it.
func Judge(r *Recording, b *Baseline) CellResult {
	c := CellResult{
		Cell: r.Cell, Outcome: ExactlyOnce, ExitCode: r.ExitCode, Restarts: r.Restarts, Seconds: r.Seconds,
		Events: slices.Clone(r.Events), Output: r.Output, FirstOutput: r.FirstOutput, Call: b.Load.callOf(r.Cell), notes: teardownNote(r),
	}
	if b.Service {
		judgeService(&c, r, b)
	} else {
		judgeEnded(&c, r, b)
	}
	return c
}

func judgeService(c *CellResult, r *Recording, b *Baseline) {
	f := faultNamed(r.Cell.Fault)
	if c.compared = true; !r.Reached || r.Ending == Abandoned {
		c.Outcome = NotReached
	}
	if r.Ending == Abandoned {
		c.Note = r.Detail
		return
	}
	var findings []compare.Finding
	if r.Outputs != nil {
		findings = f.differences(b, r.Outputs)
	}
	ending := problemsOfEnding(r, b, findings)
	if f.Goal == PastBadRecord {
		findings, ending = judgeBadRecord(c, r, findings, ending)
	}
	if r.Ending != Completed { // what is missing may still come
		findings = slices.DeleteFunc(findings, func(f compare.Finding) bool { return f.Kind != compare.Duplicated })
	}
	c.Problems = append(explain(c, r, b, f, findings), ending...)
	for i := range c.Problems {
		p := &c.Problems[i]
		if f.isGentle(r.Cell) && f.Breaks != nil && !slices.Contains(f.Breaks, p.Outcome) {
			p.Breaks = false
		}
	}
	if r.Waited > b.Spec.Timers.Lost {
		c.Note = fmt.Sprintf("waited %s for the transaction of a dead process to time out, because the program may commit it after its restart, as Flink does; "+
			"--abort-transactions ends it at once", r.Waited.Round(time.Second))
	}
}

// problemsOfEnding returns what is wrong with how a run has ended.
func problemsOfEnding(r *Recording, b *Baseline, findings []compare.Finding) []Problem {
	switch {
	case r.Ending == Crashing:
		return []Problem{{
			Outcome: ProgramFailed, Breaks: true, Advice: "read its output: the fault is over, so the program should recover",
			Text: fmt.Sprintf("the program exited %d times in a row without any work, last with exit code %d", r.Failures+1, r.ExitCode),
		}}
	case r.Ending == TimedOut:
		return []Problem{{Outcome: Hung, Breaks: true, Text: "the program did not finish: " + r.Detail, Advice: "read its output; if it only needs longer, raise --timeout"}}
	case r.Ending == Stuck:
		return []Problem{stuckAtGap(r)}
	case r.Stalled > 0 && !compare.Has(findings, compare.Lost): // else it had nothing left to do
		p := Problem{
			Outcome: Stalled, Breaks: b.Survey.Criteria.Strict, Advice: "let the program exit after a fatal error, or fail its health check",
			Text: fmt.Sprintf("the program ran on and did nothing for %s, until it was started again", r.Stalled.Round(time.Second)),
		}
		if !slices.ContainsFunc(r.Events, func(e trace.Event) bool { return e.Error != "" }) {
			p.Advice = "it got no error, so it probably waits in a call: give its calls a timeout, and see docs/clients.md#advice-for-each-client for clients that hang"
		}
		return []Problem{p}
	}
	return nil
}

// judgeBadRecord keeps only the losses of committed records. If others are missing, the bad record blocks them.
func judgeBadRecord(c *CellResult, r *Recording, findings []compare.Finding, ending []Problem) ([]compare.Finding, []Problem) {
	var lost []compare.Finding
	isBlocked := r.Ending == Stuck
	for _, f := range findings {
		f.Subjects = slices.DeleteFunc(f.Subjects, func(s compare.Subject) bool { return s.Shared && r.Ending == Stuck || !r.isCommitted(s.Input) })
		if isBlocked, f.Records = isBlocked || len(f.Subjects) < f.Records, len(f.Subjects); f.Records > 0 {
			lost = append(lost, f)
		}
	}
	if !isBlocked {
		return lost, ending
	}
	text := badRecords[r.Cell.Fault] + " blocks its partition"
	if r.Restarts > 0 && r.ExitCode != 0 {
		text += fmt.Sprintf(": the program exits with code %d again and again", r.ExitCode)
	}
	c.notes = append(c.notes, Note{Name: noteBlocked, Text: text})
	return lost, []Problem{{Outcome: Blocked, Text: text}}
}

// maxNames is the number of records that a Problem lists.
const maxNames = 100

// explain turns the findings of the comparison into problems, and marks their causes in the timeline of the cell.
func explain(c *CellResult, r *Recording, b *Baseline, fault *Fault, findings []compare.Finding) (all []Problem) {
	for i := range findings {
		f := &findings[i]
		e := newEvidence(r, b, f)
		why := e.cause(fault)
		p := Problem{
			Outcome: Outcome(f.Kind), Sink: userName(f.Sink), Records: f.Records, Cause: why.text, Because: why.because, Advice: why.advice, key: why.key,
			Breaks: f.Kind != compare.Moved && why.note == nil && !(e.allowsDuplicates && e.mayBeRepeat()),
			Text:   problemText(b.Spec.input.Index, f, why.text),
		}
		for _, s := range f.Subjects[:min(maxNames, len(f.Subjects))] {
			p.Names = append(p.Names, s.Name)
		}
		if why.note != nil {
			c.notes = appendNew(c.notes, *why.note)
		}
		if why.mark != "" {
			markCommit(c.Events, e.commit, why.mark)
		}
		all = append(all, p)
	}
	return all
}
