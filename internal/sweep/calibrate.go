package sweep

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/runner"
	"github.com/fencepostmq/fencepost/internal/sweep/program/panics"
)

// A calibrator runs a program without faults.
type calibrator struct {
	at         play.Setting
	serially   bool
	checksJars bool                       // see withCommand
	recorded   func(*recording.Recording) // may be nil
	notice     func(string)
	// uncommitted gets the run for play.Setting.Uncommitted. All calibrators of a session share it.
	uncommitted *atomic.Pointer[recording.Recording]
	// newHeadStart is nil if nothing may begin early. Then so is head.
	newHeadStart func() *headStart
	head         *headStart
	// playRun is Runner.Play, unless a test replays saved runs.
	playRun func(context.Context, runner.Run) (*recording.Recording, error)
}

// runWithBackground is run. If the program may write without input, it finds what that is, and begins again.
func (c calibrator) runWithBackground(ctx context.Context) (*baseline.Baseline, error) {
	b, err := c.run(ctx)
	isSuspect := errors.Is(err, play.ErrNeverQuiet) || err == nil && b.HasUnnamedOutputs
	if !isSuspect || !c.at.Spec.MayHaveBackground() || ctx.Err() != nil {
		return b, err
	}
	c.notice("running the program without input, to see what it writes on its own")
	s, background := *c.at.Spec, &compare.Background{}
	learned, idle, errIdle := c.learn(ctx, play.Idle)
	switch {
	case errIdle == nil:
		s.Topics, background = learned.Topics, cmp.Or(idle.Survey.Background, background)
	case ctx.Err() != nil: // after any other error, the program may only be unable to be idle
		return nil, errIdle
	}
	if !background.Exists() && !errors.Is(err, play.ErrWritesEarly) {
		return b, err
	}
	s.Background, c.at.Spec = background, &s
	again, errAgain := c.run(ctx)
	switch {
	case errAgain != nil && err == nil && ctx.Err() == nil:
		return b, nil
	case errAgain != nil && background.Exists():
		errAgain = fmt.Errorf("%s\n%w", baseline.BackgroundText(background.Sinks), errAgain)
	}
	return again, errAgain
}

// run returns an error if the program fails without faults, because it would fail in every cell.
func (c calibrator) run(ctx context.Context) (*baseline.Baseline, error) {
	s := c.at.Spec
	if c.newHeadStart != nil {
		c.head = c.newHeadStart()
		defer context.AfterFunc(ctx, c.head.abandon)()
		defer c.head.abandonUnconfirmed()
	}
	if s.RequestFile != nil {
		return c.calibrateRequests(ctx)
	}
	if s.LearnsReadiness() {
		learned, _, err := c.learn(ctx, play.FindHabits)
		if err != nil {
			return nil, err
		}
		if s, err = learned.WithReaderFirst(); err != nil {
			return nil, err
		}
		c.at.Spec = s
	}
	if s.MayServe() {
		if b, err := c.calibrateService(ctx); !errors.Is(err, errEnds) {
			return b, err
		}
		c.head.close()
	}
	c.at.Baseline = &baseline.Baseline{Spec: s, Program: spec.Ends}
	a, b, err := c.playToEnd(ctx)
	if err == nil && c.checksJars && c.at.Tuning.HasExtractedJar() {
		err = c.compareExtracted(ctx, a, b)
	}
	if err != nil {
		return nil, err
	}
	return baseline.Calibrate(s, spec.Ends, a, b)
}

// playToEnd returns the same run twice if no second one is needed.
func (c calibrator) playToEnd(ctx context.Context) (a, b *recording.Recording, err error) {
	if c.at.Spec.Managed() {
		return c.playTwo(ctx, play.EndsWithoutFaults, play.EndsWithoutFaults)
	}
	a, err = c.withCommand().play(ctx, play.EndsWithoutFaults, trial.Trial{})
	if err != nil || a.Survey.Criteria.Identity.Empty() {
		return a, a, err
	}
	b, err = c.play(ctx, play.EndsWithoutFaults, trial.Trial{})
	return a, b, err
}

func (c calibrator) play(ctx context.Context, script *play.Script, t trial.Trial) (_ *recording.Recording, err error) {
	defer func() {
		if err != nil && c.at.KeepsCommand {
			err = commandError{err}
		}
	}()
	t.Purpose, c.at.Uncommitted = trial.Learn, c.uncommitted.Load()
	r, err := c.playRun(ctx, runner.Run{At: c.at, Script: script, Trial: t})
	switch {
	case ctx.Err() != nil:
		return r, &InterruptedError{phrase.WithOutput("interrupted before the first cell", r.Output), ctx.Err()}
	case err != nil:
		return r, err
	}
	c.record(r)
	if baseline.HasWaitedInVain(r, c.at.Spec.Timers) {
		c.uncommitted.Store(r)
	}
	if c.at.Baseline.Program == spec.Ends {
		return r, nil
	}
	return r, play.FailureOf(c.at.Spec, r)
}

func (c calibrator) record(r *recording.Recording) {
	if c.recorded != nil {
		c.recorded(r)
	}
}

// An InterruptedError is the error of a sweep whose context has ended before the first cell. Its text has the output of the program.
type InterruptedError struct{ text, cause error }

func (e *InterruptedError) Error() string { return e.text.Error() }

func (e *InterruptedError) Unwrap() error { return e.cause }

// playTwo runs the program twice. The runs are at the same time if cells will be, because that shows a shared directory or port.
func (c calibrator) playTwo(ctx context.Context, first, second *play.Script) (a, b *recording.Recording, err error) {
	var errB error
	var wg sync.WaitGroup
	playSecond := func() {
		defer panics.Catch(ctx, &errB)
		quiet := c
		quiet.at.Waiting = nil
		// Other generated ids and another order of the partitions reveal the columns that cannot be compared, such as ids and running totals.
		b, errB = quiet.play(ctx, second, trial.Trial{OtherIDs: c.at.Spec.HasDatabase()})
	}
	if !c.serially {
		wg.Go(playSecond)
	}
	if a, err = c.withCommand().play(ctx, first, trial.Trial{}); c.serially && (err != nil || a.Ending == recording.Exited) {
		return a, a, err
	} else if c.serially {
		playSecond()
	}
	wg.Wait()
	switch {
	case err != nil && (errB != nil || ctx.Err() != nil), err == nil && errB == nil:
		return a, b, err
	case ctx.Err() != nil:
		return a, b, errB
	case hasHungInBoth(err, b), hasHungInBoth(errB, a):
		return a, b, cmp.Or(err, errB)
	}
	err = fmt.Errorf("%w\nonly one of two runs failed: if they share a port or a directory, use {port} and {dir}, or --parallel 1; %s", errors.Join(err, errB), phrase.See("two-runs-disagree"))
	return a, b, baseline.SharedStateError{Err: err}
}

// hasHungInBoth reports whether one run has failed because the program stopped reading, and the other has not finished its input either.
// A run that gets all records in one Fetch has nothing left to read, so it has no error.
func hasHungInBoth(err error, other *recording.Recording) bool {
	_, hasStopped := errors.AsType[play.StuckError](err)
	return hasStopped && len(other.Fed) > 0 && !recording.ProgressOf(other).IsCommitted(len(other.Fed)-1)
}

// learn plays a script that calls learnHabits, and returns the program with what that has shown. A consumer may take minutes to notice a topic
// that appears after its start. So the topics that the program asks for are created, and the script is played again.
func (c calibrator) learn(ctx context.Context, script *play.Script) (*spec.Spec, *recording.Recording, error) {
	s := *c.at.Spec
	for {
		c.at.Spec, c.at.Baseline = &s, &baseline.Baseline{Spec: &s, Program: s.PresumedKind()}
		r, err := c.withCommand().play(ctx, script, trial.Trial{})
		if err != nil {
			return nil, nil, err
		}
		if len(r.Survey.Unknown) == 0 || s.Topics != nil {
			s.Habits = r.Survey.Habits
			return &s, r, nil
		}
		s.Topics = r.Survey.Unknown
		c.notice(fmt.Sprintf("each run creates %s, which the program asks for; to choose the partitions, use --topic", phrase.TopicList(s.Topics)))
	}
}
