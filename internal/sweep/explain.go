package sweep

import (
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/runner"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file plays the runs that explain the bugs of a service, after its cells. A run that fails or takes too long explains nothing.

// maxShrinks is the number of bugs for which a cell is shrunk. The worst come first.
const maxShrinks = 4

// explain improves the causes of the cells. playAll returns the recording of each experiment, or nil for one that has failed.
func explain(cells []result.CellResult, trials []trial.Trial, b *baseline.Baseline, playAll func([]runner.Run) []*recording.Recording) {
	if b.Program != spec.Service || b.Spec.Input.Len() == 0 {
		return
	}
	if result.NeedsIdleRestarts(cells) { // first, because a window needs many records, and its bugs are then not shrunk
		if r := playAll([]runner.Run{{Script: play.IdleRestarts, Trial: trial.Trial{Purpose: trial.RestartIdle}}})[0]; r != nil {
			result.ExplainByIdleRestarts(cells, r, b)
		}
	}
	shrinks := result.ShrinksOf(cells, trials, b)
	shrinks = shrinks[:min(len(shrinks), maxShrinks)]
	var all []runner.Run
	for _, s := range shrinks {
		s.Trial.Purpose = trial.Shrink
		control := trial.Trial{Purpose: trial.ControlShrink, Record: s.Trial.Record, AloneUntil: s.Trial.AloneUntil}
		all = append(all, runner.Run{Script: play.Alone(faults.Of(s.Trial.Cell).Script), Trial: s.Trial}, runner.Run{Script: play.ControlOfAlone, Trial: control})
	}
	if all == nil {
		return
	}
	runs := playAll(all)
	for i, s := range shrinks {
		if r, control := runs[2*i], runs[2*i+1]; r != nil && control != nil {
			s.Explain(r, control, b)
		}
	}
}

// playExperiments returns playAll for explain. An experiment may take a minute longer than three runs without faults.
func (s *session) playExperiments(b *baseline.Baseline) func([]runner.Run) []*recording.Recording {
	return func(all []runner.Run) []*recording.Recording {
		s.notice("looking for the cause with " + text.Plural(len(all), "more run"))
		var pending []*runner.Pending
		for _, run := range all {
			run.At, run.Timeout = s.setting(b.Spec, b), time.Minute+3*b.Length
			run.At.Waiting = nil
			pending = append(pending, s.runner.Begin(s.ctx, run))
		}
		runs := make([]*recording.Recording, len(all))
		for i, run := range pending {
			r, err := run.Wait()
			if err != nil {
				continue
			}
			runs[i] = r
			if s.options.Experimented != nil {
				s.options.Experimented(r)
			}
		}
		return runs
	}
}
