package ended

import (
	"fmt"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// Rules has what the user expects, and what differs between the sweeps of a process and of a Go function.
type Rules struct {
	verdict.Criteria
	// MayGiveUp accepts an error after a retry or a wait. That is wrong for a process, whose exit code may be that of a failed test.
	MayGiveUp bool
	// HangBreaks lets a hang break a lenient cell. It needs a time limit that leaves a slow client enough time.
	HangBreaks bool
	// MayVary reports whether the number of records in a topic is known only from the runs without faults, and not from the user.
	// It may be nil, which means all topics.
	MayVary func(topic string) bool
}

// A Decision is the result of a cell, before the user's allowances.
type Decision struct {
	Outcome cell.Outcome
	Breaks  bool
	Excuse  string // why an error is right although a retry cures the fault, or "". With Strict, the cell still breaks

	HasOnlyWaited bool // nothing but the time since the fault excuses the error

	Unproven string // why a correct program may break the cell, too, or ""
}

// Result returns what a cell comes to.
func (d Decision) Result() verdict.Result {
	switch {
	case d.Unproven != "":
		return verdict.ResultUndecided
	case d.Breaks:
		return verdict.ResultFailed
	case d.Outcome.IsDoubt():
		return verdict.ResultUndecided
	}
	return verdict.ResultPassed
}

// Decide is Judge with the rules of a sweep.
func Decide(c cell.Cell, end End, v *verdict.Report, rules Rules) (d Decision) {
	d.Outcome, d.Breaks = Judge(c, end, v, rules.Expect)
	switch {
	case IsTopicOutage(c): // only a copy counts, because a program may drop the records of one topic on purpose, such as its metrics
		copied, ok := surplusCopies(v)
		d.Breaks = ok
		if ok {
			d.Outcome = copied
		} else if d.Outcome == cell.Undecided { // at worst the record is missing
			d.Outcome = cell.Missing
		}
	case v.State == verdict.Undecided && (d.Outcome == cell.InDoubt || d.Outcome == cell.ProbablyDuplicated):
		// The verdict has had the records of the runs without faults, so this is what the comparison cannot settle.
		d.Breaks, d.Unproven = true, "neither the requests nor the number of records settle it"
	case d.Outcome == cell.WrongCount && d.Breaks && rules.isOnlyCounted(v):
		d.Unproven = OnlyCounted
	case d.Outcome == cell.Hung && rules.HangBreaks:
		d.Breaks = true
	case d.Outcome == cell.ProgramFailed && d.Breaks:
		d.Excuse = rules.excuseOfError(c, end)
		d.Breaks = d.Excuse == "" || rules.Strict
		end.Waited = 0
		d.HasOnlyWaited = !d.Breaks && rules.excuseOfError(c, end) == ""
	}
	return d
}

// OnlyCounted is the doubt about another number of records than without faults.
const OnlyCounted = "only the number of outputs differs, as it does if a timer writes them"

// isOnlyCounted reports whether a verdict has found nothing but other numbers of records than without faults.
func (r Rules) isOnlyCounted(v *verdict.Report) bool {
	others := lists.Filter(verdict.Kinds, func(k verdict.Kind) bool { return k != verdict.WrongCount })
	if worstForbidden(others, v, r.Expect) != cell.ExactlyOnce {
		return false
	}
	return r.MayVary == nil || lists.Every(v.Topics, func(t verdict.Topic) bool { return t.Totals[verdict.WrongCount] == 0 || r.MayVary(t.Name) })
}

// CountedTopics returns the topics whose number of records the user has given. v is the verdict of a run without faults.
func CountedTopics(v *verdict.Report) (names []string) {
	for _, t := range v.Topics {
		if t.Expected != nil {
			names = append(names, t.Name)
		}
	}
	return names
}

// Patience is the time after a fault from which an error counts as a deadline, and not as a missing retry.
const Patience = time.Second

// excuseOfError returns why a program was right to give up, or "".
func (r Rules) excuseOfError(c cell.Cell, end End) string {
	const notStarted = "no record had been sent"
	switch {
	case !end.Reached:
		return ""
	case c.API == "init_producer_id" && end.NoProduce: // for example, franz-go takes a cut of its first request for wrong TLS settings
		return notStarted
	case !r.MayGiveUp:
		return ""
	case end.BeforeProduce:
		return notStarted
	case end.SentAgain: // and has used up its retries
		return "the client has sent the request again"
	case end.Waited >= Patience: // for example, the deadline of a send has come before the client's request timeout
		return fmt.Sprintf("the function has waited %s since the fault", end.Waited.Round(time.Millisecond))
	}
	return ""
}
