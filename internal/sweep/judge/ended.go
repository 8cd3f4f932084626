package judge

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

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
var harmlessOutcomes = []cell.Outcome{
	cell.ProgramFailed, cell.Hung, cell.InDoubt, cell.CouldNotRun, cell.OutcomeOfKind(verdict.Unconfirmed), cell.OutcomeOfKind(verdict.CommitUnconfirmed),
}

// JudgeVerdict returns the outcome of a cell of a program that ends, and reports whether it breaks the cell.
func JudgeVerdict(c cell.Cell, end End, v *verdict.Report, promise verdict.Promise) (o cell.Outcome, breaks bool) {
	counted := func(kinds []verdict.Kind) []verdict.Kind {
		return slices.DeleteFunc(slices.Clone(kinds), promise.Allows)
	}
	switch unnoticed := worstOf(counted(unnoticedKinds), v); {
	case end.failed() && unnoticed != cell.ExactlyOnce && (!end.Hung || cell.IsLenient(c)):
		o = unnoticed
	case end.Hung:
		o = cell.Hung
	case end.Code != 0:
		o = cell.ProgramFailed
	case v.State == verdict.Pending:
		o = cell.CouldNotRun // there were too many records to decide; the report says so
	case !end.Reached && v.State == verdict.ExactlyOnce:
		return cell.NotReached, false
	case v.State.Passed():
		return worstOf(verdict.Kinds, v), false
	default:
		if o = worstOf(counted(verdict.Kinds), v); o == cell.ExactlyOnce {
			o = cell.InDoubt
		}
	}
	if !cell.IsLenient(c) || !slices.Contains(harmlessOutcomes, o) {
		return o, o != cell.ProgramFailed || c.Fault != cell.Fatal
	}
	if !end.failed() && worstOf([]verdict.Kind{verdict.Reordered}, v) != cell.ExactlyOnce { // an unconfirmed send must not hide that
		return cell.Reordered, true
	}
	return o, false
}

// worstOf returns the first of kinds that the verdict has.
func worstOf(kinds []verdict.Kind, v *verdict.Report) cell.Outcome {
	for _, k := range kinds {
		if slices.ContainsFunc(v.Topics, func(t verdict.Topic) bool { return t.Totals[k] > 0 }) {
			return cell.OutcomeOfKind(k)
		}
	}
	return cell.ExactlyOnce
}

// judgeEnded sets the outcome of a cell of a program that ends.
func judgeEnded(decision *Decision, r *recording.Recording, b *baseline.Baseline, rules *Rules) {
	end, v := End{Code: r.ExitCode, Hung: r.Ending == recording.TimedOut, Reached: r.Reached}, r.Verdict
	var problems []Problem
	if b.Reference != nil {
		problems = Explain(decision, r, b, rules, b.Reference.Compare(r.Outputs), nil)
	}
	if end.failed() { // the user knows that records may be missing
		problems = slices.DeleteFunc(problems, func(p Problem) bool { return p.Outcome != cell.Duplicated })
	}
	decision.Report = strings.TrimSuffix(v.String(), "\n")
	if b.Compares() {
		v = &verdict.Report{State: verdict.ExactlyOnce}
	}
	p := Problem{Verdict: decision.Report}
	p.Outcome, p.Breaks = JudgeVerdict(r.Cell, end, v, b.Survey.Criteria.Expect)
	p.Advice = adviceFor(p.Outcome, v, b)
	switch isClean := p.Outcome == cell.ExactlyOnce || p.Outcome == cell.NotReached; {
	case p.Outcome == cell.Hung: // the verdict would call the records missing that were in flight when the sweep ended the program
		decision.Report, p.Verdict, p.Text = "", "", "the sweep ended the program, so the records that it had not written yet are not judged"
		if r.Failing != nil {
			atError := hungAtError(r)
			p.Text, p.Cause, p.Key, p.Advice = atError.Text+"; "+p.Text, atError.Cause, atError.Key, ""
		}
		decision.Problems = append(problems, p)
	case !isClean && b.Compares():
		p.Verdict, p.Text = "", fmt.Sprintf("the program ended with exit code %d", r.ExitCode)
		decision.Problems = append(problems, p)
	case !isClean:
		decision.Problems = []Problem{p}
		for _, named := range problems {
			decision.Problems[0].Verdict += fmt.Sprintf("\n%s  %s", named.Outcome, named.Text)
		}
	default:
		decision.Problems = problems
	}
	decision.Outcome, decision.Compared = p.Outcome, len(problems) > 0 && (b.Compares() || p.Outcome == cell.ExactlyOnce)
	if p.Outcome == cell.NotReached {
		decision.Report = strings.Join(append([]string{decision.Report}, r.Unfired...), "\n")
	}
}

// adviceFor returns what to do about an outcome of a program that ends.
func adviceFor(o cell.Outcome, v *verdict.Report, b *baseline.Baseline) string {
	switch o {
	case cell.Hung:
		return fmt.Sprintf("the program did not end within --timeout %s. Maybe its client still waits for a response:"+
			" shorten the client's request timeout (librdkafka: socket.timeout.ms, 60 s by default) or raise --timeout", b.Timeout())
	case cell.ProgramFailed:
		return "let the client retry, because the error is temporary"
	case cell.OutcomeOfKind(verdict.WrongCount):
		if slices.ContainsFunc(v.Topics, hasEqualRecords) {
			return "some records are equal: name their unique part with --identity, such as --identity key, to see which were written twice"
		}
		return "if the program writes for a fixed time, the number differs in each run: use --allow '*=wrong count'"
	}
	for _, t := range v.Topics {
		if i := slices.IndexFunc(t.Findings, func(f verdict.Finding) bool { return cell.OutcomeOfKind(f.Kind) == o }); i >= 0 {
			return t.Findings[i].Advice
		}
	}
	return ""
}

func hasEqualRecords(t verdict.Topic) bool {
	return t.Totals[verdict.WrongCount] > 0 && slices.ContainsFunc(t.Doubts, func(d verdict.Doubt) bool { return d.Kind == verdict.DoubtEqual })
}
