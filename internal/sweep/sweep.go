// Package sweep runs a program without faults and then once for each cell, which is one fault at one moment, and
// reports the cells that break it.
//
// Data flows one way: package faults gives the cells, package play turns each into a recording, and package judge reads that.
// Package result gathers what the runs show. This package chooses the runs, and package runner plays them.
// It does not know how a broker works, and prints nothing.
package sweep

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/ended"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/model/note"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/program/panics"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// Options configure a sweep.
type Options struct {
	spec.Program
	Selection
	Allow    []ended.Selector
	Forbid   []string // selectors, see ParseSelector
	FailFast bool
	Earlier  string   // the file with the JSON report of an earlier sweep, whose bugs break no cell
	Repeat   int      // how often each cell runs; 0 for once, and one cell of each cause twice
	List     bool     // no cell runs
	Verbose  bool     // the text report lists each cell
	Secrets  []string // passwords that appear in no result and no error

	// Start starts the broker of a run. It is called concurrently.
	Start func(stage.Launch) (play.Broker, error)

	PlainStarts bool // nothing is set that makes a start cheaper

	Parallel int           // runs at a time; 0 to choose from the run without faults
	Timeout  time.Duration // of one run; 0 for the default
	Delay    time.Duration // of the fault delay
	Outage   time.Duration // of the fault long-outage, and of a single crash; 0 for their defaults
	Timers   pace.Timers   // the zero value for DefaultTimers

	// IsCrowded reports whether the machine has no room for another start. It is called one at a time, and may be nil.
	IsCrowded func() bool
	// Progress is called for each step, one call at a time. It may be nil.
	Progress func(Progress)
	// Recorded is called for each run that has ended, concurrently. It may be nil.
	Recorded func(*recording.Recording)
	// Experimented is Recorded for the runs that only explain. It may be nil.
	Experimented func(*recording.Recording)

	keepsSnapshots bool // see play.Setting
}

// Progress is a step of a sweep.
type Progress struct {
	Done, Planned int
	Parallel      int                // before the first cell
	Left          time.Duration      // until all cells have ended; an estimate
	Cell          *result.CellResult // that has ended; nil before the first
	Found         *result.Finding    // that is confirmed, with its first cell and without its story
	Note          string             // what the user should know now, if Cell is nil
	Waiting       string             // what a run that takes long waits for, if Cell is nil
}

// DefaultSeed is the seed of a sweep. It is fixed, so that two sweeps give the same result.
const DefaultSeed = 42

// DefaultDelay is the Options.Delay of the command and of the Go API.
const DefaultDelay = ended.DefaultDelay

// MaxRepeat is the limit of Options.Repeat.
const MaxRepeat = 1000

// check returns an error for an invalid option, and parses Forbid.
func (o *Options) check() error {
	o.forbidden = nil
	for _, entry := range o.Forbid {
		selector, err := ParseSelector(&o.Program, entry)
		if err != nil {
			return fmt.Errorf("--forbid %w", err)
		}
		o.forbidden = append(o.forbidden, selector)
	}
	if o.Repeat < 0 || o.Repeat > MaxRepeat {
		return fmt.Errorf("invalid --repeat %d: want 1 to %d", o.Repeat, MaxRepeat)
	}
	return ended.CheckOutage("--outage", o.Outage)
}

// Sources returns the files that a sweep reads. A report in place of the earlier one would accept each new bug.
func (o *Options) Sources() spec.Sources {
	s := o.Program.Sources()
	s.Add("--baseline", o.Earlier)
	return s
}

// Run runs a sweep. If ctx ends while cells run, the result has those that had ended. The result is never nil: after an error, it has that error.
// No process, directory or database of a run is left when Run returns.
func Run(ctx context.Context, o Options) (*result.Result, error) {
	began := time.Now()
	r := &result.Result{Command: slices.Concat(o.Command, o.Processes), Processes: o.ProcessNames(), Verbose: o.Verbose, Cells: []result.CellResult{}, Findings: []result.Finding{}}
	err := o.Resolve()
	r.SetSecrets(o.Redactor())
	if err == nil {
		err = run(ctx, o, r)
	}
	r.Interrupted = ctx.Err() != nil
	if err != nil && !r.Interrupted {
		r.Error = wholeText(err)
	}
	r.Redact()
	r.Summarize()
	r.Seconds = time.Since(began).Seconds()
	return r, err
}

// run sweeps in a session, which watches the real data from the first run to the last.
func run(ctx context.Context, o Options, r *result.Result) (err error) {
	if err := o.check(); err != nil {
		return err
	}
	began := time.Now()
	var earlier *result.Result
	if o.Earlier != "" {
		var err error
		if earlier, err = result.ReadEarlier(o.Earlier); err != nil {
			return err
		}
		o.needed = result.CellsWithBugs(earlier)
	}
	var topics result.TopicUse
	o.Recorded = topics.Watch(o.Recorded)
	s, err := openSession(ctx, o, false)
	if s != nil {
		defer s.close()
		defer func() { r.SetSecrets(s.secrets()) }()
	}
	if err != nil {
		return err
	}
	s.partitions.count = severalPartitions
	defer func() { err = s.redacted(s.reportOutside(ctx, r, err)) }()
	s.spec.WatchOriginals(ctx, s.notice)
	defer s.reportRealData(r)
	defer func() { err = cmp.Or(s.endRuns(ctx), err) }()
	defer panics.Catch(s.ctx)

	return s.sweepUntilValid(r, func() error { return s.sweep(began, earlier, &topics, r) })
}

// sweepUntilValid sweeps, and begins again if a cell has broken because of a choice of the sweep. Each choice is changed only once.
func (s *session) sweepUntilValid(r *result.Result, sweep func() error) error {
	empty := *r
	for {
		err := sweep()
		switch split, isSplit := errors.AsType[splitError](err); {
		case errors.Is(err, errOnlyExtractedBreaks):
			s.notice(extractionDiffers)
			s.keepsJars = true
		case isSplit:
			s.avoidSplit(split)
		default:
			return err
		}
		s.runner.AwaitIdle()
		s.runner.SetLimit(cmp.Or(s.options.fixedParallel(s.spec), learningRuns))
		*r = empty
	}
}

// sweep takes the steps: learn, plan, play, explain and conclude.
func (s *session) sweep(began time.Time, earlier *result.Result, topics *result.TopicUse, r *result.Result) error {
	o := &s.options
	b, err := s.learnUnshared(s.ctx)
	if err != nil {
		return err
	}
	b.Partitions.Two = s.baselineWithTwo(b)
	s.describe(b, r)
	trials, left, err := o.planCells(b, r)
	left = append(left, s.partitions.untried(b)...)
	if none, ok := errors.AsType[noCellError](err); ok {
		r.AddNotes(o.policy(b.Spec, earlier), note.Note{Name: note.NoCell, Text: none.Error()})
		o.conclude(r, b, nil, left, topics, earlier)
		return nil
	}
	if err != nil {
		return err
	}
	if o.List {
		s.list(b, trials, began, r)
		o.conclude(r, b, trials, left, topics, earlier)
		return nil
	}
	trials, err = s.play(b, trials, earlier, r)
	if err != nil {
		return err
	}
	if s.ctx.Err() == nil {
		explain(r.Cells, trials, b, s.playExperiments(b))
	}
	if earlier != nil {
		r.CompareWith(earlier, o.Earlier, o.cellNames(b), s.ctx.Err() == nil && len(r.NotRun) == 0)
	}
	o.conclude(r, b, trials, left, topics, earlier)
	return nil
}

// conclude sets what the chosen trials cover, and what the sweep has left out.
func (o *Options) conclude(r *result.Result, b *baseline.Baseline, chosen []trial.Trial, left []trial.Untried, topics *result.TopicUse, earlier *result.Result) {
	plan := result.Plan{Chosen: chosen, Selected: o.inAllShards(b), IsShard: o.Shard.Count > 0}
	plan.All, _ = o.allTrials(b)
	if b.Program.KeepsRunning() {
		plan.ByDefault = slices.DeleteFunc(slices.Clone(plan.All), func(t trial.Trial) bool { return !Selection{}.includesService(&b.Profile, t) })
	}
	left = append(left, r.SetCoverage(b, plan, topics)...)
	r.DoubtUnreached(b, plan)
	policy := o.policy(b.Spec, earlier)
	r.AddNotes(policy, blindSpots(b, plan.All)...)
	r.Conclude(b, plan.All, left, policy)
}
