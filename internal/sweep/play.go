package sweep

import (
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play/runner"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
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
// Its only error is errSplitHarms.
func (s *session) playCells(b *baseline.Baseline, trials []trial.Trial, earlier *result.Result, r *result.Result) ([]trial.Trial, error) {
	o := &s.options
	parallel, gap, forecast := s.prepareCells(b, len(trials))
	r.Planned, r.Parallel = len(trials), min(parallel, len(trials)*max(1, o.Repeat))
	s.warnOfTooManyRuns(b, r.Parallel)
	s.report(Progress{Planned: r.Planned, Parallel: r.Parallel, Left: forecast.estimate})
	done, confirmed := 0, []result.CellResult{}
	s.runner.SetLimit(parallel)
	cells := s.newScheduler(s.ctx, b, parallel, gap)
	defer cells.stop() // no cell needs the runs that still go on
	cells.policy = o.policy(b.Spec, earlier)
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
	if b.Program.KeepsRunning() && b.Spec.Input.Order == nil && len(b.Spec.Input.Topics) > 1 {
		cells.inOrder = sync.OnceValue(func() *runner.Task[*baseline.Baseline] {
			s.notice(againInOrder)
			return runner.Go(func() (*baseline.Baseline, error) { return s.calibrateInOrder(cells.ctx, b.OrderWithSameCells()) })
		})
	}
	cells.splitHarm = cells.holdingBackOnce()
	results := cells.run(slices.Concat(trials, o.replayFor(b, trials)))
	results, replays := results[:len(trials)], results[len(trials):]
	due := o.followUps(b, results)
	if len(replays) > 0 && replays[0] != nil {
		r.Replayed, due = replays[0].IsDecided(), append(due, o.killsAfter(b, replays[0], results)...)
	}
	if !cells.isStopped() {
		trials, r.Planned = slices.Concat(trials, due), r.Planned+len(due)
		results = append(results, cells.run(due)...)
	}
	for i, c := range results {
		if c == nil {
			r.NotRun = append(r.NotRun, trials[i].Name())
		} else {
			r.Cells = append(r.Cells, *c)
		}
	}
	if earlier != nil && !cells.isStopped() && o.Repeat <= 1 {
		s.runAgain(cells, result.ToRunAgain(earlier, r.Cells, o.cellNames(b)), trials, r)
	}
	if cells.mustRegroup {
		return nil, errSplitHarms
	}
	r.FailedFast = s.ctx.Err() == nil && len(r.NotRun) > 0
	return trials, nil
}

// policy returns what the gate needs. The runs without faults must have ended.
func (o *Options) policy(program *spec.Spec, earlier *result.Result) result.Policy {
	return result.Policy{Allow: o.Allow, Forbid: o.forbidden, Skipped: o.Skip, Unproven: whyNothingIsProved(program)}.Since(earlier)
}

// runAgain runs the trials with some indexes once more, and adds those runs to their cells.
func (s *session) runAgain(cells *scheduler, indexes []int, trials []trial.Trial, r *result.Result) {
	if len(indexes) == 0 {
		return
	}
	s.notice("running " + text.Plural(len(indexes), "cell") + " again, before a bug is called gone or new")
	var again []trial.Trial
	for _, i := range indexes {
		again = append(again, trials[i])
	}
	cells.times, cells.done, cells.failFast = 1, nil, false
	results := cells.run(again)
	for n, i := range indexes {
		if results[n] != nil {
			r.Cells[i] = r.Cells[i].Join(*results[n])
		}
	}
}
