package sweep

import (
	"cmp"
	"context"
	"errors"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/runner"
	"github.com/fencepostmq/fencepost/internal/sweep/program/panics"
)

// errEnds says that a program is no service.
var errEnds = errors.New("the program exits by itself")

// calibrateService runs a service twice, and then plays its singles. They begin while both runs wait for late work, and again if there is any.
func (c calibrator) calibrateService(ctx context.Context) (*baseline.Baseline, error) {
	s := c.at.Spec
	c.at.Baseline = &baseline.Baseline{Spec: s, Program: spec.Service}
	var early *lookahead[*singles]
	defer func() { early.end() }()
	var aSoFar, bSoFar *recording.Recording
	first := c.sharingSoFar(func(a, b *recording.Recording) {
		aSoFar, bSoFar, early = a, b, c.beginSingles(a, b)
	})
	// A cell can expect only what is the same in both runs. The first gets its input in three parts and the second gets it at once,
	// so that outputs which depend on the batches differ between them.
	a, b, err := first.playTwo(ctx, play.InWaves, play.AtOnce)
	ends := func(r *recording.Recording) bool { return r.Ending == recording.Exited && play.FailureOf(s, r) == nil }
	if ctx.Err() == nil && (ends(a) || ends(b)) {
		return nil, errEnds
	}
	if err != nil {
		return nil, err
	}
	if baseline.HasNews(a, aSoFar) || baseline.HasNews(b, bSoFar) {
		c.head.abandon()
	}
	var runs *singles
	if early != nil {
		runs, _ = early.task.Wait() // after an error they are played again
	}
	if runs == nil || c.head.isAbandoned() {
		base, _, err := c.learnRecords(ctx, a, b, nil)
		return base, err
	}
	early.keep(c)
	c.head.confirmed, _, err = c.learnRecords(ctx, a, b, runs)
	return c.head.confirmed, err
}

// sharingSoFar returns a calibrator for the first two runs, which calls goOn when both only wait for late work.
func (c calibrator) sharingSoFar(goOn func(a, b *recording.Recording)) calibrator {
	if c.head == nil {
		return c
	}
	var mu sync.Mutex
	soFar, playRun := map[*play.Script]*recording.Recording{}, c.playRun
	c.playRun = func(ctx context.Context, run runner.Run) (*recording.Recording, error) {
		run.At.LateWork = c.head.abandon
		run.At.SoFar = func(_ *spec.Spec, r *recording.Recording) {
			mu.Lock()
			defer mu.Unlock()
			soFar[run.Script] = r
			if len(soFar) == 2 {
				goOn(soFar[play.InWaves], soFar[play.AtOnce])
			}
		}
		return playRun(ctx, run)
	}
	return c
}

func (c calibrator) beginSingles(a, b *recording.Recording) *lookahead[*singles] {
	return lookAhead(c.head.ctx, c, func(ctx context.Context, c calibrator) (*baseline.Baseline, *singles, error) {
		guess, err := baseline.Calibrate(c.at.Spec, spec.Service, a, b)
		if err != nil {
			return nil, nil, err
		}
		if room, _ := c.head.makeRoom(guess); room == 0 {
			return nil, nil, nil
		}
		return c.learnRecords(ctx, a, b, nil)
	})
}

// singles are the runs without faults that feed records one by one. Each field may be nil.
type singles struct {
	probe, stepwise *recording.Recording
	snapshots       *compare.Snapshots // that stepwise has taken
}

// learnRecords finds the kinds of records, their steps, and what they overwrite. It plays the singles, unless it gets some.
func (c calibrator) learnRecords(ctx context.Context, a, b *recording.Recording, runs *singles) (*baseline.Baseline, *singles, error) {
	s := c.at.Spec
	base, err := baseline.Calibrate(s, spec.Service, a, b)
	if err != nil || s.Input.Len() == 0 {
		return base, nil, err
	}
	a, b = base.Unnamed.AsPlayed(a), base.Unnamed.AsPlayed(b)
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
	if runs.probe != nil && c.at.Tuning.HasArchive() { // the probe has started as cheaply as a cell will, and the first run has not
		base.Cost.CPU = min(base.Cost.CPU, runs.probe.Survey.Usage.CPU)
	}
	return base, runs, nil
}

func (c calibrator) playSingles(ctx context.Context, snapshots *compare.Snapshots) (runs *singles, err error) {
	runs = &singles{snapshots: snapshots}
	var errStepwise error
	var wg sync.WaitGroup
	if snapshots != nil {
		quiet := c
		quiet.at.Waiting, quiet.at.Obstacle = nil, nil
		wg.Go(func() {
			defer panics.Catch(ctx, &errStepwise)
			runs.stepwise, errStepwise = quiet.play(ctx, play.TakeSnapshots(snapshots), trial.Trial{})
		})
	}
	if c.serially {
		wg.Wait()
	}
	runs.probe, err = c.probe(ctx)
	wg.Wait()
	if ctx.Err() != nil { // after any other error, the report says that snapshots are missing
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
	return c.play(ctx, play.FindPoints, trial.Trial{})
}

// addTo completes a baseline. usual is the run that its Survey is from.
func (runs *singles) addTo(base *baseline.Baseline, usual *recording.Recording) {
	for i := 0; runs.probe != nil && i < len(runs.probe.Survey.Calls); i++ {
		if calls := runs.probe.Survey.Calls[i]; calls.Dependency != spec.RegistryVariable {
			base.Profile.Calls[i].Points, base.Profile.Calls[i].Record = calls.Points, calls.Record
		}
	}
	base.Profile.GetsInputAtOnce = runs.probe != nil && runs.probe.Restarts > 0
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
