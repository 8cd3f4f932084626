package sweep

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A SingleResult is the result of a single run.
type SingleResult struct {
	ExitCode int       `json:"exit_code"` // of a program that ended by itself
	Restarts int       `json:"restarts"`
	Input    int       `json:"input"` // records
	Problems []Problem `json:"problems,omitempty"`
	Note     string    `json:"note,omitempty"`
	Compared bool      `json:"compared"` // with runs without faults
	Whole    bool      `json:"whole"`    // every input record has had its effect
}

// Single runs a program once, against the broker that start returns and with the fault rules of that broker. The program
// is fed, killed and started again as in a cell. When ctx ends, it gets SIGTERM.
//
// Only if a fault has fired and the outputs do not have each input record once does the program run again: twice, without faults,
// with brokers of Options.Start. Then the comparison tells a lost record from one that the program filters out.
func Single(ctx context.Context, o Options, start func(Launch) (Broker, error), stdout, stderr io.Writer) (*SingleResult, error) {
	s, err := newSweep(o)
	if err != nil {
		return nil, err
	}
	r := s.newRun(ctx, Cell{}, start)
	r.stdout, r.stderr = stdout, stderr
	r.runOnce()
	r.close()
	if r.err != nil {
		return nil, r.err
	}
	result := &SingleResult{ExitCode: r.exitCode, Restarts: r.restarts, Input: s.input.Len()}
	if result.Input == 0 || ctx.Err() != nil {
		return result, nil
	}
	t := s.input.Trace(r.outputs)
	if result.Whole = t.One == result.Input && len(s.aggregates) == 0; result.Whole {
		return result, nil
	}
	if r.fired() == 0 {
		if len(t.None) > 0 && len(s.aggregates) == 0 {
			result.Note = fmt.Sprintf("no output names %d of the %s (%s); no fault fired, so the program probably filters them out or rejects them",
				len(t.None), text.Plural(result.Input, "input record"), r.recordsText(&compare.Finding{Records: len(t.None), Subjects: t.None}))
		}
		return result, nil
	}
	s.Progress(Progress{Note: "running the program without faults, to compare its outputs"})
	s.repeated = true
	if err := s.calibrate(ctx); err != nil {
		result.Note = "the outputs cannot be compared: " + err.Error()
		return result, ctx.Err()
	}
	r.findings = s.reference.Compare(r.outputs)
	result.Problems, result.Compared, result.Whole = r.problems(), true, len(r.findings) == 0
	return result, nil
}

func (r *run) runOnce() {
	if r.err != nil {
		return
	}
	switch {
	case r.Service:
		r.begin()
		r.feedWaves(2)
		r.awaitFetched(r.Timers.Quiet)
		r.feedRest()
		r.finishAlone()
	case r.serves: // it may end as soon as it has read what is there
		r.setUp()
		r.feedRest()
		r.begin()
		r.checkBeginning()
		r.finishAlone()
	default:
		r.runToEnd()
	}
	switch {
	case r.err == nil && r.serves:
		r.exitCode = 0 // of a process that was started again
	case r.err == errEnded:
		r.err = nil
		r.broker.Finish(r.ctx)
		r.lookLast()
	case r.ctx.Err() != nil && r.current() != nil:
		r.err, r.ctx = nil, context.WithoutCancel(r.ctx)
		r.stop(stopDone)
		r.broker.Finish(r.ctx)
		if !r.serves {
			r.exitCode, _ = r.current().ExitCode()
		}
	case r.err == errGaveUp:
		r.err = fmt.Errorf("%w, last with exit code %d", r.err, r.exitCode)
	case r.err == errTimeout:
		r.err = fmt.Errorf("the program was not done within --timeout %s; %s", r.timeout(), r.busyWith())
	}
}

// checkBeginning fails the run if the program has begun to read after all of its input.
func (r *run) checkBeginning() {
	state := r.Trace.State()
	if state.IsShareConsumer() { // its requests have no offsets
		got := func(v *view) bool {
			return slices.ContainsFunc(r.written, func(at location) bool { return v.Inputs[at.TopicPartition].Delivered != nil })
		}
		if v := r.awaitFor(r.Timers.Lost, got); r.err == nil && !got(v) {
			r.fail(errors.New("the program began to read after its input: use --service to feed it once it reads, or " + shareEarliest))
		}
		return
	}
	for tp, end := range r.ends {
		if state.Inputs[tp].First < end {
			return
		}
	}
	if r.restarts == 0 {
		r.fail(errors.New("the program began to read after its input: set auto.offset.reset=earliest, or use --service to feed it once it reads"))
	}
}
