package sweep

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/judge"
	"github.com/fencepostmq/fencepost/internal/sweep/plan"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/result"
	"github.com/fencepostmq/fencepost/internal/sweep/spec"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A scheduler plays the trials of a sweep, several at a time.
type scheduler struct {
	at        play.Setting
	excused   result.Excuses
	failFast  bool
	serially  bool
	admission *admission
	head      *headStart // has the first runs of some trials; may be nil
	// times is how often each trial is played. If it is 0, one cell of each cause runs a second time.
	times    int
	recorded func(*recording.Recording) // may be nil
	done     func(*result.CellResult)   // is called one at a time; may be nil
	// inOrder returns what the program does with each input file whole before the next. It is nil unless the files are fed side by side.
	inOrder func() (*baseline.Baseline, error)

	// These are for the runs without faults that cells share, see need.
	shared context.Context
	needs  sync.WaitGroup

	controls        sync.Map    // *control by controlKey
	hasAwaitedRetry atomic.Bool // in vain, see cell.Trial.AwaitsRetry

	hasSuspect atomic.Bool // the first one has begun

	mu       sync.Mutex
	repeated map[string]bool // the causes for which a cell runs a second time, or has broken again
}

func (s *session) newScheduler(b *baseline.Baseline) *scheduler {
	o := &s.options
	return &scheduler{at: s.setting(b.Spec, b), failFast: o.FailFast, times: o.Repeat, recorded: o.Recorded, admission: &s.admission}
}

// errFailFast ends a sweep at its first confirmed cell.
var errFailFast = errors.New("a cell has broken")

// run returns the result of each trial, or nil for one that has not ended, and why the sweep has ended early.
func (s *scheduler) run(ctx context.Context, trials []cell.Trial, parallel int, gap time.Duration) ([]*result.CellResult, error) {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	s.repeated, s.shared = make(map[string]bool), ctx
	results, running := make([]*result.CellResult, len(trials)), make(chan struct{}, parallel)
	var order []int
	for _, i := range s.startOrder(trials) {
		order = append(order, slices.Repeat([]int{i}, max(1, s.times))...)
	}
	var wg sync.WaitGroup
	for n, i := range order {
		running <- struct{}{}
		hasBegun := s.head.find(trials[i], false) != nil
		if !hasBegun {
			s.admission.await(ctx) // so that the cells begin in their order
		}
		if ctx.Err() != nil {
			break
		}
		wg.Go(func() {
			defer func() { <-running }()
			r, err := s.runCell(ctx, trials[i])
			s.mu.Lock()
			defer s.mu.Unlock()
			if err != nil {
				stop(err)
			}
			if ctx.Err() == nil && s.addLocked(&results[i], r) { // otherwise the program was killed
				stop(errFailFast)
			}
		})
		if n+1 < len(order) && !hasBegun {
			sleep(ctx, gap)
		}
	}
	wg.Wait()
	err := context.Cause(ctx)
	stop(nil) // no cell needs the runs without faults that are still going on
	s.needs.Wait()
	return results, err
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
func (s *scheduler) startOrder(trials []cell.Trial) []int {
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

// secondRun returns a function that plays a trial once more. For the first suspect that run begins at once, so that its bug is confirmed sooner.
func (s *scheduler) secondRun(ctx context.Context, t cell.Trial) (wait func() (result.CellResult, error), stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	t.KeepOrphans = true
	playAgain := func() (result.CellResult, error) {
		r, _, err := s.try(ctx, s.at.Baseline, t)
		return r, err
	}
	if !s.isFirstSuspect(t) {
		return playAgain, cancel
	}
	var wg sync.WaitGroup
	var r result.CellResult
	var err error
	wg.Go(func() { r, err = playAgain() })
	wait = func() (result.CellResult, error) {
		wg.Wait()
		return r, err
	}
	return wait, func() {
		cancel()
		wg.Wait()
	}
}

// isFirstSuspect reports true at most once.
func (s *scheduler) isFirstSuspect(t cell.Trial) bool {
	if s.times > 0 {
		return false // --repeat says how often each cell runs
	}
	if s.serially {
		return false
	}
	if !plan.Suspects(s.at.Baseline, t) {
		return false
	}
	return !s.hasSuspect.Swap(true)
}

// maxTries is how often a cell of a program that ends is run if its fault does not fire, because a program may group its
// records into different batches in each run. The same holds for a fault that has missed the input.
const maxTries = 3

// runCell plays a trial as often as its result needs. An error ends the whole sweep.
func (s *scheduler) runCell(ctx context.Context, t cell.Trial) (result.CellResult, error) {
	playAgain, stop := s.secondRun(ctx, t)
	defer stop()
	r, rec, err := s.try(ctx, s.at.Baseline, t)
	for try := 1; try < maxTries && r.Outcome == cell.NotReached && ctx.Err() == nil; try++ {
		mayBeChance := s.at.Baseline.Program == spec.Ends || rec.MissedInput
		if !mayBeChance {
			break
		}
		r, rec, err = s.try(ctx, s.at.Baseline, t)
	}
	isWrong := slices.ContainsFunc(r.Problems, func(p judge.Problem) bool {
		return p.IsBug() || p.Outcome == cell.Stalled || p.Outcome == cell.Hung || p.Outcome == cell.ProgramFailed
	})
	t.KeepOrphans = true
	switch {
	case err != nil || ctx.Err() != nil:
	case rec.Aborted && isWrong: // the abort may have done that, because Flink commits such transactions after its restart
		first := r
		r, _, err = s.try(ctx, s.at.Baseline, t)
		r.Seconds += first.Seconds
		if r.Breaks {
			r.BrokeAgain = new(first.Breaks)
		}
	case isBacklogOutOfOrder(s.at.Baseline, &r):
		return result.BlameOrder(r, s.at.Baseline.Spec.Input.Topics, "records of several topics were waiting, and the program may read them in any order"), nil
	case s.inOrder != nil && slices.ContainsFunc(r.Problems, result.DependsOnOrder):
		return s.tryInOrder(ctx, t, r, rec)
	case s.times == 0 && r.NeedsRepeat() && s.claim(&r):
		var again result.CellResult
		again, err = playAgain()
		r.AddSecondRun(again)
		if !again.Breaks {
			s.unclaim(&r)
		}
	}
	return r, err
}

// claim reports whether a cell is the first with one of its causes.
func (s *scheduler) claim(c *result.CellResult) (isFirst bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range c.Problems {
		if p.Breaks && !s.repeated[p.CauseKey()] {
			s.repeated[p.CauseKey()], isFirst = true, true
		}
	}
	return isFirst
}

// unclaim lets another cell with the same cause run a second time.
func (s *scheduler) unclaim(c *result.CellResult) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range c.Problems {
		delete(s.repeated, p.CauseKey())
	}
}

// tryInput plays a trial with the input that it names.
func (s *scheduler) tryInput(ctx context.Context, b *baseline.Baseline, t cell.Trial) (result.CellResult, *recording.Recording, error) {
	r, rec, err := s.playOnce(ctx, b, t)
	if err == nil && b.Program == spec.Application && rec.Killed && len(r.Problems) == 0 { // only a run without the kill shows whether the work needs a restart
		t.MayKill = false
		seconds := r.Seconds
		r, rec, err = s.playOnce(ctx, b, t)
		r.Seconds += seconds
	}
	if err == nil && len(rec.Expiries) > 0 && r.Breaks {
		r, rec, err = s.tryWithLeases(ctx, b, t, r, rec)
	}
	if err == nil {
		r, err = s.failFailureRecords(ctx, b, t, r, rec)
	}
	return r, rec, err
}

// tryWithLeases plays a broken cell once more without moving any time, and takes that run if it does not break. The time may have been
// that of an order which a job then cancels as too old.
func (s *scheduler) tryWithLeases(ctx context.Context, b *baseline.Baseline, t cell.Trial, r result.CellResult, rec *recording.Recording) (result.CellResult, *recording.Recording, error) {
	t.KeepLeases = true
	other, otherRec, err := s.playOnce(ctx, b, t)
	seconds := r.Seconds + other.Seconds
	if !other.Breaks && other.Outcome != cell.NotReached {
		r, rec = other, otherRec
	}
	r.Seconds = seconds
	return r, rec, err
}

// record plays a trial, unless the head start has.
func (s *scheduler) record(ctx context.Context, b *baseline.Baseline, t cell.Trial) (*recording.Recording, error) {
	if run := s.head.find(t, true); run != nil {
		defer context.AfterFunc(ctx, s.head.abandon)()
		<-run.ended
		return run.rec, run.err
	}
	at := s.at
	at.Spec, at.Baseline = b.Spec, b
	at.Waiting = func(what string) { s.at.Waiting(t.Name() + ": " + what) }
	run, script := s.play, faults.ScriptOf(b, t.Cell)
	if b.Program == spec.Application {
		run = s.playRequests
	}
	rec, err := run(ctx, at, script, t)
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil { // on a busy machine, the sweep's own requests may take seconds
		return run(ctx, at, script, t)
	}
	return rec, err
}

func (s *scheduler) playOnce(ctx context.Context, b *baseline.Baseline, t cell.Trial) (result.CellResult, *recording.Recording, error) {
	rec, err := s.record(ctx, b, t)
	_, hasMissedKill := errors.AsType[*play.MissedKillError](err)
	switch {
	case hasMissedKill || play.IsBypass(err):
		return result.CellResult{}, rec, err
	case err != nil:
		rec.Error = err.Error()
	case s.recorded != nil:
		s.recorded(rec)
	}
	return result.Judge(rec, b, s.excused), rec, nil
}

// play is play.Run, once the machine has room.
func (s *scheduler) play(ctx context.Context, at play.Setting, script *play.Script, t cell.Trial) (*recording.Recording, error) {
	at.Started = s.admission.enter(ctx)
	defer at.Started()
	return play.Run(ctx, at, script, t)
}

// Limits of the number of runs at a time. A real cluster serves them all.
const (
	maxParallel         = 32
	maxParallelUpstream = 8
)

// parallelism returns how many cells run at a time, and the time between two starts. Programs mostly wait, so it is as many as
// keep the processors busy. The gap spreads their starts, in which they use most of their CPU time. memory is in bytes; 0 for no limit.
func parallelism(b *baseline.Baseline, processors int, memory int64) (runs int, gap time.Duration) {
	cpu, size, length := costOfCell(b)
	runs = max(processors, min(maxParallel, int(length*time.Duration(processors)/cpu)))
	if b.Cost.Memory == 0 && b.Cost.CPU == 0 || b.Spec.Signal != "" { // the cost is unknown, or is that of another process than the service
		runs = processors
	}
	if b.Profile.Upstream {
		runs = min(runs, max(processors, maxParallelUpstream))
	}
	if memory > 0 && size > 0 {
		runs = min(runs, int(max(1, memory/size)))
	}
	for _, server := range b.Spec.Servers {
		runs = min(runs, cmp.Or(maxRuns(b, server), runs))
	}
	return runs, min(b.Cost.CPU/time.Duration(processors), length/time.Duration(runs))
}

// maxRuns returns how many runs a server has connections for, or 0 for no limit.
func maxRuns(b *baseline.Baseline, server *dependency.Server) int {
	connections := 0
	for _, c := range b.Profile.Calls {
		if c.Dependency == server.Spec().Name {
			connections = 2 * c.Connections // of two instances
		}
	}
	return server.MaxRuns(connections)
}

// withinSlots lowers a number of runs at a time to what each server has replication slots for.
func (s *session) withinSlots(b *baseline.Baseline, runs int) int {
	for _, server := range b.Spec.Servers {
		if limit := server.MaxClones(); limit > 0 && runs > limit {
			runs = limit
			s.notice(fmt.Sprintf("%s: the server has free replication slots for %s at a time; for more, raise its max_replication_slots and max_wal_senders",
				server.Spec().Name, text.Plural(limit, "run")))
		}
	}
	return runs
}

// warnOfTooManyRuns names each server that may lack connections for the user's --parallel.
func (s *session) warnOfTooManyRuns(b *baseline.Baseline, runs int) {
	for _, server := range b.Spec.Servers {
		if limit := maxRuns(b, server); limit > 0 && runs > limit {
			s.notice(fmt.Sprintf("%s: the server may have too few connections for %d runs at a time, and cells are then not reached or break. "+
				"Use --parallel %d, or raise its max_connections", server.Spec().Name, runs, limit))
		}
	}
}
