package sweep

import (
	"context"
	"iter"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline/plan"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/runner"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// A scheduler plays the trials of a sweep, several at a time.
type scheduler struct {
	ctx      context.Context
	stop     context.CancelFunc // ends its runs, and lets none begin
	runner   *runner.Runner
	at       play.Setting
	policy   result.Policy
	failFast bool
	parallel int           // the cells that have begun, and have no result yet
	gap      time.Duration // between two starts
	head     *headStart    // has the first runs of some trials; may be nil
	// times is how often each trial is played. If it is 0, one cell of each cause runs a second time.
	times    int
	recorded func(*recording.Recording) // may be nil
	done     func(*result.CellResult)   // is called one at a time; may be nil
	// inOrder learns, once, what the program does with each input file whole before the next. It is nil unless the files are fed side by side.
	inOrder func() *runner.Task[*baseline.Baseline]
	// splitHarm is from holdingBackOnce. It may be nil.
	splitHarm   func() []compare.Finding
	mustRegroup bool // it has stopped, because that harm explains a cell

	running         sync.WaitGroup
	controls        *controls
	hasAwaitedRetry atomic.Bool // in vain, see trial.Trial.AwaitsRetry
	hasAwaitedStall atomic.Bool // in vain, so the sweep cannot pass, and no further cell waits

	hasSuspect atomic.Bool // the first one has begun

	mu       sync.Mutex
	repeated map[string]bool // the causes for which a cell runs a second time, or has broken again
}

func (s *session) newScheduler(ctx context.Context, b *baseline.Baseline, parallel int, gap time.Duration) *scheduler {
	o := &s.options
	ctx, stop := context.WithCancel(ctx)
	return &scheduler{
		ctx: ctx, stop: stop, runner: s.runner, at: s.setting(b.Spec, b), parallel: parallel, gap: gap,
		failFast: o.FailFast, times: o.Repeat, recorded: o.Recorded, controls: &controls{tries: map[string][]*runner.Pending{}},
	}
}

// isStopped reports whether the cells have ended early: by an interruption, a fatal error, to fail fast, or to begin again.
func (s *scheduler) isStopped() bool { return s.ctx.Err() != nil }

// run returns the result of each trial, or nil for one that has not ended.
func (s *scheduler) run(trials []trial.Trial) []*result.CellResult {
	s.repeated = make(map[string]bool)
	results := make([]*result.CellResult, len(trials))
	for i, done := range s.starts(s.ctx, trials) {
		s.running.Go(func() {
			defer done()
			r := s.runCell(s.ctx, trials[i])
			mustRegroup := s.splitHarm != nil && isDueToSplit(&r, s.splitHarm)
			s.mu.Lock()
			defer s.mu.Unlock()
			if s.isStopped() {
				return // the program was killed
			}
			if mustRegroup {
				s.mustRegroup = true
				s.stop()
				return
			}
			if failsFast := s.addLocked(&results[i], r); failsFast {
				s.stop()
			}
		})
	}
	s.running.Wait()
	return results
}

// starts yields the index of each trial when it is time to begin it, and a function to call when it is done.
// It limits the unfinished cells, so that the second run of a cell does not wait behind all other cells.
func (s *scheduler) starts(ctx context.Context, trials []trial.Trial) iter.Seq2[int, func()] {
	var order []int
	for _, i := range s.startOrder(trials) {
		order = append(order, slices.Repeat([]int{i}, max(1, s.times))...)
	}
	unfinished := make(chan struct{}, s.parallel)
	return func(yield func(int, func()) bool) {
		for n, i := range order {
			select {
			case unfinished <- struct{}{}:
			case <-ctx.Done():
			}
			hasBegun := s.head.find(trials[i], false) != nil
			if !hasBegun {
				s.runner.AwaitRoom(ctx)
			}
			if ctx.Err() != nil || !yield(i, func() { <-unfinished }) {
				return
			}
			if n+1 < len(order) && !hasBegun {
				sleep(ctx, s.gap)
			}
		}
	}
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

// addLocked adds a run to the result of its cell, and reports whether the sweep fails fast.
func (s *scheduler) addLocked(sum **result.CellResult, r result.CellResult) bool {
	if s.times > 1 {
		r.Runs, r.BrokenRuns = 1, 0
		if r.HasBugs() {
			r.BrokenRuns = 1
		}
	}
	if *sum != nil {
		r = (*sum).Join(r)
	}
	*sum = &r
	if s.done != nil && (s.times <= 1 || r.Runs == s.times) {
		s.done(&r)
	}
	return s.failFast && r.IsConfirmed()
}

// startOrder returns the indexes of the trials: first the suspects, and then the cells that find the most bugs. Among equals, those come first that wait
// for a heartbeat or for a leader. To fail fast, they come last.
func (s *scheduler) startOrder(trials []trial.Trial) []int {
	var suspects, quickAndEarly, quick, early, rest []int
	for i, t := range trials {
		isEarly := faults.Of(t.Cell).Slow != s.failFast
		switch {
		case plan.Suspects(s.at.Baseline, t):
			suspects = append(suspects, i)
		case t.IsQuick && isEarly:
			quickAndEarly = append(quickAndEarly, i)
		case t.IsQuick:
			quick = append(quick, i)
		case isEarly:
			early = append(early, i)
		default:
			rest = append(rest, i)
		}
	}
	return slices.Concat(suspects, quickAndEarly, quick, early, rest)
}
