package sweep

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/runner"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// KeepSnapshots makes the recordings of a sweep complete enough for Calibrate and ResultOf.
func (o *Options) KeepSnapshots() { o.keepsSnapshots, o.Experimented = true, o.Recorded }

// Calibrate learns a baseline as a sweep does, from the runs without faults that a sweep with --parallel 1 has played, in their order.
func Calibrate(s *spec.Spec, runs []*recording.Recording) (*baseline.Baseline, error) {
	c := calibrator{at: play.Setting{Spec: s}, serially: true, notice: func(string) {}, uncommitted: new(atomic.Pointer[recording.Recording])}
	c.playRun = func(_ context.Context, run runner.Run) (*recording.Recording, error) {
		if len(runs) == 0 {
			return &recording.Recording{Survey: &recording.Survey{}}, errors.New("a run without faults is not saved; -record saves it")
		}
		r := runs[0]
		runs = runs[1:]
		for _, snapshot := range r.Survey.Snapshots {
			if snapshot.Records < s.Input.Len() {
				run.Script.Snapshots.Add(snapshot.Records, snapshot.Outputs)
			} else {
				run.Script.Snapshots.Finish(snapshot.Outputs)
			}
		}
		return r, nil
	}
	b, err := c.run(context.Background())
	if err != nil || b.App == nil {
		return b, err
	}
	for _, r := range runs { // the cells of an application have asked for these
		b.App.Add(r)
	}
	return b, err
}

// ResultOf returns the result of a sweep whose cells have these runs.
func ResultOf(b *baseline.Baseline, cells []*recording.Recording, experiments ...*recording.Recording) *result.Result {
	r := &result.Result{Command: []string{"billing"}, Planned: len(cells)}
	r.Describe(b)
	for _, rec := range cells {
		r.Cells = append(r.Cells, result.Judge(rec, b, result.Policy{}))
	}
	var topics result.TopicUse
	watch := topics.Watch(nil)
	for _, rec := range cells {
		watch(rec)
	}
	var o Options
	trials, left := o.allTrials(b)
	explain(r.Cells, trials, b, func(all []runner.Run) []*recording.Recording {
		runs := make([]*recording.Recording, len(all))
		for i, x := range all {
			isSame := func(r *recording.Recording) bool {
				return r.Purpose == x.Trial.Purpose && r.Cell.Name() == x.Trial.Name()
			}
			if n := slices.IndexFunc(experiments, isSame); n >= 0 {
				runs[i], experiments = experiments[n], experiments[n+1:] // they are saved in their order
			}
		}
		return runs
	})
	o.conclude(r, b, chosenFor(trials, cells), left, &topics, nil)
	r.Summarize()
	return r
}

// chosenFor returns the trials that have a run.
func chosenFor(trials []trial.Trial, runs []*recording.Recording) (chosen []trial.Trial) {
	for _, t := range trials {
		for _, r := range runs {
			if r.Cell.Name() == t.Name() {
				chosen = append(chosen, t)
			}
		}
	}
	return chosen
}
