package schedule

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/faults"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/runner"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/report/result"
)

// TestRunThatFails has --effects fail at the end of a run.
func TestRunThatFails(t *testing.T) {
	for _, c := range []struct {
		fault   string
		reached bool
		want    cell.Outcome
	}{
		{cell.Pause, true, cell.Undecided},
		{cell.Pause, false, cell.NotReached},
		{cell.Kill, true, cell.CouldNotRun},
	} {
		rec := &recording.Recording{Cell: cell.New("fetch", cell.After, c.fault, cell.First, ""), Reached: c.reached, Error: "--effects ended with exit code 5"}
		r := result.Judge(rec, &baseline.Baseline{Spec: &spec.Spec{}, Program: spec.Service}, result.Policy{})
		if r.Outcome != c.want || r.Breaks != (c.want == cell.CouldNotRun) || !strings.Contains(r.Report+r.Note, rec.Error) {
			t.Errorf("%s, reached=%v: got %s, breaks=%v: %s", c.fault, c.reached, r.Outcome, r.Breaks, r.Report)
		}
	}
}

func TestCellThatCannotRun(t *testing.T) {
	for name, c := range map[string]struct {
		err  error
		runs int
	}{
		"after a timeout it runs once more": {fmt.Errorf("cannot write: %w", context.DeadlineExceeded), 2},
		"after another error it does not":   {errors.New("no such file"), 1},
	} {
		t.Run(name, func(t *testing.T) {
			runs := 0
			one, ctx := runner.New(t.Context(), 1, nil)
			s := New(ctx, Config{Runner: one, At: play.Setting{Start: func(stage.Launch) (play.Broker, error) {
				runs++
				return nil, c.err
			}}})
			r, _ := s.judge(ctx, &baseline.Baseline{Spec: &spec.Spec{Members: []spec.Member{{}}}}, trial.Trial{Cell: cell.New("start", cell.Before, faults.FaultBacklog, cell.First, "")})
			if err := one.Fatal(); err != nil || r.Outcome != cell.CouldNotRun || runs != c.runs {
				t.Errorf("got %q and error %v after %d runs, want %q after %d", r.Outcome, err, runs, cell.CouldNotRun, c.runs)
			}
		})
	}
}
