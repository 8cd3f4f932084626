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
	"github.com/fencepostmq/fencepost/internal/text"
)

// A CellResult is the result of one cell.
type CellResult struct {
	cell.Cell
	Call        string          `json:"call,omitempty"` // the statement or request that a fault at a dependency hits
	Outcome     cell.Outcome    `json:"outcome"`
	Breaks      bool            `json:"breaks"`
	BrokeAgain  *bool           `json:"broke_again,omitempty"` // nil unless the cell ran once more
	Runs        int             `json:"runs,omitempty"`        // with sweep.Options.Repeat
	BrokenRuns  int             `json:"broken_runs,omitempty"` // the same
	ExitCode    int             `json:"exit_code"`
	Restarts    int             `json:"restarts,omitempty"`
	Seconds     float64         `json:"seconds"`
	Report      string          `json:"report"`
	Note        string          `json:"note,omitempty"`
	Problems    []judge.Problem `json:"problems,omitempty"`
	Events      []trace.Event   `json:"events,omitempty"`       // around the fault
	Output      string          `json:"output"`                 // the end of what the program printed
	FirstOutput string          `json:"first_output,omitempty"` // the same of its first process, which met the fault

	onlyWarns  bool                 // see warnOnly
	handedOver bool                 // see isHandedOver
	aimed      lists.Position       // see Recording
	outlasted  bool                 // see Recording.OutlastedOutage
	compared   bool                 // the outcome is that of the comparison
	hasAdvice  bool                 // see HasAdvice
	addedFault string               // see Recording.AddedFault
	bugsOfRuns []Bug                // the bugs of each run
	notes      []note.Note          // for the result of the sweep
	untried    []trial.Untried      // the same
	tooShort   *ended.TooShort      // nil unless its fault has ended before the client's timeout
	followUps  []string             // the faults that it calls for, see Fault.Follows
	doubled    []compare.Difference // by the run that delivers all input again
	sideSinks  []string             // the sinks outside the usual flow that the run has written to
}

// Excuses are the reasons why a problem does not break its cell.
type Excuses struct {
	Allowed []ended.Allowance
	Skipped []string // the patterns of the cells that the user leaves out
	Known   []Bug    // of an earlier report

	Forbidden []string // the values of --forbid, see Fault.OnlyWarns and Problem.Unproven
}

// Judge decides whether a run breaks its cell, and why. It has no clock and no I/O.
func Judge(r *recording.Recording, b *baseline.Baseline, excused Excuses) CellResult {
	rules := faults.RulesOf(b, r.Cell)
	rules.Moment += r.AddedFault()
	v := judge.Decide(r, b, rules)
	c := CellResult{
		Cell: r.Cell, Call: faults.CallOf(&b.Profile, r.Cell), ExitCode: r.ExitCode, Restarts: r.Restarts, Seconds: r.Seconds, Output: r.Output, FirstOutput: r.FirstOutput,
		Outcome: v.Outcome, Report: v.Report, Note: v.Note, Problems: v.Problems, Events: v.Events, notes: v.Notes, untried: v.Untried, sideSinks: v.SideSinks, compared: v.Compared,
		followUps: faults.FollowUpsOf(r, b), addedFault: r.AddedFault(), outlasted: r.OutlastedOutage, handedOver: isHandedOver(r), aimed: r.Aimed, hasAdvice: v.HasAdvice,
		tooShort: v.TooShort,
	}
	if r.Cell.Fault == cell.Replay {
		c.doubled = faults.DoubledIn(r, b)
	}
	c.findHandlers(r, b)
	c.quoteLog(r, b)
	if rules.IsLenient {
		excused.Allowed = allowancesFor(&b.Profile, r.Cell, excused.Allowed)
	}
	excused.Allowed = ended.AllowancesOf(r.Cell, excused.Allowed, excused.Skipped)
	if !slices.Contains(excused.Forbidden, note.Unproven) {
		c.warnOfUnproven(excused.Allowed)
	}
	c.conclude(excused)
	c.bugsOfRuns = c.bugs()
	return c
}

// excuseUnconfirmed excuses the new bugs of a sweep that only one run has shown, because an earlier sweep may have missed them by chance.
func excuseUnconfirmed(cells []CellResult, changes *Changes) {
	for i := range cells {
		c := &cells[i]
		for j := range c.Problems {
			p := &c.Problems[j]
			if p.Breaks && slices.ContainsFunc(changes.Bugs, func(b Change) bool { return b.Status == Unconfirmed && b.Bug == bugOf(*p, c.Cell) }) {
				p.Breaks, p.Unconfirmed = false, true
			}
		}
		c.setOutcome()
	}
}

// conclude applies the excuses, and sets the outcome and the report.
func (c *CellResult) conclude(excused Excuses) {
	lines := []string{c.Report}
	if f := faults.Of(c.Cell); f.OnlyWarns && !slices.Contains(excused.Forbidden, f.Name) {
		c.warnOnly(excused.Allowed)
	}
	for i := range c.Problems {
		p := &c.Problems[i]
		if allowsProblem(excused.Allowed, c.Cell, p) {
			p.Breaks, p.Warns = false, false
		}
		p.KnownAs = cmp.Or(p.KnownAs, knownAs(*p, c.Cell, excused.Known))
		if p.IsBug() && slices.Contains(excused.Known, bugOf(*p, c.Cell)) {
			p.Breaks, p.Known = false, true
		}
		lines = append(lines, p.Lines(c.Report))
		c.hasAdvice = c.hasAdvice || p.Advice != ""
	}
	c.Report = strings.Join(slices.DeleteFunc(lines, func(l string) bool { return l == "" }), "\n")
	c.setOutcome()
}

// setOutcome takes the outcome of the first problem that breaks the cell, or else is a bug, or else leaves it undecided, or else of any.
func (c *CellResult) setOutcome() {
	const (
		breaks = iota
		knownBug
		undecided
		warning
	)
	rank := func(p judge.Problem) int {
		switch {
		case p.Breaks:
			return breaks
		case p.IsBug():
			return knownBug
		case p.Outcome == cell.Undecided:
			return undecided
		}
		return warning
	}
	if len(c.Problems) > 0 {
		worst := slices.MinFunc(c.Problems, func(a, b judge.Problem) int { return rank(a) - rank(b) })
		c.Outcome, c.Breaks = worst.Outcome, worst.Breaks
	}
}

// HasAdvice reports whether Report says what to do.
func (c *CellResult) HasAdvice() bool { return c.hasAdvice }

// When says what has happened in the cell, as a clause that can follow "when".
func (c *CellResult) When() string { return faults.ClauseOf(c.Cell, c.Call) + c.addedFault }

// WhenBriefly is When without the text of a call.
func (c *CellResult) WhenBriefly() string { return faults.BriefClauseOf(c.Cell, c.Call) + c.addedFault }

// flakiness orders cells by how likely they break again.
func (c *CellResult) flakiness() int {
	const (
		brokeTwice = iota
		ranOnce
		brokeOnlyOnce
	)
	switch {
	case c.BrokeAgain == nil:
		return ranOnce
	case !*c.BrokeAgain:
		return brokeOnlyOnce
	}
	return brokeTwice
}

// movedNotes names the cells in which a record is moved.
func movedNotes(cells []CellResult) []note.Note {
	var names []string
	for _, c := range cells {
		if slices.ContainsFunc(c.Problems, func(p judge.Problem) bool { return p.Outcome == cell.Moved }) {
			names = append(names, c.Name())
		}
	}
	switch len(names) {
	case 0:
		return nil
	case 1:
		return []note.Note{{Name: note.Moved, Text: "good records are moved in " + names[0]}}
	}
	return []note.Note{{Name: note.Moved, Text: "good records are moved in " + names[0] + " and " + text.Plural(len(names)-1, "other cell")}}
}

// markForbiddenBlock makes a finding of a block that fails the sweep. It breaks no cell, because it is the note that fails.
func (c *CellResult) markForbiddenBlock(forbidden []string) {
	isForbidden := slices.ContainsFunc(c.notes, func(n note.Note) bool { return n.IsBlock() && n.Under(forbidden).Forbidden })
	for i := range c.Problems {
		if p := &c.Problems[i]; p.Outcome == cell.Blocked && !c.onlyWarns {
			p.Warns = isForbidden
		}
	}
}
