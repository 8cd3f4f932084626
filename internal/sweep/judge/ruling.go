// Package judge decides whether the recording of a cell keeps the program's promise, and why not. It has no clock and no I/O.
package judge

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cause"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
)

// Rules are what the fault of a cell changes about its judging.
type Rules struct {
	baseline.Aim
	Moment  string // what happens in the cell, in words
	Trouble cell.Trouble

	Cause func(*cause.Evidence) *cause.Cause                       // that is special to the fault; it may be nil, or return nil
	Judge func(*recording.Recording, *baseline.Baseline) []Problem // in place of the comparison; it may be nil

	MayGiveUp bool // the fault outlasts the retries of a correct program
	IsGentle  bool
	Breaks    []cell.Outcome // a gentle cell; if it is nil, all may
}

// A Ruling is what one run of a cell shows, before any flag or earlier report allows a problem.
type Ruling struct {
	Outcome  cell.Outcome // if there are no problems
	Report   string
	Note     string // about this cell
	Problems []Problem
	Events   []trace.Event // of the recording, with marks at the causes

	Notes    []baseline.Note // for the result of the sweep
	Strays   []string        // the sinks outside the usual flow that the run has written to
	Compared bool            // the outcome is that of the comparison
}

// Rule judges a run.
func Rule(r *recording.Recording, b *baseline.Baseline, rules *Rules) *Ruling {
	c := &Ruling{Outcome: cell.ExactlyOnce, Events: slices.Clone(r.Events), Notes: append(baseline.ExpiredNotes(r), baseline.TeardownNote(r)...)}
	switch {
	case r.Error != "":
		judgeError(c, r, rules.IsGentle)
	case b.App != nil:
		judgeRequests(c, r, b, rules)
	case b.Service:
		judgeService(c, r, b, rules)
	default:
		judgeEnded(c, r, b, rules)
	}
	if r.MissedInput && len(c.Problems) == 0 {
		c.Outcome, c.Note = cell.NotReached, "the fault has hit only records that the program writes without input; turn its timer off"
	}
	if rules.IsGentle {
		rules.soften(c.Problems)
	}
	for i := range c.Problems {
		c.Problems[i].fitFlags(b.Spec)
	}
	return c
}
