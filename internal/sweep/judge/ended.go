package judge

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// judgeEnded judges a cell of a program that ends, such as a producer that writes some records and exits.
// It has two sources: the verdict about the Kafka requests, and the comparison of the outputs with those without faults.
func judgeEnded(decision *Decision, r *recording.Recording, b *baseline.Baseline, rules *Rules) {
	end := ended.End{Code: r.ExitCode, Hung: r.Ending == recording.TimedOut, Reached: r.Reached && !r.AwaitsRefresh, NoProduce: r.NoProduce, SentAgain: r.SentAgain}
	ofOutputs := problemsOfOutputs(decision, r, b, rules, end)

	v := r.Verdict
	if end.Failed() {
		v = new(verdict.AfterFailure(*v))
	}
	decision.Report = strings.TrimSuffix(v.String(), "\n")
	decision.HasAdvice = slices.ContainsFunc(v.Topics, hasAdvice)
	if b.Compares() { // the comparison replaces the verdict, so ended.Decide has to judge only the exit
		v = &verdict.Report{State: verdict.ExactlyOnce}
	}
	mayVary := func(topic string) bool { return b.MayVary(naming.PlainName(topic, r.Name)) }
	d := ended.Decide(r.Cell, end, v, ended.Rules{Criteria: b.Survey.Criteria, MayVary: mayVary})
	outcome := d.Outcome
	decision.Outcome = outcome
	decision.Compared = len(ofOutputs) > 0 && (b.Compares() || outcome == cell.ExactlyOnce)

	p := Problem{Outcome: outcome, IsWrong: d.Breaks, Unproven: d.Unproven, Advice: adviceFor(r, d, v, b)}
	if outcome == cell.ProgramFailed {
		p.Text = fmt.Sprintf("the program ended with exit code %d", r.ExitCode)
	}
	if d.Excuse != "" && !d.Breaks {
		decision.Note = p.Advice + ". The cell passes, because " + d.Excuse + " (to fail for this: --strict)"
	}
	switch {
	case outcome == cell.ExactlyOnce:
		decision.Problems = ofOutputs
	case outcome == cell.NotReached:
		decision.Report = strings.Join(append([]string{decision.Report}, r.Unfired...), "\n")
		decision.Problems = ofOutputs
	case outcome == cell.Hung:
		decision.Report, decision.HasAdvice = "", false // the verdict would call the records missing that were in flight when the sweep ended the program
		p.Text = "the sweep ended the program, so the records that it had not written yet are not judged"
		if r.Failing != nil {
			atError := hungAtError(r)
			p.Text = atError.Text + "; " + p.Text
			p.Cause, p.Key, p.Advice = atError.Cause, atError.Key, ""
		}
		decision.Problems = append(ofOutputs, p)
	case b.Compares():
		decision.Problems = append(ofOutputs, p)
	case d.Result() == verdict.ResultUndecided:
		decision.Report, decision.HasAdvice = "", false
		p.Text = ended.Evidence(v)
		decision.Problems = append(ofOutputs, p)
	default: // the verdict has found the problem, and the comparison adds the names of the records
		p.Verdict, p.VerdictLists = decision.Report, listsOfVerdict(v, decision.Report)
		for _, named := range ofOutputs {
			p.Verdict += fmt.Sprintf("\n%s  %s", named.Outcome, named.Text)
			p.VerdictLists = append(p.VerdictLists, named.RecordLists()...)
		}
		decision.Problems = []Problem{p}
	}
	if ended.IsCombined(r.Cell) {
		for i := range decision.Problems {
			explainCombined(&decision.Problems[i], r.Cell, v)
		}
	}
	for i := range decision.Problems {
		offerChoice(&decision.Problems[i], r.Cell)
	}
	if r.Outlasted != nil {
		decision.TooShort = new(ended.NotGivenUp(r.Cell, r.Outlasted))
	}
	if short, ok := ended.NotTimedOut(r.Cell, end, outcome, verdict.LibraryOf(r.HitSoftware, r.HitClient)); ok {
		decision.TooShort = &short
	}
}

// OrAllowLose ends the advice against acks=1.
const OrAllowLose = "; " + ended.IfLeaderMayLose + ", use --allow " + cell.Lose

// offerChoice adds to the advice for a loss the flag for a program that has chosen it.
func offerChoice(p *Problem, c cell.Cell) {
	if allowance, condition, ok := ended.AllowChoice(c, p.Outcome); ok && p.Advice != "" {
		p.Advice += "; " + condition + ", use --allow " + text.ShellWord(allowance)
	}
}

// problemsOfOutputs compares the outputs of a program that ends with those without faults.
func problemsOfOutputs(decision *Decision, r *recording.Recording, b *baseline.Baseline, rules *Rules, end ended.End) []Problem {
	if b.Reference == nil {
		return nil
	}
	all := Explain(decision, r, b, rules, b.Reference.Compare(r.Outputs), nil)
	if end.Failed() { // the user knows that records may be missing, so only duplicates count
		all = slices.DeleteFunc(all, func(p Problem) bool { return p.Outcome != cell.Duplicated })
	}
	for i, p := range all {
		if ended.IsTopicOutage(r.Cell) && p.Outcome != cell.Duplicated { // see ended.Decide
			all[i].IsWrong = false
		}
	}
	return all
}

func adviceOnHang(r *recording.Recording, b *baseline.Baseline) string {
	switch {
	case b.Spec.Timeout > 0:
		return fmt.Sprintf("the program did not end within --timeout %s. Maybe its client still waits for a response:"+
			" raise --timeout, or leave it out, because the default limit does not count that wait", b.Timeout())
	case r.AwaitsResponse:
		return "the client has kept a connection for minutes on which no response came: give it a request timeout, or if yours is longer, set --timeout"
	}
	return fmt.Sprintf("the program did not end within %s after the fault: look for a retry or a wait without a limit; if it is only slow, set --timeout", b.Timeout())
}

// adviceFor returns what to do about an outcome of a program that ends.
func adviceFor(r *recording.Recording, d ended.Decision, v *verdict.Report, b *baseline.Baseline) string {
	c, o := r.Cell, d.Outcome
	switch o {
	case cell.Hung:
		return adviceOnHang(r, b)
	case cell.ProgramFailed:
		advice := ended.AdviceAfterFailure(c, verdict.LibraryOf(r.HitSoftware, r.HitClient))
		if !d.Breaks {
			return advice
		}
		return advice + "; if the program may give up, as at a deadline, use --allow " + text.ShellWord(ended.AllowFailure)
	case cell.Undecided:
		return "a record is not stored as it was sent, but another may stand for it. If that is a dead letter, allow this outcome. If it is a second attempt with another header or field, " +
			"name the part that stays with --identity, such as --identity key"
	case cell.InDoubt:
		return adviceOnDoubts(v)
	case cell.WrongCount:
		if ended.IsCombined(c) && ended.IsLoss(o, v) {
			return "" // the program has stopped at the failed send, see explainCombined
		}
		if c.Fault == cell.Fatal && slices.ContainsFunc(v.Topics, verdict.LacksRecords) {
			return "exit with an error if a record is not written, because no retry cures this fault"
		}
		if slices.ContainsFunc(v.Topics, hasEqualRecords) {
			return "some records are equal: name their unique part with --identity, such as --identity key, to see which were written twice"
		}
		if ended.IsCombined(c) {
			return "the program has probably sent a failed record again, with a new id or time in it: " + verdict.AdviceOnResend
		}
		return "if the number is fixed, give it with --records TOPIC=N; if the program writes for a fixed time, use --allow wrong-count"
	}
	for _, t := range v.Topics {
		if i := slices.IndexFunc(t.Findings, func(f verdict.Finding) bool { return cell.OutcomeOfKind(f.Kind) == o }); i >= 0 {
			return t.Findings[i].Advice
		}
	}
	return ""
}

func adviceOnDoubts(v *verdict.Report) string {
	for _, t := range v.Topics {
		if i := slices.IndexFunc(t.Doubts, func(d verdict.Doubt) bool { return !d.Excused }); i >= 0 {
			return "settle the doubt with " + t.Doubts[i].DecidedBy
		}
	}
	return ""
}

func hasAdvice(t verdict.Topic) bool {
	return slices.ContainsFunc(t.Findings, func(f verdict.Finding) bool { return f.Advice != "" })
}

func hasEqualRecords(t verdict.Topic) bool {
	return t.Totals[verdict.WrongCount] > 0 && slices.ContainsFunc(t.Doubts, func(d verdict.Doubt) bool { return d.Kind == verdict.DoubtEqual })
}
