package judge

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/lists"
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
	cell.ProgramFailed, cell.Hung, cell.InDoubt, cell.CouldNotRun, outcomeUnconfirmed, cell.OutcomeOfKind(verdict.CommitUnconfirmed),
}

// JudgeVerdict returns the outcome of a cell of a program that ends, and reports whether it breaks the cell.
func JudgeVerdict(c cell.Cell, end End, v *verdict.Report, promise verdict.Promise) (o cell.Outcome, breaks bool) {
	if !end.failed() && v.State != verdict.Pending {
		if !end.Reached && v.State == verdict.ExactlyOnce {
			return cell.NotReached, false
		}
		if v.State.Passed() {
			return worstOf(verdict.Kinds, v), false
		}
	}
	o = outcomeOfFailure(c, end, v, promise)
	if cell.IsCombined(c) && !end.failed() {
		return judgeSuccess(o, v, promise)
	}
	if cell.IsCombined(c) && mayOnlyLookRepeated(o, v) {
		return cell.ProgramFailed, false
	}
	if cell.IsLenient(c) && slices.Contains(harmlessOutcomes, o) {
		if !end.failed() && hasKind(v, verdict.Reordered) { // an unconfirmed send must not hide a wrong order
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
	isForbidden := func(k verdict.Kind) bool { return !promise.Allows(k) }
	unnoticed := worstOf(lists.Filter(unnoticedKinds, isForbidden), v)
	switch {
	case end.Hung && !cell.IsLenient(c):
		return cell.Hung
	case end.failed() && unnoticed != cell.ExactlyOnce:
		return unnoticed
	case end.Hung:
		return cell.Hung
	case end.Code != 0:
		return cell.ProgramFailed
	case v.State == verdict.Pending:
		return cell.CouldNotRun // there were too many records to decide; the report says so
	}
	if worst := worstOf(lists.Filter(verdict.Kinds, isForbidden), v); worst != cell.ExactlyOnce {
		return worst
	}
	return cell.InDoubt
}

// worstOf returns the outcome for the first of kinds that the verdict has found, or ExactlyOnce.
func worstOf(kinds []verdict.Kind, v *verdict.Report) cell.Outcome {
	for _, k := range kinds {
		if hasKind(v, k) {
			return cell.OutcomeOfKind(k)
		}
	}
	return cell.ExactlyOnce
}

func hasKind(v *verdict.Report, k verdict.Kind) bool {
	return slices.ContainsFunc(v.Topics, func(t verdict.Topic) bool { return t.Totals[k] > 0 })
}

// judgeEnded judges a cell of a program that ends, such as a producer that writes some records and exits.
// It has two sources: the verdict about the Kafka requests, and the comparison of the outputs with those without faults.
func judgeEnded(decision *Decision, r *recording.Recording, b *baseline.Baseline, rules *Rules) {
	end := End{Code: r.ExitCode, Hung: r.Ending == recording.TimedOut, Reached: r.Reached}
	var ofOutputs []Problem
	if b.Reference != nil {
		ofOutputs = Explain(decision, r, b, rules, b.Reference.Compare(r.Outputs), nil)
	}
	if end.failed() { // the user knows that records may be missing, so only duplicates count
		ofOutputs = slices.DeleteFunc(ofOutputs, func(p Problem) bool { return p.Outcome != cell.Duplicated })
	}

	v := r.Verdict
	if end.failed() {
		v = new(verdict.AfterFailure(*v))
	}
	decision.Report = strings.TrimSuffix(v.String(), "\n")
	if b.Compares() { // the comparison replaces the verdict, so JudgeVerdict has to judge only the exit
		v = &verdict.Report{State: verdict.ExactlyOnce}
	}
	outcome, breaks := JudgeVerdict(r.Cell, end, v, b.Survey.Criteria.Expect)
	decision.Outcome = outcome
	decision.Compared = len(ofOutputs) > 0 && (b.Compares() || outcome == cell.ExactlyOnce)

	p := Problem{Outcome: outcome, Breaks: breaks, Warns: outcome == cell.Hung && !breaks, Advice: adviceFor(r.Cell, outcome, v, b)}
	switch {
	case outcome == cell.ExactlyOnce:
		decision.Problems = ofOutputs
	case outcome == cell.NotReached:
		decision.Report = strings.Join(append([]string{decision.Report}, r.Unfired...), "\n")
		decision.Problems = ofOutputs
	case outcome == cell.Hung:
		decision.Report = "" // the verdict would call the records missing that were in flight when the sweep ended the program
		p.Text = "the sweep ended the program, so the records that it had not written yet are not judged"
		if r.Failing != nil {
			atError := hungAtError(r)
			p.Text = atError.Text + "; " + p.Text
			p.Cause, p.Key, p.Advice = atError.Cause, atError.Key, ""
		}
		decision.Problems = append(ofOutputs, p)
	case b.Compares():
		p.Text = fmt.Sprintf("the program ended with exit code %d", r.ExitCode)
		decision.Problems = append(ofOutputs, p)
	default: // the verdict has found the problem, and the comparison adds the names of the records
		p.Verdict = decision.Report
		for _, named := range ofOutputs {
			p.Verdict += fmt.Sprintf("\n%s  %s", named.Outcome, named.Text)
		}
		decision.Problems = []Problem{p}
	}
	if cell.IsCombined(r.Cell) {
		for i := range decision.Problems {
			explainCombined(&decision.Problems[i], r.Cell, v)
		}
	}
	if r.Outlasted != nil {
		decision.Untried = []cell.Untried{notGivenUpWithin(b.Timeout(), r.Outlasted)}
	}
}

// adviceFor returns what to do about an outcome of a program that ends.
func adviceFor(c cell.Cell, o cell.Outcome, v *verdict.Report, b *baseline.Baseline) string {
	switch o {
	case cell.Hung:
		return fmt.Sprintf("the program did not end within --timeout %s. Maybe its client still waits for a response:"+
			" shorten the client's request timeout (librdkafka: socket.timeout.ms, 60 s by default) or raise --timeout", b.Timeout())
	case cell.ProgramFailed:
		if c.Fault == cell.Fatal || cell.IsLenient(c) {
			return AdviceAfterFailure(c)
		}
		return AdviceAfterFailure(c) + "; if the program may give up, as at a deadline, use --allow '*=program failed'"
	case cell.Undecided:
		return "a record is not stored as it was sent, but another may stand for it. If that is a second attempt with another header or field, " +
			"name the part that stays with --identity, such as --identity key"
	case outcomeWrongCount:
		if cell.IsCombined(c) && IsLoss(o, v) {
			return "" // the program has stopped at the failed send, see explainCombined
		}
		if slices.ContainsFunc(v.Topics, hasEqualRecords) {
			return "some records are equal: name their unique part with --identity, such as --identity key, to see which were written twice"
		}
		if cell.IsCombined(c) {
			return "the program has probably sent a failed record again, with a new id or time in it: " + verdict.AdviceOnResend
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

// AdviceAfterFailure returns what to do about a program that ends with an error in a cell.
func AdviceAfterFailure(c cell.Cell) string {
	const reported = "the program has reported the error"
	switch c.Fault {
	case cell.Fatal, cell.OnePartitionFatal:
		return "nothing: " + reported + ", and no retry cures it"
	case cell.LongOutage:
		return "nothing: " + reported + ", with which its client has given up"
	case cell.Disconnect, cell.Crash:
		return reported + ", but the client's own retry on a new connection would have worked. If the first request of a connection is cut, franz-go retries only with kgo.AlwaysRetryEOF()"
	}
	return reported + ", but it is temporary: let the client retry for longer, because a loop in your own code can make duplicates"
}

func hasEqualRecords(t verdict.Topic) bool {
	return t.Totals[verdict.WrongCount] > 0 && slices.ContainsFunc(t.Doubts, func(d verdict.Doubt) bool { return d.Kind == verdict.DoubtEqual })
}
