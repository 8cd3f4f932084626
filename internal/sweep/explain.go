package sweep

import (
	"context"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/result"
	"github.com/fencepostmq/fencepost/internal/sweep/spec"
	"github.com/fencepostmq/fencepost/internal/text"
)

// This file plays the runs that explain the bugs of a service, after its cells. A run that fails or takes too long explains nothing.

// An experiment is a run that only explains.
type experiment struct {
	script *play.Script
	trial  cell.Trial
}

// maxShrinks is the number of bugs for which a cell is shrunk. The worst come first.
const maxShrinks = 4

// explain improves the causes of the cells. playAll returns the recording of each experiment, or nil for one that has failed.
func explain(cells []result.CellResult, trials []cell.Trial, b *baseline.Baseline, playAll func([]experiment) []*recording.Recording) {
	if b.Program != spec.Service || b.Spec.Input.Len() == 0 {
		return
	}
	if result.NeedsIdleRestarts(cells) { // first, because a window needs many records, and its bugs are then not shrunk
		if r := playAll([]experiment{{play.IdleRestarts, cell.Trial{Cell: cell.Cell{Fault: "idle-restarts"}}}})[0]; r != nil {
			result.ExplainByIdleRestarts(cells, r, b)
		}
	}
	shrinks := result.ShrinksOf(cells, trials, b)
	shrinks = shrinks[:min(len(shrinks), maxShrinks)]
	var all []experiment
	for _, s := range shrinks {
		control := cell.Trial{Cell: cell.Cell{Fault: "control", Position: s.Trial.Name()}, Record: s.Trial.Record, AloneUntil: s.Trial.AloneUntil}
		all = append(all, experiment{play.Alone(faults.Of(s.Trial.Cell).Script), s.Trial}, experiment{play.ControlOfAlone, control})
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
func (s *session) playExperiments(ctx context.Context, cells *scheduler, parallel int) func([]experiment) []*recording.Recording {
	return func(all []experiment) []*recording.Recording {
		s.notice("looking for the cause with " + text.Plural(len(all), "more run"))
		at, runs, running := cells.at, make([]*recording.Recording, len(all)), make(chan struct{}, parallel)
		at.Waiting = nil
		var wg sync.WaitGroup
		for i, x := range all {
			running <- struct{}{}
			wg.Go(func() {
				defer func() { <-running }()
				ctx, cancel := context.WithTimeout(ctx, time.Minute+3*at.Baseline.Length)
				defer cancel()
				r, err := cells.play(ctx, at, x.script, x.trial)
				if err != nil {
					return
				}
				runs[i], r.IsExperiment = r, true
				if s.options.Experimented != nil {
					s.options.Experimented(r)
				}
			})
		}
		wg.Wait()
		return runs
	}
}
