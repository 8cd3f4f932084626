package sweep

import (
	"cmp"
	"context"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/spec"
)

// singles are the runs without faults that feed records one by one. Each field may be nil.
type singles struct {
	probe, stepwise *recording.Recording
	snapshots       *compare.Snapshots // that stepwise has taken
}

// calibrateService finds the kinds of records, their steps, and what they overwrite. It plays the singles, unless it gets some.
func (c calibrator) calibrateService(ctx context.Context, a, b *recording.Recording, runs *singles) (*baseline.Baseline, *singles, error) {
	s := c.at.Spec
	base, err := baseline.Calibrate(s, spec.Service, a, b)
	if err != nil || s.Input.Len() == 0 {
		return base, nil, err
	}
	base.FindKinds(a, b)
	c.at.Baseline = base
	snapshots := base.NewSnapshots(a, b)
	if runs == nil {
		if runs, err = c.playSingles(ctx, snapshots); err != nil {
			return nil, nil, err
		}
	} else if runs.snapshots != nil {
		base.LearnDelay(runs.snapshots, runs.stepwise)
	}
	runs.addTo(base, a)
	return base, runs, nil
}

func (c calibrator) playSingles(ctx context.Context, snapshots *compare.Snapshots) (runs *singles, err error) {
	runs = &singles{snapshots: snapshots}
	var errStepwise error
	var wg sync.WaitGroup
	if snapshots != nil {
		quiet := c
		quiet.at.Waiting, quiet.at.Obstacle = nil, nil
		wg.Go(func() { runs.stepwise, errStepwise = quiet.play(ctx, play.TakeSnapshots(snapshots), cell.Trial{}) })
	}
	if c.serially {
		wg.Wait()
	}
	runs.probe, err = c.probe(ctx)
	wg.Wait()
	if ctx.Err() != nil || play.IsBypass(errStepwise) { // after any other error, the report says that snapshots are missing
		err = cmp.Or(err, errStepwise)
	}
	if err == nil && snapshots != nil && c.at.Baseline.LearnDelay(snapshots, runs.stepwise) { // the probe has not waited for the calls of its records
		runs.probe, err = c.probe(ctx)
	}
	return runs, err
}

// probe runs a service once more if it has dependencies or several kinds of records, to find the calls and writes of each. Otherwise it returns nil.
func (c calibrator) probe(ctx context.Context) (*recording.Recording, error) {
	if len(c.at.Spec.DependencySpecs) == 0 && len(c.at.Baseline.Profile.Kinds) < 2 {
		return nil, nil
	}
	return c.play(ctx, play.FindPoints, cell.Trial{})
}

// addTo completes a baseline. usual is the run that its Survey is from.
func (runs *singles) addTo(base *baseline.Baseline, usual *recording.Recording) {
	for i := 0; runs.probe != nil && i < len(runs.probe.Survey.Calls); i++ {
		if calls := runs.probe.Survey.Calls[i]; calls.Dependency != spec.RegistryVariable {
			base.Profile.Calls[i].Points, base.Profile.Calls[i].Record = calls.Points, calls.Record
		}
	}
	for _, r := range []*recording.Recording{runs.probe, runs.stepwise} {
		if r != nil {
			base.UsualLog.Add(r.Log)
		}
	}
	base.FindSteps(runs.probe)
	if runs.snapshots != nil {
		base.UseSnapshots(runs.snapshots, runs.stepwise, usual)
	}
}
