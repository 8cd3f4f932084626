package sweep

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

// A calibrator runs a program without faults.
type calibrator struct {
	at       Setting
	serially bool
	recorded func(*Recording) // may be nil
	notice   func(string)
}

// run returns an error if the program fails without faults, because it would fail in every cell.
func (c calibrator) run(ctx context.Context) (*Baseline, error) {
	s := c.at.Spec
	if s.requests != nil {
		return c.calibrateRequests(ctx)
	}
	if s.isApplication() {
		learned, _, err := c.learn(ctx, findHabits)
		if err != nil {
			return nil, err
		}
		if s, err = learned.withReaderFirst(); err != nil {
			return nil, err
		}
		c.at.Spec = s
	}
	if s.mayServe() {
		c.at.Baseline = &Baseline{Spec: s, Service: true}
		a, b, err := c.playTwo(ctx, inWaves, atOnce)
		ends := func(r *Recording) bool { return r.Ending == Exited && failureOf(s, r) == nil }
		switch {
		case ctx.Err() == nil && !isBypass(err) && (ends(a) || ends(b)):
		case err != nil:
			return nil, err
		default:
			return c.calibrateService(ctx, a, b)
		}
	}
	c.at.Baseline = &Baseline{Spec: s}
	if s.Managed() {
		a, b, err := c.playTwo(ctx, endsWithoutFaults, endsWithoutFaults)
		if err != nil {
			return nil, err
		}
		return Calibrate(s, false, a, b)
	}
	a, err := c.play(ctx, Trial{fault: endsWithoutFaults})
	b := a
	if err == nil && !a.Survey.Criteria.Identity.Empty() {
		b, err = c.play(ctx, Trial{fault: endsWithoutFaults})
	}
	if err != nil {
		return nil, err
	}
	return Calibrate(s, false, a, b)
}

// calibrateService runs a service a third time if it has dependencies, to find their points.
func (c calibrator) calibrateService(ctx context.Context, a, b *Recording) (*Baseline, error) {
	s := c.at.Spec
	base, err := Calibrate(s, true, a, b)
	if err != nil || len(s.specs) == 0 || s.input.Len() == 0 {
		return base, err
	}
	c.at.Baseline = base
	r, err := c.play(ctx, Trial{fault: findPoints})
	if err != nil {
		return nil, err
	}
	for i, calls := range r.Survey.Calls {
		if calls.Dependency != stage.RegistryVariable {
			base.Load.Calls[i].Points, base.Load.Calls[i].Record = calls.Points, calls.Record
		}
	}
	return base, nil
}

func (c calibrator) play(ctx context.Context, t Trial) (*Recording, error) {
	r, err := Play(ctx, c.at, t)
	switch {
	case ctx.Err() != nil:
		return r, &InterruptedError{stage.WithOutput("interrupted before the first cell", r.Output), ctx.Err()}
	case err != nil:
		return r, err
	case c.recorded != nil:
		c.recorded(r)
	}
	if !c.at.Baseline.Service {
		return r, nil
	}
	return r, failureOf(c.at.Spec, r)
}

// An InterruptedError is the error of a sweep whose context has ended before the first cell. Its text has the output of the program.
type InterruptedError struct{ text, cause error }

func (e *InterruptedError) Error() string { return e.text.Error() }

func (e *InterruptedError) Unwrap() error { return e.cause }

// playTwo runs the program twice. The runs are at the same time if cells will be, because that shows a shared directory or port.
func (c calibrator) playTwo(ctx context.Context, first, second *Fault) (a, b *Recording, err error) {
	var errB error
	var wg sync.WaitGroup
	playSecond := func() {
		quiet := c
		quiet.at.Waiting = nil
		b, errB = quiet.play(ctx, Trial{fault: second, otherIDs: c.at.Spec.hasDatabase()})
	}
	if !c.serially {
		wg.Go(playSecond)
	}
	if a, err = c.play(ctx, Trial{fault: first}); c.serially && (err != nil || a.Ending == Exited) {
		return a, a, err
	} else if c.serially {
		playSecond()
	}
	wg.Wait()
	switch {
	case isBypass(errB):
		return a, b, errB
	case isBypass(err), err != nil && (errB != nil || ctx.Err() != nil), err == nil && errB == nil:
		return a, b, err
	case ctx.Err() != nil:
		return a, b, errB
	}
	return a, b, fmt.Errorf("%w\nonly one of two runs failed: if they share a port or a directory, use {port} and {dir}, or --parallel 1; %s", errors.Join(err, errB), See("two-runs-disagree"))
}
