// Package sweep runs a program once without faults and then once for each cell, which is one fault at one moment, and
// reports the cells that break it.
//
// A program that ends is judged by the verdict on its requests. A service is fed, killed and started again, and is judged
// by comparing its outputs with those of runs without faults. The package does not know how a broker works, and prints nothing.
package sweep

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/process"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// Options configure a sweep.
type Options struct {
	Program
	Selection
	Allow []Allowance

	// Start starts the broker of a run. It is called concurrently.
	Start func(Launch) (Broker, error)

	Parallel int           // runs at a time; 0 to choose from the run without faults
	Memory   int64         // that the programs may use together, in bytes; 0 for no limit
	Timeout  time.Duration // of one run; 0 for the default
	Delay    time.Duration // of the fault delay
	Timers   Timers        // the zero value for DefaultTimers

	// Progress is called for each step, one call at a time. It may be nil.
	Progress func(Progress)
}

// Progress is a step of a sweep.
type Progress struct {
	Done, Planned int
	Parallel      int         // before the first cell
	Cell          *CellResult // that has ended; nil before the first
	Note          string      // what the user should know now, if Cell is nil
}

// The timeouts of a run. A service may have to wait for an abandoned transaction, which takes a minute by default.
const (
	DefaultTimeout        = time.Minute
	DefaultServiceTimeout = 3 * time.Minute
)

// A sweep is what all runs have in common. Only the runs without faults change it.
type sweep struct {
	Options
	input      *compare.Index
	aggregates map[string]compare.Part // by the user's name of the sink
	repeated   bool                    // it is not a single run
	serves     bool                    // the program does not end by itself

	reference *compare.Reference // nil if outputs are not compared
	pace      pace
	prelude   int // how many input records precede the first record with all effects
	aborted   int // the input record of the fault aborted
	load      serviceLoad
	criteria  verdict.Criteria
	cost      process.Usage // of a run without faults
	result    Result
}

func newSweep(o Options) (*sweep, error) {
	s := &sweep{Options: o, serves: o.Service || len(o.Inputs) > 0}
	if s.Timers == (Timers{}) {
		s.Timers = DefaultTimers
	}
	if s.Progress == nil {
		s.Progress = func(Progress) {}
	}
	if s.serves && process.ErrCannotSupervise != nil {
		return nil, process.ErrCannotSupervise
	}
	if s.Disturb != "" && !s.serves {
		return nil, errors.New("--disturb needs --input or --service")
	}
	var err error
	if s.aggregates, err = o.aggregates(); err != nil {
		return nil, err
	}
	input, notes, err := o.readInput()
	if err != nil {
		return nil, err
	}
	for _, note := range notes {
		s.Progress(Progress{Note: note})
	}
	s.input, s.result = compare.NewIndex(input), Result{Command: o.Command, Input: len(input), Cells: []CellResult{}, Findings: []Finding{}}
	return s, nil
}

func (s *sweep) timeout() time.Duration {
	switch {
	case s.Timeout > 0:
		return s.Timeout
	case s.serves:
		return DefaultServiceTimeout + 4*s.pace.silence + 4*s.pace.startup
	}
	return DefaultTimeout
}

// Run runs a sweep. If ctx ends while cells run, the result has those that had ended. No process and no directory of a
// run is left when it returns.
func Run(ctx context.Context, o Options) (*Result, error) {
	began := time.Now()
	s, err := newSweep(o)
	if err != nil {
		return nil, err
	}
	s.repeated = true
	s.Progress(Progress{}) // the runs without faults begin
	if err := s.calibrate(ctx); err != nil {
		return nil, err
	}
	cells, err := s.plan()
	if err != nil {
		return nil, err
	}
	s.result.Planned = len(cells)
	s.runCells(ctx, cells)
	s.result.summarize()
	s.result.Seconds = time.Since(began).Seconds()
	return &s.result, nil
}

// plan returns the cells to run. Only a shard may have none.
func (s *sweep) plan() ([]Cell, error) {
	w := s.load.Workload
	all, possible, includes := append(StrictCells(w, s.Delay), LenientCells(w)...), possibleCells(w.Brokers, w.Upstream), s.Includes
	if s.serves {
		all, possible, includes = s.load.cells(), possibleServiceCells(w.Brokers, w.Upstream), s.includesService
		all = slices.DeleteFunc(all, func(c Cell) bool { return s.load.isOnRequest(c) && !s.requests(c, c.Fault) })
	}
	if slices.ContainsFunc(all, includes) {
		return s.choose(all, possible, includes), nil
	}
	hint := ""
	if !s.serves && slices.ContainsFunc(possibleServiceCells(w.Brokers, w.Upstream), s.includesService) && len(s.Only) > 0 {
		hint = "; the cells of a service need --service"
	}
	return nil, fmt.Errorf("no cell to run: the program sends %d Produce, %d InitProducerId, %d OffsetCommit and %d EndTxn requests%s",
		w.Produces, w.Inits, w.Commits, w.TxnEnds, hint)
}

// runCells runs the cells, and keeps their results in their order.
func (s *sweep) runCells(ctx context.Context, cells []Cell) {
	parallel, gap := s.parallelism(runtime.GOMAXPROCS(0))
	s.result.Parallel = min(parallel, len(cells))
	s.Progress(Progress{Planned: len(cells), Parallel: s.result.Parallel})
	results := make([]CellResult, len(cells))
	running := make(chan struct{}, parallel)
	var wg sync.WaitGroup
	var mu sync.Mutex
	done := 0
	for n, i := range startOrder(cells) {
		if running <- struct{}{}; ctx.Err() != nil {
			break
		}
		wg.Go(func() {
			defer func() { <-running }()
			if r := s.runCell(ctx, cells[i]); ctx.Err() == nil { // otherwise the program was killed
				mu.Lock()
				defer mu.Unlock()
				results[i] = r
				done++
				s.Progress(Progress{Done: done, Planned: len(cells), Cell: &results[i]})
			}
		})
		if n+1 < len(cells) {
			select {
			case <-time.After(gap):
			case <-ctx.Done():
			}
		}
	}
	wg.Wait()
	s.result.Cells = slices.DeleteFunc(results, func(r CellResult) bool { return r.Outcome == "" })
}

// startOrder returns the indexes of the cells, first those that wait for a heartbeat or for a leader.
func startOrder(cells []Cell) []int {
	var slow, others []int
	for i, c := range cells {
		if c.Fault == faultRebalance || c.Fault == faultOutage {
			slow = append(slow, i)
		} else {
			others = append(others, i)
		}
	}
	return append(slow, others...)
}

// Limits of the number of runs at a time. A real cluster serves them all.
const (
	maxParallel         = 32
	maxParallelUpstream = 8
)

// faultWait is about how long a program waits because of a fault: for a timeout, a retry or a restart.
const faultWait = 3 * time.Second

// parallelism returns how many cells run at a time, and the time between two starts. Programs mostly wait, so it is as many as
// keep the processors busy. The gap spreads their starts, in which they use most of their CPU time.
func (s *sweep) parallelism(processors int) (runs int, gap time.Duration) {
	if s.Parallel > 0 {
		return s.Parallel, 0
	}
	cpu := max(s.cost.CPU, time.Millisecond)
	if s.serves {
		cpu *= 2 // it starts twice
	}
	length := time.Duration(s.result.BaselineSeconds*float64(time.Second)) + faultWait
	runs = max(processors, min(maxParallel, int(length*time.Duration(processors)/cpu)))
	if s.load.Upstream {
		runs = min(runs, max(processors, maxParallelUpstream))
	}
	if s.Memory > 0 && s.cost.Memory > 0 {
		runs = min(runs, int(max(1, s.Memory/s.cost.Memory)))
	}
	return runs, min(s.cost.CPU/time.Duration(processors), length/time.Duration(runs))
}

// maxTries is how often a cell of a program that ends is run if its fault does not fire, because a program may group its
// records into different batches in each run.
const maxTries = 3

// runCell runs the program with the fault of a cell. If a comparison breaks the cell, it runs once more.
func (s *sweep) runCell(ctx context.Context, c Cell) CellResult {
	r := s.tryCell(ctx, c)
	for try := 1; try < maxTries && r.Outcome == NotReached && !s.serves && ctx.Err() == nil; try++ {
		r = s.tryCell(ctx, c)
	}
	if r.Breaks && r.compared && r.Outcome != Hung && ctx.Err() == nil {
		again := s.tryCell(ctx, c)
		r.BrokeAgain, r.Seconds = new(again.Breaks), r.Seconds+again.Seconds
	}
	return r
}

func (s *sweep) tryCell(ctx context.Context, c Cell) CellResult {
	began := time.Now()
	r := s.newRun(ctx, c, s.Start)
	defer r.close()
	result := CellResult{Cell: c, Outcome: CouldNotRun}
	if r.err == nil {
		r.env = append(r.env, "FENCEPOST_CELL="+c.Name())
		if s.serves {
			r.serveCell()
			r.judgeService(&result)
		} else {
			r.runToEnd()
			r.judgeEnded(&result)
		}
		result.Output, result.FirstOutput, result.Events = r.output.String(), r.firstOutput, r.Trace.Events()
	}
	if result.Outcome == CouldNotRun && r.err != nil {
		result.Problems = []Problem{{Outcome: CouldNotRun, Text: r.err.Error()}}
	}
	result.Seconds = time.Since(began).Seconds()
	result.finish(s.Allow)
	return result
}
