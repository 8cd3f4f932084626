// Package schedule plays the cells of a sweep: several at a time, each as often as its result needs, and with the runs without faults
// that it has to be compared with. reasons.go lists why a cell is played again.
package schedule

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
	"github.com/fencepostmq/fencepost/internal/sweep/program/panics"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// Config is what a Scheduler plays with.
type Config struct {
	Runner   *runner.Runner
	At       play.Setting
	Policy   result.Policy
	FailFast bool
	Parallel int           // the cells that have begun, and have no result yet
	Gap      time.Duration // between two starts
	// Times is how often each trial is played. If it is 0, one cell of each cause runs a second time.
	Times    int
	Recorded func(*recording.Recording) // may be nil
	Done     func(*result.CellResult)   // is called one at a time; may be nil
	// InOrder learns what the program of a baseline does with each input file whole before the next. It may be nil.
	InOrder func(context.Context, *baseline.Baseline) (*baseline.Baseline, error)
}

// A Scheduler plays the trials of a sweep, several at a time. Its Config may change between two calls of Run.
type Scheduler struct {
	Config
	ctx   context.Context
	stop  context.CancelFunc
	begun *earlyRuns // by its own BeginEarly, or nil
	early *earlyRuns // that it has taken over, or nil

	inOrder   func() *runner.Task[*baseline.Baseline] // calls InOrder once; nil unless the files are fed side by side
	splitHarm func() []compare.Finding                // see holdingBackOnce
	isSplit   bool
	inTwo     *Scheduler // see newInTwo

	running         sync.WaitGroup
	controls        *controls
	hasAwaitedRetry atomic.Bool // in vain, see trial.Trial.AwaitsRetry
	hasAwaitedStall atomic.Bool // in vain, so the sweep cannot pass, and no further cell waits

	hasSuspect atomic.Bool // the first one has begun

	mu       sync.Mutex
	repeated map[string]bool // the causes for which a cell runs a second time, or has broken again
}

// New returns a scheduler whose runs end with ctx, or at Stop.
func New(ctx context.Context, c Config) *Scheduler {
	s := &Scheduler{Config: c, repeated: map[string]bool{}, controls: &controls{tries: map[string][]*runner.Pending{}}}
	s.ctx, s.stop = context.WithCancel(ctx)
	s.splitHarm = s.holdingBackOnce()
	s.inTwo = s.newInTwo()
	if c.InOrder != nil && isSideBySide(c.At.Baseline) {
		s.inOrder = sync.OnceValue(func() *runner.Task[*baseline.Baseline] {
			return runner.Go(s.ctx, func() (*baseline.Baseline, error) { return c.InOrder(s.ctx, c.At.Baseline) })
		})
	}
	return s
}

func isSideBySide(b *baseline.Baseline) bool {
	return b.Program.KeepsRunning() && b.Spec.Input.Order == nil && len(b.Spec.Input.Topics) > 1
}

// Stop ends all runs, and lets none begin.
func (s *Scheduler) Stop() { s.stop() }

// IsStopped reports whether the cells have ended early: by an interruption, a fatal error, to fail fast, or by IsSplit.
func (s *Scheduler) IsStopped() bool { return s.ctx.Err() != nil }

// IsSplit reports whether a cell has broken only because the sweep has put related records into different partitions. No result counts then.
func (s *Scheduler) IsSplit() bool { return s.isSplit }

// Run returns the result of each trial, or nil for one that has not ended.
func (s *Scheduler) Run(trials []trial.Trial) []*result.CellResult {
	s.repeated = make(map[string]bool)
	results := make([]*result.CellResult, len(trials))
	for i, done := range s.starts(s.ctx, trials) {
		s.running.Go(func() {
			defer done()
			defer panics.Catch(s.ctx)
			r := s.RunCell(trials[i])
			isSplit := isDueToSplit(&r, s.splitHarm)
			s.mu.Lock()
			defer s.mu.Unlock()
			if s.IsStopped() {
				return // the program was killed
			}
			if isSplit {
				s.isSplit = true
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
func (s *Scheduler) starts(ctx context.Context, trials []trial.Trial) iter.Seq2[int, func()] {
	var order []int
	for _, i := range s.startOrder(trials) {
		order = append(order, slices.Repeat([]int{i}, max(1, s.Times))...)
	}
	unfinished := make(chan struct{}, s.Parallel)
	return func(yield func(int, func()) bool) {
		for n, i := range order {
			select {
			case unfinished <- struct{}{}:
			case <-ctx.Done():
			}
			hasBegun := s.early.find(trials[i], false) != nil
			if !hasBegun {
				s.Runner.AwaitRoom(ctx)
			}
			if ctx.Err() != nil || !yield(i, func() { <-unfinished }) {
				return
			}
			if n+1 < len(order) && !hasBegun {
				sleep(ctx, s.Gap)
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
func (s *Scheduler) addLocked(sum **result.CellResult, r result.CellResult) bool {
	if s.Times > 1 {
		r.Runs, r.BrokenRuns = 1, 0
		if r.HasBugs() {
			r.BrokenRuns = 1
		}
	}
	if *sum != nil {
		r = (*sum).Join(r)
	}
	*sum = &r
	if s.Done != nil && (s.Times <= 1 || r.Runs == s.Times) {
		s.Done(&r)
	}
	return s.FailFast && r.IsConfirmed()
}

// startOrder returns the indexes of the trials: first the suspects, and then the cells that find the most bugs. Among equals, those come first that wait
// for a heartbeat or for a leader. To fail fast, they come last.
func (s *Scheduler) startOrder(trials []trial.Trial) []int {
	var suspects, quickAndEarly, quick, early, rest []int
	for i, t := range trials {
		isEarly := faults.Of(t.Cell).Slow != s.FailFast
		switch {
		case plan.Suspects(s.At.Baseline, t):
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
