package result

import (
	"cmp"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trace"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
)

// A CellResult is the result of one cell.
type CellResult struct {
	cell.Cell
	Call        string        `json:"call,omitempty"` // the statement or request that a fault at a dependency hits
	Outcome     cell.Outcome  `json:"outcome"`
	Breaks      bool          `json:"breaks"`
	IsOpen      bool          `json:"undecided,omitempty"`   // it leaves the sweep undecided
	BrokeAgain  *bool         `json:"broke_again,omitempty"` // nil unless the cell ran once more
	Runs        int           `json:"runs,omitempty"`        // with sweep.Options.Repeat
	BrokenRuns  int           `json:"broken_runs,omitempty"` // the same
	ExitCode    int           `json:"exit_code"`
	Restarts    int           `json:"restarts,omitempty"`
	Seconds     float64       `json:"seconds"`
	Report      string        `json:"report"`
	Note        string        `json:"note,omitempty"`
	Problems    []Problem     `json:"problems,omitempty"`
	Events      []trace.Event `json:"events,omitempty"`                   // around the fault
	Output      string        `json:"output" text:"user"`                 // the end of what the program printed
	FirstOutput string        `json:"first_output,omitempty" text:"user"` // the same of its first process, which met the fault

	verdict    string               // the beginning of Report, before the problems
	policy     Policy               // see Policy.inCell
	handedOver bool                 // see isHandedOver
	aimed      lists.Position       // see Recording
	hasError   bool                 // see HasRunError
	outlasted  bool                 // see Recording.OutlastedOutage
	compared   bool                 // the outcome is that of the comparison
	hasAdvice  bool                 // see HasAdvice
	addedFault string               // see Recording.AddedFault
	happened   cell.Cell            // see Recording.Happened; the zero value in an earlier report
	notes      []note.Note          // for the result of the sweep
	untried    []trial.Untried      // the same
	tooShort   *ended.TooShort      // nil unless its fault has ended before the client's timeout
	followUps  []string             // the faults that it calls for, see Fault.Follows
	doubled    []compare.Difference // by the run that delivers all input again
	sideSinks  []string             // the sinks outside the usual flow that the run has written to
}

// Judge decides whether a run breaks its cell, and why. It has no clock and no I/O.
func Judge(r *recording.Recording, b *baseline.Baseline, policy Policy) CellResult {
	rules := faults.RulesOf(b, r.Cell)
	call := faults.CallOf(&b.Profile, r.Cell)
	rules.Moment = faults.MomentOf(r.Happened(), call) + r.AddedFault()
	c := Decided(r, judge.Decide(r, b, rules), policy.inCell(r.Cell, &b.Profile, rules.IsLenient))
	c.Call, c.followUps = call, faults.FollowUpsOf(r, b)
	if r.Cell.Fault == cell.Replay {
		c.doubled = faults.DoubledIn(r, b)
	}
	c.findHandlers(r, b)
	c.quoteLog(r, b)
	return c
}

// Decided returns the result of a run, with the judge's problems as the gate counts them.
func Decided(r *recording.Recording, v *judge.Decision, policy Policy) CellResult {
	c := CellResult{
		Cell: r.Cell, ExitCode: r.ExitCode, Restarts: r.Restarts, Seconds: r.Seconds, Output: r.Output, FirstOutput: r.FirstOutput,
		Outcome: v.Outcome, Report: v.Report, Note: v.Note, Events: v.Events, notes: v.Notes, untried: v.Untried, sideSinks: v.SideSinks, compared: v.Compared,
		addedFault: r.AddedFault(), outlasted: r.OutlastedOutage, handedOver: isHandedOver(r), aimed: r.Aimed, hasAdvice: v.HasAdvice,
		tooShort: v.TooShort, happened: r.Happened(), verdict: v.Report, hasError: r.Error != "",
	}
	c.conclude(v.Problems, policy)
	return c
}

// conclude adds the problems of a run as the gate counts them, and sets the outcome and the report.
func (c *CellResult) conclude(problems []judge.Problem, policy Policy) {
	c.gate(problems, policy)
	c.describe()
}

// describe adds the problems to the report, and sets the outcome.
func (c *CellResult) describe() {
	lines := []string{c.Report}
	for _, p := range c.Problems {
		lines = append(lines, p.Lines(c.Report))
		c.hasAdvice = c.hasAdvice || p.Advice != ""
	}
	c.Report = strings.Join(slices.DeleteFunc(lines, func(l string) bool { return l == "" }), "\n")
	c.setOutcome()
}

// HasRunError reports whether the run of a cell has ended with an error that says nothing about the program.
func (c *CellResult) HasRunError() bool { return c.hasError && c.Outcome == cell.CouldNotRun }

// HasAdvice reports whether Report says what to do.
func (c *CellResult) HasAdvice() bool { return c.hasAdvice }

func (c *CellResult) asPlayed() cell.Cell { return cmp.Or(c.happened, c.Cell) }

// When says what has happened in the cell, as a clause that can follow "when".
func (c *CellResult) When() string { return faults.ClauseOf(c.asPlayed(), c.Call) + c.addedFault }

// WhenBriefly is When without the text of a call.
func (c *CellResult) WhenBriefly() string {
	return faults.BriefClauseOf(c.asPlayed(), c.Call) + c.addedFault
}

func (c *CellResult) brokeOnlyOnce() bool { return c.BrokeAgain != nil && !*c.BrokeAgain }
