package sweep

import (
	"context"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/play/runner"
)

// A lookahead plays the later runs without faults by a guess, while the first ones still wait for late work. Then it begins the first cells.
// T has the recordings of those runs. A nil one has no runs.
type lookahead[T any] struct {
	task  *runner.Task[T]
	stop  context.CancelFunc
	guess *baseline.Baseline // with those runs; set when the task ends, and may be nil

	mu   sync.Mutex
	held []*recording.Recording // they count only if the guess is confirmed
}

// lookAhead calls work in the background. work plays the runs, and returns the baseline that would follow, or nil.
func lookAhead[T any](ctx context.Context, c calibrator, work func(context.Context, calibrator) (*baseline.Baseline, T, error)) *lookahead[T] {
	l := &lookahead[T]{}
	ctx, l.stop = context.WithCancel(ctx)
	c.recorded = func(r *recording.Recording) {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.held = append(l.held, r)
	}
	l.task = runner.Go(ctx, func() (runs T, err error) {
		l.guess, runs, err = work(ctx, c)
		if l.guess != nil {
			c.head.beginCells(l.guess)
		}
		return runs, err
	})
	return l
}

// keep records the runs, after the task has ended.
func (l *lookahead[T]) keep(c calibrator) {
	for _, r := range l.held {
		c.record(r)
	}
}

// end stops the runs that still go on.
func (l *lookahead[T]) end() {
	if l != nil {
		l.stop()
		l.task.Wait() // the runner has seen it
	}
}
