package virtual

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

const (
	adviceOnDial = "give each client b.Dial, as in kgo.Dialer(b.Dial), because the broker has no port"
	notClosed    = "goroutines were left behind, probably those of a client that was never closed: call defer client.Close() in the function"
)

// A result is what has happened in a run. It is plain data, because a broker cannot be used outside its bubble.
type result struct {
	err         error // of the function
	hung        bool  // the function was still running at the limit
	limit       time.Duration
	leaked      bool // goroutines have outlived the run
	connections int64
	fired       int // how often the cell's rule has fired
	verdict     verdict.Report
	promise     verdict.Promise
	profile     cell.Profile // only without faults
}

// checkWithoutFaults returns an error unless the run has done everything right.
func (r *result) checkWithoutFaults() error {
	problem := r.problemWithoutFaults()
	if problem == "" {
		return nil
	}
	lines := append([]string{problem}, verdict.MissingTopicsInGo(&r.verdict)...)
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
	case r.profile.Produces == 0:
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

// judge describes the outcome of a cell, and reports whether it breaks the cell.
func (r *result) judge(c cell.Cell) (report string, breaks bool) {
	end := judge.End{Hung: r.hung, Reached: r.fired > 0}
	v := r.verdict
	if r.err != nil {
		end.Code = 1
		v = verdict.AfterFailure(v)
	}
	outcome, breaks := judge.JudgeVerdict(c, end, &v, r.promise)
	lines := []string{fmt.Sprintf("%s: with the fault %q, %s", outcome, c.Rule, r.ending())}
	switch {
	case outcome == cell.Hung: // the verdict would call the records in flight missing
		lines = append(lines, "to do: return an error that no retry cures, and give each request a timeout")
	case outcome != cell.ProgramFailed:
		lines = append(lines, strings.TrimSpace(v.String()))
	case breaks:
		lines = append(lines, "to do: "+judge.AdviceAfterFailure(c))
	}
	if r.leaked && !r.hung { // a function that hangs has had no chance to close its client
		lines, breaks = append(lines, notClosed), true
	}
	return strings.Join(lines, "\n"), breaks
}
