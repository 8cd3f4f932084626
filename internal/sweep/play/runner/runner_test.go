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
		var left time.Duration
		run.Timeout, run.At.AwaitHold = time.Second, func(ctx context.Context) {
			deadline, _ := ctx.Deadline()
			left = time.Until(deadline)
		}
		if _, err := r.Play(ctx, run); left != time.Second {
			t.Errorf("the second run has %v left at its start, and ends with %v", left, err)
		}
	})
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
