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
	adviceOnDial = "the broker has no port, so each client has to connect with b.Dial, as in fencepost docs go-test#other-clients. If yours takes no dialer, " + useRealTime
	leftBehind   = "goroutines were left behind:\n"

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
	realTime    bool
	took        time.Duration
	left        goroutines // they have outlived a run in virtual time
	connections int64
	returnedAt  time.Time
	reaction    fault.Reaction // to the cell's rule
	verdict     verdict.Report
	criteria    verdict.Criteria
	api         string // the package by which messages name an option

	// These are set only without faults.
	workload ended.Workload
	shared   ended.SharedPartition
	weakAcks bool
}

// checkWithoutFaults returns an error unless the run has done everything right.
func (r *result) checkWithoutFaults() error {
	problem := r.problemWithoutFaults()
	if problem == "" {
		return nil
	}
	lines := append([]string{problem}, verdict.MissingTopicsInGo(&r.verdict, r.api)...)
	switch {
	case r.connections == 0 && r.realTime:
		lines = append(lines, "no client has connected: give it b.Addr()")
	case r.connections == 0:
		lines = append(lines, "no client has connected: "+adviceOnDial)
	case r.hung && !r.realTime:
		lines = append(lines, "if it has several clients: "+adviceOnDial)
	}
	return errors.New(strings.Join(lines, "\n"))
}

func (r *result) problemWithoutFaults() string {
	switch {
	case r.hung && r.left != nil:
		return r.ending() + "\n" + r.left.String()
	case r.hung, r.err != nil:
		return r.ending()
	case r.left != nil && r.connections > 0:
		return leftBehind + r.left.withAdvice(adviceOnLeak)
	case !r.verdict.State.Passed():
		return "not every record is written exactly once:\n" + strings.TrimSpace(verdict.InGo(r.verdict, r.api).String())
	case r.workload.Produces == 0:
		return "the function produced nothing"
	case len(r.verdict.Topics) == 0:
		return verdict.AllIgnored
	case !r.verdict.Stored():
		return verdict.SentenceInGo(verdict.NothingStored, r.api)
	}
	return ""
}

// ending says how the function has ended.
func (r *result) ending() string {
	if r.hung {
		clock := "virtual"
		if r.realTime {
			clock = "real"
		}
		return fmt.Sprintf("the function did not return within %s of %s time, so it probably retries or waits for ever", r.limit.Round(time.Second), clock)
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
		breaks = true // also in a lenient cell, because the limit leaves a slow client enough time
	case ended.ProgramFailed:
		if breaks {
			var line string
			line, breaks = r.judgeError(c)
			lines = append(lines, line)
		}
	default:
		lines = append(lines, strings.TrimSpace(verdict.InGo(v, r.api).String()))
	}
	if breaks && ended.IsCombined(c) && ended.IsLoss(outcome, &v) {
		breaks = !slices.ContainsFunc(skipped, func(pattern string) bool { return ended.MatchesFailedSend(c, pattern) })
		if breaks {
			lines = append(lines, fmt.Sprintf(adviceOnKeeping, r.api))
		}
	}
	if r.reaction.Outlasted != nil {
		what, why := ended.NotGivenUp(r.reaction.Outlasted)
		lines = append(lines, fmt.Sprintf("not tried: %s: %s", what, why))
	}
	if r.left != nil { // no failure: if sarama's constructor fails, it leaves goroutines and returns nothing to close
		lines = append(lines, leftBehind+r.left.String())
	}
	return strings.Join(lines, "\n"), breaks
}

func (r *result) hasFired() bool { return !r.reaction.FiredAt.IsZero() }

// judgeError decides about an error after a fault that a retry cures.
func (r *result) judgeError(c ended.Cell) (line string, breaks bool) {
	advice := "to do: " + ended.AdviceAfterFailure(c, verdict.LibraryOf(r.reaction.Software, r.reaction.Client))
	excuse := r.excuseOfError()
	if excuse == "" {
		return advice, true
	}
	if r.criteria.Strict {
		return advice + "; without " + r.api + ".Strict this error passes, because " + excuse, true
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
