package sweep

import (
	"context"
	"runtime"
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/sweep/schedule"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file is the third step of a sweep. It gives the cells to the scheduler, and reports their progress.

// prepareCells returns how many of some cells run at a time, the time between two starts, and how long all take.
func (s *session) prepareCells(b *baseline.Baseline, cells int) (parallel int, gap time.Duration, f *forecast) {
	runs := cells * max(1, s.options.Repeat)
	parallel, gap = s.options.parallelism(b)
	parallel = s.withinSlots(b, parallel)
	f = &forecast{began: time.Now(), records: b.Spec.Input.Len(), estimate: estimateCells(b, runs, parallel, runtime.GOMAXPROCS(0))}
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

// list adds the cells to the result in place of their runs.
func (s *session) list(b *baseline.Baseline, trials []trial.Trial, began time.Time, r *result.Result) {
	r.List(b, trials)
	s.announceWait(b, trials)
	_, _, f := s.prepareCells(b, len(trials))
	r.EstimatedSeconds = (time.Since(began) + f.estimate).Round(time.Second).Seconds()
}

// play is playCells, and also returns errOnlyExtractedBreaks if the results do not hold for the user's command.
func (s *session) play(b *baseline.Baseline, trials []trial.Trial, earlier *result.Result, r *result.Result) ([]trial.Trial, error) {
	trials, err := s.playCells(b, trials, earlier, r)
	if err != nil {
		return nil, err
	}
	if s.breaksOnlyExtracted(b, trials, earlier, r.Cells) {
		return nil, errOnlyExtractedBreaks
	}
	return trials, nil
}

// playCells runs the trials, and those that they call for. It adds their results in their order, and returns them all.
// Its only error is a splitError.
func (s *session) playCells(b *baseline.Baseline, trials []trial.Trial, earlier *result.Result, r *result.Result) ([]trial.Trial, error) {
	o := &s.options
	parallel, gap, forecast := s.prepareCells(b, len(trials))
	r.Planned, r.Parallel = len(trials), min(parallel, len(trials)*max(1, o.Repeat))
	s.warnOfTooManyRuns(b, r.Parallel)
	s.announceWait(b, trials)
	s.report(Progress{Planned: r.Planned, Parallel: r.Parallel, Left: forecast.estimate})
	done, confirmed := 0, []result.CellResult{}
	s.runner.SetLimit(parallel)
	config := s.scheduling(b, parallel, gap)
	config.Policy = o.policy(b.Spec, earlier)
	config.Done = func(c *result.CellResult) {
		if c.Fault == cell.Replay {
			return
		}
		done++
		left := forecast.left(done, r.Planned)
		s.report(Progress{Done: done, Planned: r.Planned, Cell: c, Left: left})
		s.advise(forecast, left)
		confirmed = s.announce(c, confirmed)
	}
	config.InOrder = func(ctx context.Context, b *baseline.Baseline) (*baseline.Baseline, error) {
		s.notice(againInOrder)
		program := s.layout(b.OrderWithSameCells(), b.Spec.Partitions)
		program.Ignore = b.Spec.Ignore
		return s.calibrateWith(ctx, program)
	}
	cells := schedule.New(s.ctx, config)
	defer cells.Stop() // no cell needs the runs that still go on
	s.head.takeOver(cells, trials)
	results := cells.Run(slices.Concat(trials, o.replayFor(b, trials)))
	results, replays := results[:len(trials)], results[len(trials):]
	due := o.followUps(b, results)
	if len(replays) > 0 && replays[0] != nil {
		r.Replayed, due = replays[0].IsDecided(), append(due, o.killsAfter(b, replays[0], results)...)
	}
	if !cells.IsStopped() {
		trials, r.Planned = slices.Concat(trials, due), r.Planned+len(due)
		results = append(results, cells.Run(due)...)
	}
	for i, c := range results {
		if c == nil {
			r.NotRun = append(r.NotRun, trials[i].Name())
		} else {
			r.Cells = append(r.Cells, *c)
		}
	}
	failsAnyway := slices.ContainsFunc(r.Cells, func(c result.CellResult) bool { return c.Breaks })
	if b.Program == spec.Service && !failsAnyway && !cells.IsStopped() {
		missed := r.MissedBasicFaults(result.Plan{Chosen: trials, Selected: o.inAllShards(b)})
		s.runAgain(cells, missed, withPatience(b, trials), r, "waiting longer for a write that did not come")
	}
	if earlier != nil && !cells.IsStopped() && o.Repeat <= 1 {
		s.runAgain(cells, result.ToRunAgain(earlier, r.Cells, o.cellNames(b)), trials, r, "before a bug is called gone")
	}
	if cells.IsSplit() {
		return nil, splitError{isChosen: b.HasChosenInput()}
	}
	r.FailedFast = s.ctx.Err() == nil && len(r.NotRun) > 0
	return trials, nil
}

func (s *session) scheduling(b *baseline.Baseline, parallel int, gap time.Duration) schedule.Config {
	o := &s.options
	return schedule.Config{Runner: s.runner, At: s.setting(b.Spec, b), Parallel: parallel, Gap: gap, FailFast: o.FailFast, Times: o.Repeat, Recorded: o.Recorded}
}

// policy returns what the gate needs. The runs without faults must have ended.
func (o *Options) policy(program *spec.Spec, earlier *result.Result) result.Policy {
	return result.Policy{Allow: o.Allow, Forbid: o.forbidden, Skipped: o.Skip, Unproven: whyNothingIsProved(program)}.Since(earlier)
}

// withPatience returns the trials with a longer wait for their faults.
func withPatience(b *baseline.Baseline, trials []trial.Trial) []trial.Trial {
	trials = slices.Clone(trials)
	for i := range trials {
		trials[i].AwaitsTrap = true
		trials[i].ExtraTime += 2 * (b.Spec.Timers.Stalled + b.Spec.Wait)
	}
	return trials
}

// runAgain runs the trials with some indexes once more, and adds those runs to their cells.
func (s *session) runAgain(cells *schedule.Scheduler, indexes []int, trials []trial.Trial, r *result.Result, why string) {
	if len(indexes) == 0 {
		return
	}
	s.notice("running " + text.Plural(len(indexes), "cell") + " again, " + why)
	var again []trial.Trial
	for _, i := range indexes {
		again = append(again, trials[i])
	}
	cells.Times, cells.Done, cells.FailFast = 1, nil, false
	results := cells.Run(again)
	for n, i := range indexes {
		if results[n] != nil {
			r.Cells[i] = r.Cells[i].Join(*results[n])
		}
	}
}
