package judge

import (
	"fmt"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/story"
	"github.com/fencepostmq/fencepost/internal/text"
)

// judgeError judges a run in which the sweep itself has failed.
func judgeError(decision *Decision, r *recording.Recording, isLenient bool) {
	switch {
	case !isLenient:
		decision.Problems = []Problem{{Outcome: cell.CouldNotRun, Breaks: true, Text: r.Error}}
	case r.Reached:
		decision.Problems = []Problem{{
			Outcome: cell.Undecided, Text: "the fault has happened, but the run could not be finished: " + r.Error,
			Advice: "let the commands of the sweep work after this fault, too: --effects may have to wait for a lock",
		}}
	default:
		decision.Outcome, decision.Note = cell.NotReached, "could not be set up: "+r.Error
	}
}

func judgeService(decision *Decision, r *recording.Recording, b *baseline.Baseline, f *Rules) {
	if decision.Compared = true; !r.Reached || r.Ending == recording.Abandoned {
		decision.Outcome = cell.NotReached
	}
	if r.Ending == recording.Abandoned {
		decision.Note = r.Detail
		return
	}
	if f.Judge != nil {
		decision.Problems = f.Judge(r, b)
		return
	}
	var v classified
	if r.Outputs != nil {
		m := baseline.NewShortfall(baseline.ProgressOf(r), b, f.Aim)
		v = classify(m, r, f)
		if r.Ending == recording.Completed && !v.isBehind && !f.EndsAtCommit && (f.Compare != nil || len(b.Tail) > 0) {
			decision.Notes = append(decision.Notes, unjudgedNotes(r, b, m.Findings)...)
		}
		decision.Notes = slices.Concat(decision.Notes, baseline.NewSinkNotes(b.Reference.NewSinks(r.Outputs), v.findings), lateMoveNotes(r, v.findings))
	}
	var fields []compare.Difference
	if r.Outputs != nil && r.Ending == recording.Completed && f.Compare == nil {
		fields = b.Reference.CompareFields(r.Outputs)
	}
	decision.Problems = slices.Concat(Explain(decision, r, b, f, v.findings, fields), v.doubts, problemsOfEnding(decision, r, b, f, &v))
	if r.Waited > b.Spec.Timers.Lost {
		decision.Note = fmt.Sprintf("waited %s for the transaction of a dead process to time out, because the program may commit it after its restart, as Flink does; "+
			"--abort-transactions ends it at once", r.Waited.Round(time.Second))
	}
}

// A classified has the differences of a run, sorted by whether they count.
type classified struct {
	findings []compare.Finding // that hold
	doubts   []Problem         // that are undecided
	lacks    bool              // some record is missing
	isBehind bool              // some record is missing that the program has still to handle
	waitsIn  string            // a transit sink that has records of a program that is blocked, or ""
}

// A doubt is why a missing record is not called lost, and what would decide it.
type doubt struct{ Why, Advice string }

var SilentGroup = doubt{"but a group that reads it never commits, so it may still be waiting", "let each group commit its offsets"}

// classify decides which differences hold. A duplicate and a proven loss do, however the run has ended.
func classify(m *baseline.Shortfall, r *recording.Recording, fault *Rules) (v classified) {
	for _, f := range m.Findings {
		if !m.MayHeal(f) {
			if r.Ending == recording.Completed || f.Kind == compare.Duplicated {
				v.findings = append(v.findings, f)
			}
			continue
		}
		holds, doubts := compare.Finding{Kind: f.Kind, Sink: f.Sink}, make(map[doubt]*compare.Finding)
		var order []doubt
		differences := f.Differences()
		for i, fate := range m.FatesOf(f) {
			to := &holds
			switch d := doubtAbout(m, fate, f, r, fault.Goal); {
			case fate == baseline.InBatch && len(m.Base.Tail) > 0:
				continue
			case f.Kind == compare.Waiting && fault.Goal == pace.PastBadRecord && r.Ending == recording.Stuck: // the blocked process may be its relay, too
				v.waitsIn = f.Holder.Sink
				continue
			case d != nil && doubts[*d] == nil:
				to, order = &compare.Finding{Sink: f.Sink}, append(order, *d)
				doubts[*d] = to
			case d != nil:
				to = doubts[*d]
			case fate >= baseline.InBatch && (r.Ending != recording.Completed || fault.Goal == pace.PastBadRecord && !m.IsSettled()):
				v.isBehind = true
				continue
			}
			to.Add(differences[i])
		}
		if holds.Records > 0 {
			v.findings = append(v.findings, holds)
		}
		for _, d := range order {
			v.doubts = append(v.doubts, undecided(m.Base, doubts[d], d))
		}
	}
	v.lacks = len(v.doubts) > 0 || compare.Has(v.findings, compare.Lost)
	return v
}

// doubtAbout returns why a run cannot tell whether a record is lost, or nil.
func doubtAbout(m *baseline.Shortfall, fate baseline.Fate, f compare.Finding, r *recording.Recording, g pace.Goal) *doubt {
	switch leased := stillLeased(r); {
	case fate >= baseline.Stored && leased != nil:
		return &doubt{"but " + leased.why, leased.advice}
	case fate == baseline.InTransit && f.Kind == compare.Waiting:
		return waitsIn(f.Holder.Sink)
	case fate == baseline.InTransit:
		return waitsIn(m.BehindIn)
	case fate == baseline.InBatch && r.Ending == recording.Completed:
		return &doubt{"and not committed, also after a restart", "if the program writes only full batches, let it write the rest after some time"}
	case fate == baseline.Unproven && (r.Ending != recording.Completed || g == pace.PastBadRecord):
		return &SilentGroup
	case r.Ending == recording.Completed || fate >= baseline.InBatch:
		return nil
	case r.Hidden:
		return &doubt{"but an open transaction hides a part of the outputs", "use --abort-transactions, or raise --timeout above the transaction's timeout"}
	case fate == baseline.Stored:
		return &doubt{"but stored elsewhere, and the program did not run to its end", "let the program get past what has stopped it, so that it can finish its work"}
	}
	return nil
}

func waitsIn(sink string) *doubt {
	return &doubt{
		"but records still wait in " + phrase.SinkName(sink) + ", through which they only pass without faults",
		"find out why nothing takes them from " + phrase.SinkName(sink) + "; if that only takes longer, use --wait",
	}
}

func undecided(b *baseline.Baseline, f *compare.Finding, d doubt) Problem {
	cause := phrase.MissingIn(f.Sink) + ", " + d.Why
	return Problem{
		Outcome: cell.Undecided, Sink: phrase.UserName(f.Sink), Records: f.Records, Names: namesOf(f), Cause: cause, Advice: d.Advice,
		Text: phrase.RecordsText(b.Spec.Input.Index, f) + ": " + cause,
	}
}

// problemsOfEnding returns what is wrong with how a run has ended.
func problemsOfEnding(decision *Decision, r *recording.Recording, b *baseline.Baseline, f *Rules, v *classified) []Problem {
	switch {
	case f.Goal == pace.PastBadRecord && (r.Ending == recording.Stuck || v.isBehind):
		text := cell.BadRecords[r.Cell.Fault] + " blocks its partition"
		if r.Restarts > 0 && r.ExitCode != 0 {
			text += fmt.Sprintf(": the program exits with code %d again and again", r.ExitCode)
		}
		if v.waitsIn != "" {
			text += "; meanwhile records wait in " + phrase.SinkName(v.waitsIn)
		}
		decision.Notes = append(decision.Notes, baseline.Note{Name: baseline.NoteBlocked, Text: text})
		return []Problem{{Outcome: cell.Blocked, Text: text}}
	case r.Ending == recording.Crashing:
		return []Problem{{
			Outcome: cell.ProgramFailed, Breaks: true, Advice: "read its output: the fault is over, so the program should recover",
			Text: fmt.Sprintf("%s exited %d times in a row without any work, last with exit code %d", phrase.NameOf(r.Crashing), r.Failures+1, r.ExitCode),
		}}
	case r.Ending == recording.TimedOut && r.Failing != nil:
		return []Problem{hungAtError(r)}
	case r.Ending == recording.TimedOut:
		return []Problem{{Outcome: cell.Hung, Breaks: true, Text: "the program did not finish: " + r.Detail, Advice: "read its output; if it only needs longer, raise --timeout"}}
	case r.Ending == recording.Stuck:
		return []Problem{stuckAtGap(r)}
	case r.Stalled > 0 && !v.lacks: // else it had nothing left to do
		p := Problem{
			Outcome: cell.Stalled, Breaks: b.Survey.Criteria.Strict,
			Text: fmt.Sprintf("the program ran on and did nothing for %s, until it was started again", r.Stalled.Round(time.Second)),
		}
		if r.Failing != nil {
			p.Text = "the program did not get on until it was started again: " + r.Failing.String()
		} else if r.GotError() {
			p.Advice = "it got an error before: let the program exit after a fatal one, or fail its health check; if it retries later, use --wait"
		}
		return []Problem{p}
	}
	return nil
}

// hungAtError is the problem of a program that keeps getting one error. It has no advice, because more time does not help, and only the
// program's author knows what does.
func hungAtError(r *recording.Recording) Problem {
	cause := r.Failing.String()
	return Problem{
		Outcome: cell.Hung, Breaks: true, Text: "the program did not finish: " + cause, Cause: cause,
		Key: fmt.Sprint(r.Failing.Process, "\n", r.Failing.Dependency, "\n", r.Failing.Error),
	}
}

// maxNames is the number of records that a Problem lists.
const maxNames = 100

func namesOf(f *compare.Finding) (names []string) {
	for _, s := range f.Subjects[:min(maxNames, len(f.Subjects))] {
		names = append(names, s.Name)
	}
	return names
}

// Explain judges the findings of the comparison and some wrong fields. It returns their problems, and marks their causes in the timeline.
func Explain(decision *Decision, r *recording.Recording, b *baseline.Baseline, fault *Rules, findings []compare.Finding, fields []compare.Difference) (all []Problem) {
	if len(findings)+len(fields) == 0 {
		return nil
	}
	run := story.NewRun(r.Acts, &r.Trace)
	groups, notes := groupByExcuse(r, run, b, fault, findings, fields)
	decision.Notes, decision.SideSinks = append(decision.Notes, notes...), b.Reference.NewSinks(r.Outputs)
	for _, g := range groups {
		if g.Kind == compare.Waiting {
			all = append(all, undecided(b, &g.Finding, *waitsIn(g.Holder.Sink)))
			continue
		}
		e := cause.NewEvidence(r, run, b, &g.Finding)
		why := e.Find(fault.Cause, fault.Moment)
		if why.Note != nil {
			decision.Notes = text.AppendNew(decision.Notes, *why.Note)
			g.excuse = allowedRepeat
		}
		if g.excuse != nil && g.excuse != allowedRepeat && g.Kind != compare.Moved {
			all = append(all, excusedProblem(e, g.excuse))
			continue
		}
		p := problemOf(e, why)
		p.Breaks = g.excuse == nil
		if g.flag != "" {
			p.Because = phrase.JoinClauses(p.Because, "if the status in its other output gives the record up, use "+g.flag)
		}
		if why.Mark != "" {
			cause.MarkCommit(decision.Events, e.Commit, why.Mark)
		}
		all = append(all, p)
	}
	return all
}

func problemOf(e *cause.Evidence, why *cause.Cause) Problem {
	f := e.Finding
	p := Problem{
		Outcome: cell.Outcome(f.Kind), Sink: phrase.UserName(f.Sink), Records: f.Records, Names: namesOf(f), Cause: why.Text, Because: why.Because, Advice: why.Advice,
		Mistake: why.Mistake, Process: why.Process, Reach: why.Reach, Record: e.Record() + 1,
		Text: cause.ProblemText(e, why.Text),
	}
	if f.Kind != compare.Moved {
		p.Story = e.Story()
	}
	if f.Kind == compare.WrongValue && f.Subjects[0].Excess != 0 {
		p.Direction = phrase.Direction(f.Subjects[0].Excess > 0)
	}
	if f.Kind == compare.Lost && e.Base.Program.KeepsRunning() {
		p.Evidence = evidenceOfLoss(e.Rec)
	}
	return p
}

// excusedProblem says what differs, and why that breaks nothing.
func excusedProblem(e *cause.Evidence, why *excuse) Problem {
	f, what := e.Finding, e.Missing()
	if f.Kind != compare.Lost {
		what = e.CauseOfDifference().Text
	}
	return Problem{
		Outcome: why.outcome, Sink: phrase.UserName(f.Sink), Records: f.Records, Names: namesOf(f), Cause: what + ", but " + why.why, Advice: why.advice, MayBeOnlyLogged: why.mayBeOnlyLogged,
		Text: cause.ProblemText(e, what) + ", but " + why.why,
	}
}

// evidenceOfLoss says how long the sweep has waited for a record, and how the program was stopped.
func evidenceOfLoss(r *recording.Recording) string {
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
	return "still missing after " + text.JoinAnd(steps) + "; " + errorOrWait(r)
}

// errorOrWait names the error that a program kept getting. Only without one may a longer wait bring a missing record.
func errorOrWait(r *recording.Recording) string {
	if r.Failing != nil {
		return r.Failing.String()
	}
	if len(r.Expiries) > 0 {
		return "the sweep had moved " + r.Expiries[0].Column + " back by a day, so no lease holds it; if a slow timer frees the row, use --wait"
	}
	return "if the program writes it later than that, use --wait"
}

// stuckAtGap is the problem of a program that does not get past a gap.
func stuckAtGap(r *recording.Recording) Problem {
	p := Problem{Outcome: cell.Stalled, Breaks: true, Text: "the program stopped before the end of its input: cause unknown"}
	for _, at := range r.Fed {
		if committed := r.Trace.Inputs[at.Partition].Committed; committed > 0 && committed == at.Offset-1 {
			p.Text = "the program commits " + at.Partition.String() + " no further than to an offset that a transaction marker has"
			p.Advice = "do not wait for the next offset: markers and compaction leave gaps. Keep the offsets that were delivered, and commit up to the first that is not done"
		}
	}
	return p
}

// applyLeniency keeps the problems of a lenient cell from breaking it, unless they are among Breaks. A bad record may add to a count.
func (f *Rules) applyLeniency(problems []Problem) {
	for i, p := range problems {
		if f.Breaks != nil && !slices.Contains(f.Breaks, p.Outcome) || f.Goal == pace.PastBadRecord && p.Direction == phrase.Direction(true) {
			problems[i].Breaks = false
		}
	}
}
