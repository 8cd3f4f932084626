package virtual

import (
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// decide also returns what the decision is made from.
func (r *result) decide(c cell.Cell) (ended.Decision, ended.End, verdict.Report) {
	end := ended.End{
		Hung: r.hung, Reached: r.isReached(),
		BeforeProduce: r.reaction.BeforeProduce, SentAgain: r.reaction.SentAgain, Waited: r.returnedAt.Sub(r.reaction.FiredAt),
	}
	v := r.verdict
	if r.err != nil {
		end.Code = 1
		v = verdict.AfterFailure(v)
	}
	mayVary := func(topic string) bool { return !slices.Contains(r.counted, topic) }
	d := ended.Decide(c, end, &v, ended.Rules{Criteria: r.criteria, MayGiveUp: true, HangBreaks: true, MayVary: mayVary})
	if d.HasOnlyWaited && r.isWaitUnproven {
		d.Breaks, d.Excuse, d.Unproven = true, "", "in two runs the test got no CPU for so long that it can't tell whether the function waited; try a quieter machine"
	}
	return d, end, v
}

// judge describes the outcome of a cell, and reports whether it fails the test, as an undecided cell does.
func (r *result) judge(c cell.Cell, s *settings) (report string, fails bool) {
	d, end, v := r.decide(c)
	lines := []string{fmt.Sprintf("%s: with the fault %q, %s", d.Outcome, c.Rule, r.ending())}
	state := d.Result()
	if state != verdict.ResultPassed && s.Allows(c, d.Outcome, &v) {
		d.Breaks, state = false, verdict.ResultPassed
		lines = append(lines, "the options of the sweep allow that")
	}
	lines = append(lines, r.explain(c, d, &v)...)
	if state == verdict.ResultUndecided {
		lines[0] = state.Word() + ": " + strings.TrimPrefix(lines[0], string(cell.Undecided)+": ")
		lines = append(lines, r.question(c, d)...)
	}
	if r.reaction.Outlasted != nil {
		lines = append(lines, r.notTried(ended.NotGivenUp(c, r.reaction.Outlasted), "SweepOutage"))
	}
	if short, ok := ended.NotTimedOut(c, end, d.Outcome, r.client()); ok {
		lines = append(lines, r.notTried(short, "SweepDelay"))
	}
	if r.left != nil { // no failure: if sarama's constructor fails, it leaves goroutines and returns nothing to close
		lines = append(lines, leftBehind+r.left.String())
	}
	return strings.Join(lines, "\n"), state != verdict.ResultPassed
}

// question says what decides a cell that is undecided.
func (r *result) question(c cell.Cell, d ended.Decision) (lines []string) {
	if d.Unproven != "" {
		lines = append(lines, "this proves no bug, because "+d.Unproven)
	}
	accepts := ended.Selector{Pattern: c.Fault, Outcome: d.Outcome}
	switch d.Outcome {
	case cell.WrongCount:
		accepts = ended.Selector{Pattern: d.Outcome.Word()} // any fault may cost time
		lines = append(lines, "if the number is fixed, give it with b.Expect")
	case cell.Undecided:
		lines = append(lines, adviceOnReplaced)
	}
	return append(lines, fmt.Sprintf("if that is right, add kafkatest.SweepAllow(%q)", accepts))
}

func (r *result) client() verdict.Library {
	return verdict.LibraryOf(r.reaction.Software, r.reaction.Client)
}

func (r *result) explain(c cell.Cell, d ended.Decision, v *verdict.Report) []string {
	switch d.Outcome {
	case cell.Hung: // the verdict would call the records in flight missing
		return []string{"to do: " + adviceOnHang}
	case cell.ProgramFailed:
		return r.explainError(c, d)
	}
	if d.Result() == verdict.ResultUndecided {
		return []string{ended.Evidence(v)}
	}
	lines := []string{strings.TrimSpace(verdict.InGo(*v).String())}
	if d.Breaks && ended.IsCombined(c) && ended.IsLoss(d.Outcome, v) {
		lines = append(lines, fmt.Sprintf(adviceOnKeeping, ended.AllowKeeping(c, d.Outcome)))
	}
	if allowance, condition, ok := ended.AllowChoice(c, d.Outcome); ok && d.Breaks {
		lines = append(lines, fmt.Sprintf("%s, add kafkatest.SweepAllow(%q)", condition, allowance))
	}
	return lines
}

func (r *result) explainError(c cell.Cell, d ended.Decision) []string {
	advice := "to do: " + ended.AdviceAfterFailure(c, r.client())
	switch {
	case d.Breaks && d.Excuse != "":
		return []string{advice + "; without kafkatest.Strict this error passes, because " + d.Excuse}
	case d.Breaks:
		return []string{advice + fmt.Sprintf(adviceOnFailure, ended.AllowFailure)}
	case d.Excuse != "":
		return []string{"the error passes, because " + d.Excuse + "; a record that has failed may be stored once, or not at all"}
	}
	return nil
}

// notTried describes a fault that was too short, and names the option for its length.
func (r *result) notTried(s ended.TooShort, option string) string {
	line := fmt.Sprintf("not tried: %s: %s", s.What, s.Why)
	if s.Needs > 0 {
		line += fmt.Sprintf(" (use kafkatest.%s(%s))", option, text.GoDuration(s.Needs))
	}
	return line
}
