package sweep

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/pace"
	"github.com/fencepostmq/fencepost/internal/sweep/stage"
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
func Single(ctx context.Context, o Options, start func(stage.Launch) (Broker, error), stdout, stderr io.Writer) (*SingleResult, error) {
	s, err := openSession(ctx, o)
	if s != nil {
		defer s.close()
	}
	if err != nil {
		return nil, err
	}
	defer s.outside(ctx) // gives its notes as notices
	at := Setting{Spec: s.spec, Baseline: &Baseline{Spec: s.spec, Service: o.mayServe()}, Start: start, Single: true, Stdout: stdout, Stderr: stderr}
	r, err := Play(ctx, at, Trial{fault: once})
	if r.Teardown != "" {
		s.notice(r.Teardown)
	}
	for _, note := range s.spec.brokers.notes() {
		s.notice(note.Text)
	}
	switch {
	case err != nil:
		return nil, s.redacted(err)
	case r.Ending == Crashing:
		return nil, fmt.Errorf("the program exits again and again, last with exit code %d", r.ExitCode)
	case r.Ending == TimedOut && o.mayServe():
		return nil, fmt.Errorf("the program was not done within --timeout %s; %s", s.spec.timeout(at.Baseline), r.Detail)
	}
	result := &SingleResult{ExitCode: r.ExitCode, Restarts: r.Restarts, Input: s.spec.input.Len()}
	if result.Input == 0 || ctx.Err() != nil {
		return result, nil
	}
	err = s.judgeSingle(ctx, r, result)
	result.redact(s.secrets())
	return result, err
}

func (s *session) judgeSingle(ctx context.Context, r *Recording, result *SingleResult) error {
	x := s.spec.input.Index
	t, hasAmounts := x.Trace(r.Outputs), len(s.spec.aggregates) > 0 || r.Reached && len(s.spec.specs) > 0
	if result.Whole = t.One == result.Input && !hasAmounts; result.Whole {
		return nil
	}
	if !r.Reached {
		if len(t.None) > 0 && !hasAmounts {
			result.Note = fmt.Sprintf("no output names %d of the %s: %s; no fault fired, so the program probably filters them out or rejects them",
				len(t.None), text.Plural(result.Input, "input record"), recordsText(x, &compare.Finding{Records: len(t.None), Subjects: t.None}))
		}
		return nil
	}
	s.notice("running the program without faults, to compare its outputs")
	b, err := s.calibrateWith(ctx, s.spec)
	if isBypass(err) {
		return err
	} else if err != nil {
		result.Note = "the outputs cannot be compared: " + err.Error()
		return ctx.Err()
	}
	findings := b.Reference.Compare(r.Outputs)
	result.Problems, result.Compared, result.Whole = explain(&CellResult{}, r, b, once, findings, nil), true, len(findings) == 0
	for i, p := range result.Problems {
		if p.isTrace {
			result.Problems[i].Advice = "a sweep finds out whether that is only a log"
		}
	}
	return nil
}

// once is the script of a single run. Its faults are the user's rules.
var once = &Fault{Goal: pace.AnyOutputs, Script: func(p *player) {
	s := p.stage
	switch {
	case p.spec.Service:
		p.beginSurvey()
		p.feedWaves(2)
		p.awaitGoal(pace.Idle)
		p.finish()
	case p.spec.mayServe(): // it may end as soon as it has read what is there
		s.Input.FeedRest()
		p.beginSurvey()
		p.checkBeginning()
		p.finish()
	default:
		p.runToEnd()
	}
	switch {
	case !p.failed() && p.spec.mayServe():
		p.rec.ExitCode = 0 // of a process that was started again
	case p.hasEnded(Exited):
		p.lookLast()
	case s.Context().Err() != nil && len(s.Reader.Lives()) > 0:
		s.Recover() //nolint:errcheck // the user has interrupted the run
		p.stop(stopDone)
		if p.broker.Finish(s.Context()); !p.spec.mayServe() {
			p.rec.ExitCode = s.Reader.ExitCode()
		}
	}
	p.rec.Reached = s.Kafka.Fired() > 0
}}

// checkBeginning fails the run if the program has begun to read after all of its input.
func (p *player) checkBeginning() {
	if p.failed() {
		return
	}
	s := p.stage
	state := s.Kafka.Trace.State()
	if state.IsShareConsumer() { // its requests have no offsets
		got := func(v *stage.Snapshot) bool {
			return slices.ContainsFunc(s.Input.Locations(), func(at stage.Location) bool { return v.Inputs[at.Partition].Delivered != nil })
		}
		if v := p.awaitFor(p.spec.Timers.Lost, got); !got(v) {
			s.Fail(errors.New("the program began to read after its input: use --service to feed it once it reads, or " + shareEarliest))
		}
		return
	}
	for partition, end := range s.Input.Ends() {
		if state.Current(1).Positions[partition].First < end {
			return
		}
	}
	if p.rec.Restarts == 0 {
		s.Fail(errors.New("the program began to read after its input: set auto.offset.reset=earliest, or use --service to feed it once it reads"))
	}
}
