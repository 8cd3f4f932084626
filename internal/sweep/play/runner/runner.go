// Package runner plays every run of a sweep. It limits the runs that are alive at a time, and ends them all at a fatal error.
// So a caller may drop the error of any run.
//
// A run never waits for another one while it is alive, so a limit of one cannot deadlock. The package does not know what a run shows.
package runner

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/program/panics"
)

// A Run is a trial, with where and how it is played.
type Run struct {
	At      play.Setting
	Script  *play.Script
	Trial   trial.Trial
	Timeout time.Duration // from its admission; 0 if only the script limits it
	// Check gets the recording of a run without an error, before the next run is admitted in its stead. It may be nil.
	Check func(*recording.Recording) error
}

// A Pending is a run that has been queued. Its recording is never nil.
type Pending = Task[*recording.Recording]

// A Runner is safe for concurrent use.
type Runner struct {
	admission
	cancel context.CancelFunc

	fatalMu sync.Mutex
	fatal   error
}

// New returns a runner, and the context from which those of its runs have to descend. That context ends at a fatal error.
// isCrowded reports whether the machine has no room for another start. It is called one at a time, and may be nil.
func New(ctx context.Context, limit int, isCrowded func() bool) (*Runner, context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	r := &Runner{admission: admission{limit: limit, isCrowded: isCrowded, changed: make(chan struct{})}, cancel: cancel}
	return r, panics.WithHandler(ctx, r.EndIfFatal)
}

// Begin queues a run, and returns at once. Runs are admitted in the order of the calls.
func (r *Runner) Begin(ctx context.Context, run Run) *Pending {
	// Two runs without faults have to overlap also on a crowded machine, because that shows a shared port or directory.
	t := &ticket{ignoresCrowd: run.Trial.Purpose == trial.Learn, isExclusive: run.Trial.HasMachine}
	r.update(func() { r.tickets = append(r.tickets, t) })
	return Go(ctx, func() (rec *recording.Recording, err error) {
		defer r.leave(t)
		defer panics.Catch(ctx, &err) // before the next run is admitted
		rec = &recording.Recording{Cell: run.Trial.Cell, Purpose: run.Trial.Purpose}
		if !r.enter(ctx, t) {
			return rec, ctx.Err()
		}
		run.At.Started = sync.OnceFunc(func() { r.update(func() { t.state = running }) })
		return r.play(ctx, run)
	})
}

// Play queues a run, and returns when no process of it is left.
func (r *Runner) Play(ctx context.Context, run Run) (*recording.Recording, error) {
	return r.Begin(ctx, run).Wait()
}

func (r *Runner) play(ctx context.Context, run Run) (*recording.Recording, error) {
	if run.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, run.Timeout)
		defer cancel()
	}
	rec, err := play.Run(ctx, run.At, run.Script, run.Trial)
	r.EndIfFatal(err)
	if err == nil && run.Check != nil {
		err = run.Check(rec)
	}
	return rec, err
}

// EndIfFatal ends all runs if an error means that another run would harm the user's data, or would show nothing. So does a panic.
func (r *Runner) EndIfFatal(err error) {
	_, hasMissedKill := errors.AsType[*play.MissedKillError](err)
	_, isPanic := errors.AsType[*panics.Error](err)
	if !hasMissedKill && !isPanic && !play.IsBypass(err) {
		return
	}
	r.fatalMu.Lock()
	defer r.fatalMu.Unlock()
	addsHints := errors.Is(err, r.fatal)
	isWorse := play.IsBypass(err) && !play.IsBypass(r.fatal)
	if r.fatal == nil || addsHints || isWorse {
		r.fatal = err
	}
	r.cancel()
}

// Fatal returns the error that has ended all runs, or nil.
func (r *Runner) Fatal() error {
	r.fatalMu.Lock()
	defer r.fatalMu.Unlock()
	return r.fatal
}

// Close ends all runs, and returns when no process of them is left.
func (r *Runner) Close() {
	r.cancel()
	r.AwaitIdle()
}
