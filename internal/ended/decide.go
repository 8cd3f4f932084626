package ended

import (
	"fmt"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// Rules has what the user expects, and what differs between the sweeps of a process and of a Go function.
type Rules struct {
	verdict.Criteria
	// MayGiveUp accepts an error after a retry or a wait. That is wrong for a process, whose exit code may be that of a failed test.
	MayGiveUp bool
	// HangBreaks lets a hang break a lenient cell. It needs a time limit that leaves a slow client enough time.
	HangBreaks bool
}

// A Decision is the result of a cell, before the user's allowances.
type Decision struct {
	Outcome cell.Outcome
	Breaks  bool
	Excuse  string // why an error is right although a retry cures the fault, or "". With Strict, the cell still breaks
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
		}
	case d.Outcome == cell.Hung && rules.HangBreaks:
		d.Breaks = true
	case d.Outcome == cell.ProgramFailed && d.Breaks:
		d.Excuse = rules.excuseOfError(c, end)
		d.Breaks = d.Excuse == "" || rules.Strict
	}
	return d
}

// patience is the time after a fault from which an error counts as a deadline, and not as a missing retry.
const patience = time.Second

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
	case end.Waited >= patience: // for example, the deadline of a send has come before the client's request timeout
		return fmt.Sprintf("the function has waited %s since the fault", end.Waited.Round(time.Millisecond))
	}
	return ""
}
