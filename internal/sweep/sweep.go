// Package sweep runs a program without faults and then once for each cell, which is one fault at one moment, and
// reports the cells that break it.
//
// Data flows one way: package faults gives the cells, package play turns each into a recording, and package judge reads that.
// Package result gathers what the runs show. This package schedules them. It does not know how a broker works, and prints nothing.
package sweep

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/note"
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/result"
	"github.com/fencepostmq/fencepost/internal/sweep/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
	"github.com/fencepostmq/fencepost/internal/text"
)

// Options configure a sweep.
type Options struct {
	spec.Program
	Selection
	Allow    []result.Allowance
	Forbid   []string // names of notes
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
	Hold     time.Duration // how long the program gets no input after a warning about real data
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

// DefaultDelay is the Options.Delay of the command and of the Go API.
const DefaultDelay = 5 * time.Second

// MaxRepeat is the limit of Options.Repeat.
const MaxRepeat = 1000

func (o *Options) check() error {
	for _, name := range o.Forbid {
		if !slices.Contains(note.Names, name) {
			return fmt.Errorf("invalid --forbid %q: want %s", name, text.JoinOr(note.Names))
		}
	}
	if o.Repeat < 0 || o.Repeat > MaxRepeat {
		return fmt.Errorf("invalid --repeat %d: want 1 to %d", o.Repeat, MaxRepeat)
	}
	return nil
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
		r.Error = err.Error()
	}
	r.Redact()
	r.Summarize()
	r.Seconds = time.Since(began).Seconds()
	return r, err
}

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
	s, err := openSession(ctx, o)
	if s != nil {
		defer s.close()
		defer func() { r.SetSecrets(s.secrets()) }()
	}
	if err != nil {
		return err
	}
	defer func() { err = s.redacted(s.reportOutside(ctx, r, err)) }()
	s.watchRealData()
	defer s.reportRealData(r)
	defer func() { s.head.close() }()
	b, err := s.calibrateUnlessHeld(ctx)
	if err != nil {
		return err
	}
	for _, warning := range o.idleInSweep(b) {
		s.notice(warning)
	}
	for _, w := range b.FailingWrites {
		s.notice(w.Note().Text)
	}
	r.Describe(b)
	r.Tuned = s.tuning.Settings()
	trials, left, err := o.planCells(b, r)
	if err != nil {
		return err
	}
	r.InputHash = s.spec.InputHash()
	if o.List {
		r.List(b, trials)
		_, _, f := s.prepareCells(b, len(trials))
		r.EstimatedSeconds = (time.Since(began) + f.estimate).Round(time.Second).Seconds()
	} else {
		trials, err = s.runCells(ctx, b, trials, earlier, r)
	}
	if earlier != nil && !o.List {
		r.CompareWith(earlier, o.Earlier, o.cellNames(b), err == nil && ctx.Err() == nil && len(r.NotRun) == 0)
	}
	o.conclude(r, b, trials, left, &topics)
	return err
}

// conclude sets what the chosen trials cover, and what the sweep has left out.
func (o *Options) conclude(r *result.Result, b *baseline.Baseline, chosen []cell.Trial, left []cell.Untried, topics *result.TopicUse) {
	plan := result.Plan{Chosen: chosen}
	if b.Program.KeepsRunning() {
		plan.All, _ = o.allTrials(b)
		plan.ByDefault = slices.DeleteFunc(slices.Clone(plan.All), func(t cell.Trial) bool { return !Selection{}.includesService(&b.Profile, t) })
	}
	left = append(left, r.SetCoverage(b, plan, topics)...)
	r.Conclude(b, left, o.Forbid)
}

// allTrials returns all trials that a program has, and what does not apply to it.
func (o *Options) allTrials(b *baseline.Baseline) ([]cell.Trial, []cell.Untried) {
	if b.Program.KeepsRunning() {
		all, left := faults.Plan(&b.Profile)
		faults.MarkQuick(all)
		return append(all, o.namedKills(b)...), append(b.Profile.HiddenCalls(), left...)
	}
	all := cell.EndedTrials(cell.EndedCells(b.Profile.Workload, o.Delay))
	all = append(all, b.Profile.OnePartitionTrials()...)
	faults.MarkQuickEnded(all)
	return all, nil
}

func (o *Options) cellNames(b *baseline.Baseline) (names []string) {
	trials, _ := o.allTrials(b)
	for _, t := range trials {
		names = append(names, t.Name())
	}
	return names
}

// plan returns the trials to run, and what is left out. Only a shard may have no trial.
func (o *Options) plan(b *baseline.Baseline) (chosen []cell.Trial, left []cell.Untried, err error) {
	profile, w := &b.Profile, b.Profile.Workload
	all, left := o.allTrials(b)
	possible := cell.EndedTrials(cell.PossibleCells(w.Brokers, w.Upstream))
	includes, includesService := func(t cell.Trial) bool { return o.includesTrial(b, t) }, func(t cell.Trial) bool { return o.includesService(profile, t) }
	if b.Program.KeepsRunning() {
		possible = faults.PossibleServiceTrials(w.Brokers, w.Upstream)
	}
	if b.Program == spec.Application || len(profile.Processes) > 1 { // their cells depend on the program, so a shard goes by their names alone
		possible = nil
	}
	if slices.ContainsFunc(all, includes) {
		chosen = o.choose(all, possible, includes)
		for i := range chosen {
			chosen[i].MayKill = o.expectsKills(profile, chosen[i].Cell)
		}
		return chosen, slices.Concat(left, o.unmatched(all), o.leftOut(b, all, chosen)), nil
	}
	if pattern, ok := o.atAnyPosition(all); ok {
		return nil, nil, fmt.Errorf("no cell to run: the program has that fault only at another position, as after a change of its calls; use --only %s", text.ShellWord(pattern))
	}
	hint := ""
	if b.Program == spec.Ends && slices.ContainsFunc(faults.PossibleServiceTrials(w.Brokers, w.Upstream), includesService) && len(o.Only) > 0 {
		hint = "; the cells of a service need --service"
	}
	for _, u := range result.MergeReasons(result.WithoutGivenFlags(b.Spec, left)) {
		hint += fmt.Sprintf("\n  not tried: %s: %s", u.What, strings.TrimSpace(u.Why+" "+u.Flag))
	}
	switch {
	case b.Program == spec.Application && len(all) == 0:
		return nil, nil, fmt.Errorf("no cell to run, because the sweep sees no write to the broker or to a dependency: name the database or the API with --dependency; "+
			"no fault hits what only --effects shows%s", hint)
	case b.Program == spec.Application:
		return nil, nil, fmt.Errorf("no cell to run; --list without --only prints the cells%s", hint)
	}
	return nil, nil, fmt.Errorf("no cell to run: the program sends %d Produce, %d InitProducerId, %d OffsetCommit and %d EndTxn requests%s",
		w.Produces, w.Inits, w.Commits, w.TxnEnds, hint)
}

// planCells is plan with --quick.
func (o *Options) planCells(b *baseline.Baseline, r *result.Result) ([]cell.Trial, []cell.Untried, error) {
	trials, left, err := o.plan(b)
	if err != nil || !o.Quick {
		return trials, left, err
	}
	return o.keepQuick(trials, left, r)
}

// keepQuick returns the trials that --quick runs, and adds the others to what is left out.
func (o *Options) keepQuick(trials []cell.Trial, left []cell.Untried, r *result.Result) ([]cell.Trial, []cell.Untried, error) {
	quick := slices.DeleteFunc(slices.Clone(trials), func(t cell.Trial) bool { return !o.hasTimeFor(t) })
	r.Quick, r.LeftOutByQuick = true, len(trials)-len(quick)
	if len(quick) == 0 && o.Shard.Count == 0 {
		return nil, nil, errors.New("no cell to run: --quick has none of the cells that --only selects; leave one of the two out")
	}
	if r.LeftOutByQuick > 0 {
		left = append(left, cell.Deselected(r.LeftOutByQuick, "--quick"))
	}
	return quick, left, nil
}

// expectsKills reports whether the user holds a program to its promise when it is killed in a cell.
func (o *Options) expectsKills(profile *cell.Profile, c cell.Cell) bool {
	covers := func(pattern string) bool { return faults.MatchesKill(profile, c, pattern) }
	return !slices.ContainsFunc(o.Skip, covers) && !slices.ContainsFunc(o.Allow, func(a result.Allowance) bool { return covers(a.Pattern) })
}

// parallelism returns how many cells the user or the machine allows at a time, and the time between two starts.
func (o *Options) parallelism(b *baseline.Baseline) (runs int, gap time.Duration) {
	if o.Parallel > 0 || b.Spec.WhySerial() != "" {
		return cmp.Or(o.Parallel, 1), 0
	}
	memory, _ := memlimit.ApplyFallback(memlimit.FromCgroup, memlimit.FromSystem)() // 0 if the system does not report it
	return parallelism(b, runtime.GOMAXPROCS(0), int64(min(memory/2, 1<<62)))
}

// prepareCells returns how many of some cells run at a time, the time between two starts, and how long all take.
func (s *session) prepareCells(b *baseline.Baseline, cells int) (parallel int, gap time.Duration, f *forecast) {
	runs := cells * max(1, s.options.Repeat)
	parallel, gap = s.options.parallelism(b)
	parallel = s.withinSlots(b, parallel)
	f = &forecast{began: time.Now(), estimate: estimateCells(b, runs, parallel, runtime.GOMAXPROCS(0))}
	s.advise(f, f.estimate)
	return parallel, gap, f
}

// advise names the flags for a long sweep, if it is one.
func (s *session) advise(f *forecast, left time.Duration) {
	advice := f.adviceFor(&s.options, left)
	if advice != "" {
		s.notice(advice)
	}
}

// runCells runs the trials, and those that they call for. It adds their results in their order, and returns them all.
func (s *session) runCells(ctx context.Context, b *baseline.Baseline, trials []cell.Trial, earlier *result.Result, r *result.Result) ([]cell.Trial, error) {
	o := &s.options
	parallel, gap, forecast := s.prepareCells(b, len(trials))
	r.Planned, r.Parallel = len(trials), min(parallel, len(trials)*max(1, o.Repeat))
	s.warnOfTooManyRuns(b, r.Parallel)
	s.report(Progress{Planned: r.Planned, Parallel: r.Parallel, Left: forecast.estimate})
	done, confirmed := 0, []result.CellResult{}
	cells := s.newScheduler(b)
	cells.excused, cells.serially = result.Excuses{Allowed: o.Allow, Known: result.KnownBugs(earlier)}, parallel == 1
	s.head.takeOver(cells, trials)
	cells.done = func(c *result.CellResult) {
		if c.Fault == cell.Replay {
			return
		}
		done++
		left := forecast.left(done, r.Planned)
		s.report(Progress{Done: done, Planned: r.Planned, Cell: c, Left: left})
		s.advise(forecast, left)
		confirmed = s.announce(c, confirmed)
	}
	if b.Program.KeepsRunning() && b.Spec.Input.InOrder != nil {
		cells.inOrder = s.inOrderOnce(ctx)
	}
	results, err := cells.run(ctx, slices.Concat(trials, o.replayFor(b, trials)), parallel, gap)
	results, replays := results[:len(trials)], results[len(trials):]
	due := o.followUps(b, results)
	if len(replays) > 0 && replays[0] != nil {
		r.Replayed, due = replays[0].IsDecided(), append(due, o.killsAfter(b, replays[0], results)...)
	}
	if err == nil && len(due) > 0 {
		trials, r.Planned = slices.Concat(trials, due), r.Planned+len(due)
		var more []*result.CellResult
		more, err = cells.run(ctx, due, parallel, gap)
		results = append(results, more...)
	}
	for i, c := range results {
		if c == nil {
			r.NotRun = append(r.NotRun, trials[i].Name())
		} else {
			r.Cells = append(r.Cells, *c)
		}
	}
	if earlier != nil && err == nil && o.Repeat <= 1 {
		cells.times, cells.done, cells.failFast = 1, nil, false
		err = s.runAgain(result.ToRunAgain(earlier, r.Cells, o.cellNames(b)), trials, r, func(trials []cell.Trial) ([]*result.CellResult, error) {
			return cells.run(ctx, trials, parallel, gap)
		})
	}
	r.FailedFast = errors.Is(err, errFailFast) && len(r.NotRun) > 0
	if (err == nil || errors.Is(err, errFailFast)) && ctx.Err() == nil {
		explain(r.Cells, trials, b, s.playExperiments(ctx, cells, parallel))
	}
	if errors.Is(err, errFailFast) || ctx.Err() != nil {
		return trials, nil
	}
	return trials, err
}

// runAgain runs the trials with some indexes once more, and adds those runs to their cells.
func (s *session) runAgain(indexes []int, trials []cell.Trial, r *result.Result, run func([]cell.Trial) ([]*result.CellResult, error)) error {
	if len(indexes) == 0 {
		return nil
	}
	s.notice("running " + text.Plural(len(indexes), "cell") + " again, before a bug is called gone or new")
	var again []cell.Trial
	for _, i := range indexes {
		again = append(again, trials[i])
	}
	results, err := run(again)
	for n, i := range indexes {
		if results[n] != nil {
			r.Cells[i] = r.Cells[i].Join(*results[n])
		}
	}
	return err
}
