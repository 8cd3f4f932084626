package sweep

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/story"
	"github.com/fencepostmq/fencepost/internal/sweep/trace"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// A Result is the result of a sweep.
type Result struct {
	Command   []string     `json:"command"` // or NAME=COMMAND of each process
	Processes []string     `json:"processes,omitempty"`
	Seed      uint64       `json:"seed"`
	Workload  Workload     `json:"workload"`
	Cells     []CellResult `json:"cells"`
	Broken    int          `json:"broken"`
	Planned   int          `json:"planned"` // cells, also if the sweep was interrupted
	Findings  []Finding    `json:"findings"`

	Service     bool           `json:"service"`
	AtLeastOnce bool           `json:"at_least_once,omitempty"` // duplicates are allowed
	Input       int            `json:"input,omitempty"`         // records
	Requests    int            `json:"requests,omitempty"`      // of --requests
	InputTopics []string       `json:"input_topics,omitempty"`
	InputHash   string         `json:"input_hash,omitempty"`
	MayRepeat   []string       `json:"may_repeat,omitempty"` // the compared outputs in which duplicates are allowed
	Compared    []compare.Sink `json:"compared,omitempty"`
	NotCompared []string       `json:"not_compared,omitempty"` // topics that the program writes

	// WithoutFaults says how many outputs the records have in those runs, each a phrase.
	WithoutFaults []string `json:"without_faults,omitempty"`
	InOrder       bool     `json:"in_order,omitempty"` // each input file is fed whole before the next

	Tried    []string  `json:"tried"` // each a phrase, such as: kills at 3 requests
	NotTried []Untried `json:"not_tried"`
	Notes    []Note    `json:"notes"`
	Untested []string  `json:"untested,omitempty"` // the processes and topics that a pass says nothing about, each a phrase

	Changes *Changes     `json:"baseline,omitempty"` // since the report of Options.Earlier
	Listed  []ListedCell `json:"listed,omitzero"`    // with Options.List

	Undecided   int      `json:"undecided,omitempty"`     // cells
	CouldNotRun int      `json:"could_not_run,omitempty"` // cells; Broken counts them, too
	NotRun      []string `json:"not_run,omitempty"`       // the planned cells that have no result
	Interrupted bool     `json:"interrupted,omitempty"`
	FailedFast  bool     `json:"failed_fast,omitempty"` // --fail-fast has ended the sweep
	Error       string   `json:"error,omitempty"`       // why the sweep has no result, such as a failure without faults

	RunName  string `json:"-"` // of the run that Workload is from
	Attached bool   `json:"-"` // the program is a test, whose package has its own broker outside a sweep

	secrets *text.Redactor

	Parallel        int     `json:"parallel"`
	Seconds         float64 `json:"seconds"`
	BaselineSeconds float64 `json:"seconds_without_faults"` // of one run
}

// describe sets what the runs without faults have shown.
func (r *Result) describe(b *Baseline) {
	r.Seed, r.Workload, r.Service, r.BaselineSeconds = b.Survey.Seed, b.Load.Workload, b.Service, b.Length.Seconds()
	r.RunName, r.Attached, r.AtLeastOnce = b.Run, b.Survey.Attached, b.Survey.Criteria.Expect == verdict.PromiseAtLeastOnce
	if r.Input, r.InputTopics = b.Load.Records, b.Load.Inputs; b.Reference != nil {
		r.Compared, r.NotCompared, r.WithoutFaults, r.InOrder = b.Reference.Sinks(), b.Survey.Skipped, b.Outputs, b.Spec.input.Lead > 0
	}
	if b.App != nil {
		r.Requests, r.Compared, r.NotCompared, r.WithoutFaults = len(b.App.requests), b.App.lens.Sinks(), b.Survey.Skipped, b.Outputs
	}
	for _, s := range r.Compared {
		if s.Method != compare.NotAtAll && b.allowsDuplicates(s.Name) {
			r.MayRepeat = append(r.MayRepeat, userName(s.Name))
		}
	}
}

// list sets the cells of a sweep that runs none.
func (r *Result) list(b *Baseline, trials []Trial) {
	r.Planned, r.Listed = len(trials), []ListedCell{}
	for _, t := range trials {
		call := b.Load.callOf(t.Cell)
		r.Listed = append(r.Listed, ListedCell{t.Cell, call, t.moment(call)})
	}
}

// conclude sets what was tried and what was not, and the notes of all runs. Of those about Teardown, one is enough.
func (r *Result) conclude(b *Baseline, left []Untried, forbidden []string) {
	r.Tried, r.NotTried = tried(r.Cells), mergeReasons(slices.Concat(unseen(b), notReached(r.Cells), left))
	all := slices.Concat(b.Spec.brokers.notes(), b.Notes)
	for _, c := range r.Cells {
		all = append(slices.Clip(all), c.notes...)
		if c.Outcome == Undecided {
			r.Undecided++
		}
	}
	if r.Undecided > 0 && slices.Contains(forbidden, noteUndecided) {
		all = append(all, Note{Name: noteUndecided, Text: text.Plural(r.Undecided, "cell is undecided", "cells are undecided")})
	}
	if slices.Contains(forbidden, noteMoved) {
		all = slices.Concat(all, movedNotes(r.Cells))
	}
	for _, n := range all {
		isKnown := func(other Note) bool { return other.Name == n.Name && (other.Text == n.Text || n.Name == noteTeardown) }
		if n.Forbidden = slices.Contains(forbidden, n.Name); !slices.ContainsFunc(r.Notes, isKnown) {
			r.Notes = append(r.Notes, n)
		}
	}
	r.Notes = append(r.Notes[:0], limitDiffers(r.Notes)...)
}

// Passed reports whether the sweep ran to its end, no cell breaks and no note is forbidden.
func (r *Result) Passed() bool {
	return r.Broken == 0 && !r.Interrupted && r.Error == "" && !slices.ContainsFunc(r.Notes, func(n Note) bool { return n.Forbidden })
}

// A ListedCell is a cell that a sweep would run.
type ListedCell struct {
	Cell
	Call   string `json:"call,omitempty"`
	Moment string `json:"moment"` // what happens, in words
}

// An Untried is something that a sweep has left out.
type Untried struct {
	What string `json:"what"`
	Why  string `json:"why,omitempty"`  // if it does not apply to the program
	Flag string `json:"flag,omitempty"` // that tries it
}

// A Note is something that the user wants to know, and that may be on purpose.
type Note struct {
	Name      string `json:"name"` // for --forbid
	Text      string `json:"text"`
	Forbidden bool   `json:"forbidden,omitempty"`
}

// A CellResult is the result of one cell.
type CellResult struct {
	Cell
	Call        string        `json:"call,omitempty"` // the statement or request that a fault at a dependency hits
	Outcome     Outcome       `json:"outcome"`
	Breaks      bool          `json:"breaks"`
	BrokeAgain  *bool         `json:"broke_again,omitempty"` // nil unless the cell ran once more
	Runs        int           `json:"runs,omitempty"`        // with Options.Repeat
	BrokenRuns  int           `json:"broken_runs,omitempty"` // the same
	ExitCode    int           `json:"exit_code"`
	Restarts    int           `json:"restarts,omitempty"`
	Seconds     float64       `json:"seconds"`
	Report      string        `json:"report"`
	Note        string        `json:"note,omitempty"`
	Problems    []Problem     `json:"problems,omitempty"`
	Events      []trace.Event `json:"events,omitempty"`       // around the fault
	Output      string        `json:"output"`                 // the end of what the program printed
	FirstOutput string        `json:"first_output,omitempty"` // the same of its first process, which met the fault

	compared  bool     // the outcome is that of the comparison
	sightings []Bug    // the bugs of each run
	notes     []Note   // for the result of the sweep
	followUps []string // the faults that it calls for, see Fault.Follows
	strays    []string // the sinks outside the usual flow that the run has written to
}

// A Problem is one thing that is wrong in a cell, or that is worth knowing.
type Problem struct {
	Outcome  Outcome  `json:"outcome"`
	Breaks   bool     `json:"breaks"`
	Sink     string   `json:"sink,omitempty"` // a topic, or effects
	Records  int      `json:"records,omitempty"`
	Names    []string `json:"names,omitempty"` // of the first records
	Text     string   `json:"text,omitempty"`  // the records and the cause
	Cause    string   `json:"cause,omitempty"`
	Because  string   `json:"because,omitempty"`  // what the program did at a dependency, if the recording shows it
	Evidence string   `json:"evidence,omitempty"` // for a loss, how long the sweep has waited
	Advice   string   `json:"advice,omitempty"`   // "" if the cause is unknown
	Verdict  string   `json:"verdict,omitempty"`  // its text, if the verdict has found the problem

	Direction string       `json:"direction,omitempty"` // of a wrong amount: too high or too low
	Story     *story.Story `json:"story,omitempty"`     // of its first record

	// With an earlier report, a problem breaks nothing if that has it, or if only one run has shown it.
	Known       bool `json:"known,omitempty"`
	Unconfirmed bool `json:"unconfirmed,omitempty"`

	key     string // is equal for problems with one cause; "" to go by Cause and Advice
	isTrace bool   // see spoilTraces
}

// lines returns a problem for the report of its cell, without advice that the report already has.
func (p *Problem) lines(report string) string {
	var lines []string
	if p.Text != "" {
		lines = append(lines, string(p.Outcome)+"  "+p.Text)
	}
	if p.Evidence != "" {
		lines = append(lines, "  "+p.Evidence)
	}
	if p.Advice != "" && !strings.Contains(report, p.Advice) {
		lines = append(lines, "  to do: "+p.Advice)
	}
	return strings.Join(lines, "\n")
}

// causeKey is equal for the problems that are one finding.
func (p *Problem) causeKey() string {
	return fmt.Sprint(p.Outcome, "\n", p.Breaks, p.Known, p.Unconfirmed, "\n", cmp.Or(p.key, p.Cause+"\n"+p.Advice))
}

// A Finding is the problems of all cells that have one cause. Its Problem is that of the first cell.
type Finding struct {
	Problem
	Cells   []string `json:"cells"`
	Sinks   []string `json:"sinks,omitempty"`  // of all its problems
	Moments []string `json:"moments"`          // what happened in these cells, each once
	Repeat  string   `json:"repeat,omitempty"` // a command that repeats the first cell; the caller of Run sets it
}

// Cell returns the result of the first cell of a finding.
func (r *Result) Cell(f *Finding) *CellResult {
	return &r.Cells[slices.IndexFunc(r.Cells, func(c CellResult) bool { return c.Name() == f.Cells[0] })]
}

// summarize counts the broken cells, and groups their problems by cause. A stall and what is undecided are findings, although they may break nothing.
func (r *Result) summarize() {
	cells := slices.Clone(r.Cells)
	slices.SortStableFunc(cells, func(a, b CellResult) int { return a.flakiness() - b.flakiness() }) // to be repeated, a reliable one
	for _, c := range cells {
		if c.Breaks {
			r.Broken++
		}
		if c.Breaks && c.Outcome == CouldNotRun {
			r.CouldNotRun++
		}
		for _, p := range c.Problems {
			if !p.Breaks && !p.isBug() && p.Outcome != Stalled && p.Outcome != Undecided {
				continue
			}
			i := slices.IndexFunc(r.Findings, func(f Finding) bool { return f.causeKey() == p.causeKey() })
			if i < 0 {
				i, r.Findings = len(r.Findings), append(r.Findings, Finding{Problem: p})
			}
			f := &r.Findings[i]
			f.Cells, f.Moments = appendNew(f.Cells, c.Name()), appendNew(f.Moments, c.moment(c.Call))
			if p.Sink != "" {
				f.Sinks = appendNew(f.Sinks, p.Sink)
			}
		}
	}
	order := append([]string{string(Lost), string(HalfDone), string(Unexpected), string(WrongValue)}, outcomeNames()...)
	rank := func(f Finding) int {
		return slices.Index([]bool{f.Breaks && f.isBug(), f.isBug(), f.Outcome != Undecided, true}, true)
	}
	slices.SortStableFunc(r.Findings, func(a, b Finding) int {
		return cmp.Or(rank(a)-rank(b), slices.Index(order, string(a.Outcome))-slices.Index(order, string(b.Outcome)))
	})
}

// flakiness orders cells by how likely they break again.
func (c *CellResult) flakiness() int {
	switch {
	case c.BrokeAgain == nil:
		return 1
	case !*c.BrokeAgain:
		return 2
	}
	return 0
}

// appendNew appends a value that a list does not have yet.
func appendNew[T comparable](list []T, value T) []T {
	if slices.Contains(list, value) {
		return list
	}
	return append(list, value)
}
