package runner

import (
	"context"
	"fmt"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
)

// slowRun is alive for a minute, and then fails with an error.
func slowRun(began func(), err error) Run {
	s := &spec.Spec{Members: []spec.Member{{}}}
	return Run{Script: &play.Script{}, At: play.Setting{Spec: s, Baseline: &baseline.Baseline{Spec: s}, Start: func(stage.Launch) (play.Broker, error) {
		began()
		<-time.After(time.Minute)
		return nil, err
	}}}
}

func TestQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, ctx := New(t.Context(), 1, nil)
		stopped, stop := context.WithCancel(ctx)
		first, minutes := time.Now(), []float64{-1, -1, -1, -1, -1}
		for i, ctx := range []context.Context{ctx, stopped, ctx, ctx, ctx} {
			r.Begin(ctx, slowRun(func() { minutes[i] = time.Since(first).Minutes() }, io.EOF))
		}
		stop()
		<-time.After(90 * time.Second)
		r.SetLimit(2)
		r.AwaitIdle()
		if want := []float64{0, -1, 1, 1.5, 2}; !slices.Equal(minutes, want) {
			t.Errorf("the runs have begun after %v minutes, want %v", minutes, want)
		}
	})
}

func TestTimeoutBeginsAtAdmission(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, ctx := New(t.Context(), 1, nil)
		run := slowRun(func() {}, io.EOF)
		r.Begin(ctx, run)
		first, parent := time.Now(), &limitedContext{Context: ctx}
		run.Timeout = time.Second
		if _, err := r.Play(parent, run); parent.limitedAt.Sub(first) != time.Minute {
			t.Errorf("the timeout of the second run begins after %v, and the run ends with %v", parent.limitedAt.Sub(first), err)
		}
	})
}

// A limitedContext notices when a context with a timeout is derived from it, because that asks for its deadline.
type limitedContext struct {
	context.Context
	limitedAt time.Time
}

func (c *limitedContext) Deadline() (time.Time, bool) {
	c.limitedAt = time.Now()
	return c.Context.Deadline()
}

func TestFatalError(t *testing.T) {
	missed, bypass := &play.MissedKillError{}, &dependency.BypassError{}
	hinted := fmt.Errorf("a hint: %w", bypass)
	r, ctx := New(t.Context(), 1, nil)
	for i, step := range []struct{ err, want error }{
		{io.EOF, nil}, {missed, missed}, {bypass, bypass}, {missed, bypass}, {hinted, hinted}, {bypass, hinted},
	} {
		r.EndIfFatal(step.err)
		if r.Fatal() != step.want || (ctx.Err() == nil) != (step.want == nil) {
			t.Errorf("step %d: got %#v, want %#v; the context has %v", i, r.Fatal(), step.want, ctx.Err())
		}
	}
}

func TestRunThatHasTheMachine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, ctx := New(t.Context(), 4, nil)
		first, minutes := time.Now(), make([]float64, 5)
		for i := range minutes {
			run := slowRun(func() { minutes[i] = time.Since(first).Minutes() }, io.EOF)
			run.Trial.HasMachine = i == 2
			r.Begin(ctx, run)
		}
		r.AwaitIdle()
		if want := []float64{0, 0, 1, 2, 2}; !slices.Equal(minutes, want) {
			t.Errorf("the runs have begun after %v minutes, want %v", minutes, want)
		}
	})
}
