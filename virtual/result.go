package virtual

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/fault"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

const (
	adviceOnDial = "give each client b.Dial, as in kgo.Dialer(b.Dial), because the broker has no port"
	notClosed    = "goroutines were left behind, probably those of a client that was never closed: call defer client.Close() in the function"

	adviceOnHang    = "return an error that no retry cures, and give each request a timeout. If a call of the client never returns, look for a later version of it"
	adviceOnKeeping = `if the function keeps a failed record for its next run, and consumers drop duplicates, %s.SweepSkip("fatal") accepts that`
)

// patience is the time after a fault from which an error counts as a deadline, and not as a missing retry.
const patience = time.Second

// A result is what has happened in a run. It is plain data, because a broker cannot be used outside its bubble.
type result struct {
	err         error // of the function
	hung        bool  // the function was still running at the limit
	limit       time.Duration
	leaked      bool // goroutines have outlived the run
	connections int64
	returnedAt  time.Time
	reaction    fault.Reaction // to the cell's rule
	verdict     verdict.Report
	criteria    verdict.Criteria
	api         string // the package by which messages name an option

	// These are set only without faults.
	workload ended.Workload
	shared   ended.SharedPartition
}

// checkWithoutFaults returns an error unless the run has done everything right.
func (r *result) checkWithoutFaults() error {
	problem := r.problemWithoutFaults()
	if problem == "" {
		return nil
	}
	lines := append([]string{problem}, verdict.MissingTopicsInGo(&r.verdict, r.api)...)
	if r.connections == 0 {
		lines = append(lines, "no client has connected: "+adviceOnDial)
	} else if r.hung {
		lines = append(lines, "if it has several clients, "+adviceOnDial)
	}
	return errors.New(strings.Join(lines, "\n"))
}

func (r *result) problemWithoutFaults() string {
	switch {
	case r.hung, r.err != nil:
		return r.ending()
	case r.leaked:
		return notClosed
	case !r.verdict.State.Passed():
		return "not every record is written exactly once:\n" + strings.TrimSpace(r.verdict.String())
	case r.workload.Produces == 0:
		return "the function produced nothing"
	case len(r.verdict.Topics) == 0:
		return verdict.AllIgnored
	case !r.verdict.Stored():
		return verdict.NothingStored
	}
	return ""
}

// ending says how the function has ended.
func (r *result) ending() string {
	if r.hung {
		return fmt.Sprintf("the function did not return within %s of virtual time, so it probably retries or waits for ever", r.limit)
	}
	if r.err != nil {
		return fmt.Sprintf("the function returned an error: %v", r.err)
	}
	return "the function returned no error"
}

// judge describes the outcome of a cell, and reports whether it breaks the cell. skipped has the patterns of SweepSkip.
func (r *result) judge(c ended.Cell, skipped []string) (report string, breaks bool) {
	end := ended.End{Hung: r.hung, Reached: r.hasFired()}
	v := r.verdict
	if r.err != nil {
		end.Code = 1
		v = verdict.AfterFailure(v)
	}
	outcome, breaks := ended.Judge(c, end, &v, r.criteria.Expect)
	lines := []string{fmt.Sprintf("%s: with the fault %q, %s", outcome, c.Rule, r.ending())}
	switch outcome {
	case ended.Hung: // the verdict would call the records in flight missing
		lines = append(lines, "to do: "+adviceOnHang)
		breaks = true // also in a lenient cell: unlike in real time, a slow client cannot explain it
	case ended.ProgramFailed:
		if breaks {
			var line string
			line, breaks = r.judgeError(c)
			lines = append(lines, line)
		}
	default:
		lines = append(lines, strings.TrimSpace(v.String()))
	}
	if ended.IsCombined(c) && ended.IsLoss(outcome, &v) {
		breaks = !slices.ContainsFunc(skipped, func(pattern string) bool { return ended.MatchesFailedSend(c, pattern) })
		if breaks {
			lines = append(lines, fmt.Sprintf(adviceOnKeeping, r.api))
		}
	}
	if r.reaction.Outlasted != nil {
		what, why := ended.NotGivenUp(r.reaction.Outlasted)
		lines = append(lines, fmt.Sprintf("not tried: %s: %s", what, why))
	}
	if r.leaked && !r.hung { // a function that hangs has had no chance to close its client
		lines, breaks = append(lines, notClosed), true
	}
	return strings.Join(lines, "\n"), breaks
}

func (r *result) hasFired() bool { return !r.reaction.FiredAt.IsZero() }

// judgeError decides about an error after a fault that a retry cures.
func (r *result) judgeError(c ended.Cell) (line string, breaks bool) {
	excuse := r.excuseOfError()
	if excuse == "" {
		return "to do: " + ended.AdviceAfterFailure(c), true
	}
	if r.criteria.Strict {
		return "to do: " + ended.AdviceAfterFailure(c) + "; without " + r.api + ".Strict this error passes, because " + excuse, true
	}
	return "the error passes, because " + excuse + "; a record that has failed may be stored once, or not at all", false
}

// excuseOfError returns why the function was right to give up, or "" if it gave up at once.
func (r *result) excuseOfError() string {
	switch waited := r.returnedAt.Sub(r.reaction.FiredAt); {
	case !r.hasFired():
		return ""
	case r.reaction.BeforeProduce: // the client could not start, so no record is in doubt
		return "no record had been sent"
	case r.reaction.SentAgain: // and has used up its retries
		return "the client has sent the request again"
	case waited >= patience: // for example, the deadline of a send has come before the client's request timeout
		return fmt.Sprintf("the function has waited %s since the fault", waited.Round(time.Millisecond))
	}
	return ""
}
