// Package result has the result of a sweep: its cells, the findings that group their problems, what was tested and what was not,
// and the changes since an earlier report. Its types are those of the JSON report.
//
// It runs no program, and does not know how cells are chosen or scheduled.
package result

import (
	"slices"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// A Result is the result of a sweep.
type Result struct {
	Command   []string       `json:"command"` // or NAME=COMMAND of each process
	Processes []string       `json:"processes,omitempty"`
	Seed      uint64         `json:"seed"`
	Workload  ended.Workload `json:"workload"`
	Cells     []CellResult   `json:"cells"`
	Broken    int            `json:"broken"`
	Planned   int            `json:"planned"` // cells, also if the sweep was interrupted
	Findings  []Finding      `json:"findings"`
	Question  *Question      `json:"question,omitempty"` // if the sweep is undecided

	Service      bool           `json:"service"`
	AtLeastOnce  bool           `json:"at_least_once,omitempty"` // duplicates are allowed
	Input        int            `json:"input,omitempty"`         // records
	Requests     int            `json:"requests,omitempty"`      // of --requests
	InputTopics  []string       `json:"input_topics,omitempty"`
	InputHash    string         `json:"input_hash,omitempty"`
	MayRepeat    []string       `json:"may_repeat,omitempty"` // the compared outputs in which duplicates are allowed
	Compared     []compare.Sink `json:"compared,omitempty"`
	ExpiringKeys []string       `json:"expiring_keys,omitempty"` // the tables of the keys of Redis that have a time to live, and so are not compared
	Varying      []string       `json:"varying,omitempty"`       // the keys of Redis and the routes that are not compared, because the runs without faults disagree
	WithoutID    []string       `json:"without_id,omitempty"`    // the routes that are not compared, because their calls have no id of the input
	NotCompared  []string       `json:"not_compared,omitempty"`  // topics that the program writes

	// WithoutFaults says how many outputs the records have in those runs, each a phrase.
	WithoutFaults []string `json:"without_faults,omitempty"`
	InOrder       bool     `json:"in_order,omitempty"`       // each input file is fed after the program has handled the one before
	TwoPartitions []string `json:"two_partitions,omitempty"` // the topics that have two partitions because the user has given them no number
	GroupedByID   bool     `json:"grouped_by_id,omitempty"`  // input records without a key get one partition if they share an id

	Kinds []CoveredKind `json:"kinds,omitempty"` // of records or requests

	Tried    []string        `json:"tried"` // each a phrase, such as: a rebalance
	NotTried []trial.Untried `json:"not_tried"`
	Notes    []note.Note     `json:"notes"`
	Untested []string        `json:"untested,omitempty"`  // the processes, topics, tables, kinds and writes that a pass says nothing about, each a phrase
	TestWith string          `json:"test_with,omitempty"` // the command for LongerOutage; the caller of sweep.Run sets it
	Remedies Remedies        `json:"-"`

	Changes *Changes     `json:"baseline,omitempty"` // since the report of sweep.Options.Earlier
	Listed  []ListedCell `json:"listed,omitzero"`    // with sweep.Options.List

	Quick            bool    `json:"quick,omitempty"`
	LeftOutByQuick   int     `json:"left_out_by_quick,omitempty"` // cells
	EstimatedSeconds float64 `json:"estimated_seconds,omitempty"` // of the whole sweep, with sweep.Options.List

	Undecided   int      `json:"undecided,omitempty"`     // cells with that outcome
	CouldNotRun int      `json:"could_not_run,omitempty"` // cells; Broken counts them, too
	NotRun      []string `json:"not_run,omitempty"`       // the planned cells that have no result
	Interrupted bool     `json:"interrupted,omitempty"`
	FailedFast  bool     `json:"failed_fast,omitempty"` // --fail-fast has ended the sweep
	Error       string   `json:"error,omitempty"`       // why the sweep has no result, such as a failure without faults

	RunName  string `json:"-"` // of the run that Workload is from
	Attached bool   `json:"-"` // the program is a test, whose package has its own broker outside a sweep

	ChangesFiles bool `json:"-"` // a run has changed its copy of the program's folder

	Verbose  bool `json:"-"` // see sweep.Options
	secrets  *text.Redactor
	planned  []cell.Cell // that run if no flag selects cells
	Replayed bool        `json:"-"` // a run has delivered all input again
	// Trivia has the sinks and fields that only a verbose report lists as not compared.
	Trivia map[string]bool `json:"-"`

	Tuned []string `json:"tuned,omitempty"` // what the sweep has set for cheaper starts, each a phrase
	// HasExtractedJar says that most cells have not started the user's own command.
	HasExtractedJar bool `json:"-"`

	Parallel        int     `json:"parallel"`
	Seconds         float64 `json:"seconds"`
	BaselineSeconds float64 `json:"seconds_without_faults"` // of one run
}

// Describe sets what the runs without faults have shown.
func (r *Result) Describe(b *baseline.Baseline) {
	r.Seed, r.Workload, r.Service, r.BaselineSeconds = b.Survey.Seed, b.Profile.Workload, b.Program.KeepsRunning(), b.Length.Seconds()
	r.RunName, r.Attached, r.AtLeastOnce = b.Run, b.Survey.Attached, b.Survey.Criteria.Expect == verdict.PromiseAtLeastOnce
	r.Input, r.InputTopics, r.ExpiringKeys = b.Profile.Records, b.Profile.Inputs, b.Survey.ExpiringKeys
	r.Trivia, r.TwoPartitions = b.Trivia, b.Partitions.Topics
	if b.Reference != nil {
		r.Compared, r.NotCompared, r.WithoutFaults, r.InOrder = b.Reference.Sinks(), b.Survey.Skipped, b.Outputs, b.Spec.Input.FeedsInOrder()
		r.GroupedByID = b.Spec.Input.Order != nil && b.Spec.Input.Order.GroupsByID
	}
	if b.Program == spec.Application {
		r.Requests, r.Compared, r.NotCompared, r.WithoutFaults = len(b.App.Requests), b.App.Comparer.Sinks(), b.Survey.Skipped, b.Outputs
	}
	r.Compared, r.Varying, r.WithoutID = slices.Concat(r.Compared, b.Unnamed.Sinks()), b.Unnamed.Varying, b.Unnamed.WithoutID
	for _, s := range r.Compared {
		if s.Method != compare.NotAtAll && b.AllowsDuplicates(s.Name) {
			r.MayRepeat = append(r.MayRepeat, phrase.UserName(s.Name))
		}
	}
	if len(r.Compared) == 0 { // the verdict judges the topics
		r.MayRepeat = lists.Filter(b.Spec.PromisedNames(), b.AllowsDuplicates)
	}
}

// List sets the cells of a sweep that runs none.
func (r *Result) List(b *baseline.Baseline, trials []trial.Trial) {
	r.Planned, r.Listed = len(trials), []ListedCell{}
	for _, t := range trials {
		call := faults.CallOf(&b.Profile, t.Cell)
		r.Listed = append(r.Listed, ListedCell{t.Cell, call, faults.MomentOf(t.Cell, call)})
	}
}

// A Plan has the trials of a sweep. Only a program that keeps running needs All and ByDefault.
type Plan struct {
	All       []trial.Trial // that the program has
	ByDefault []trial.Trial // that run if no flag selects cells
	Chosen    []trial.Trial // for this sweep
	Selected  []trial.Trial // for this sweep and the other shards
	IsShard   bool
}

// SetCoverage sets Kinds, Untested and Remedies. It returns the empty topics that only count as not tried.
func (r *Result) SetCoverage(b *baseline.Baseline, plan Plan, topics *TopicUse) (left []trial.Untried) {
	r.Remedies = Remedies{}
	if b.Program.KeepsRunning() {
		var emptyTopics []string
		emptyTopics, left = topics.untested(b, r.Remedies)
		r.Untested = slices.Concat(
			untestedProcesses(b.Spec, plan.All, r.Remedies),
			emptyTopics,
			untestedTables(b, r.Remedies),
			untestedWrites(b, r.Remedies),
			uncomparedOutputs(b, r.Remedies),
			idleFiles(b, r.Remedies),
			r.uncovered(b, slices.Concat(plan.ByDefault, plan.Chosen)),
		)
		r.cover(b, plan.Chosen)
		for _, t := range plan.ByDefault {
			r.planned = append(r.planned, t.Cell)
		}
	}
	r.Untested = slices.Concat(r.Untested, untestedSends(b, r.Remedies), untestedOutputs(b))
	return left
}

// Conclude sets what was tried and what was not, and the notes of all runs. all has the trials that the program has.
func (r *Result) Conclude(b *baseline.Baseline, all []trial.Trial, left []trial.Untried, policy Policy) {
	left = append(left, r.addTooShort()...)
	left = slices.Concat(kindsNotTried(b), unseen(b), notReached(r.Cells), left, untriedInCells(r.Cells), longerOutage(r.Cells), longDowntime(b))
	r.Tried, r.NotTried = tried(r.Cells), MergeReasons(WithoutGivenFlags(b.Spec, left))
	if r.Replayed {
		r.Tried = append(r.Tried, faults.Of(cell.Cell{Fault: cell.Replay}).Tried)
	}
	for _, sentence := range b.Spec.Brokers.Notes() {
		r.AddNotes(policy, note.Note{Name: note.Bypass, Text: sentence})
	}
	r.AddNotes(policy, slices.Concat(withoutCells(b, all), b.Notes)...)
	for i := range r.Cells {
		r.addNotesOf(&r.Cells[i])
	}
	r.Undecided = countUndecided(r.Cells)
	r.Notes = append(r.Notes[:0], judge.LimitDiffers(r.Notes)...)
}

func countUndecided(cells []CellResult) (n int) {
	for _, c := range cells {
		if c.Outcome == cell.Undecided {
			n++
		}
	}
	return n
}

// A ListedCell is a cell that a sweep would run.
type ListedCell struct {
	cell.Cell
	Call   string `json:"call,omitempty"`
	Moment string `json:"moment"` // what happens, in words
}
