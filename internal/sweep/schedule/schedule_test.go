package schedule

import (
	"errors"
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

// The lenient cell must not pass as "not reached" either.
func TestCellThatCannotRun(t *testing.T) {
	for _, fault := range []string{faults.FaultBacklog, cell.Pause} {
		runs := 0
		one, ctx := runner.New(t.Context(), 1, nil)
		b := &baseline.Baseline{Spec: &spec.Spec{Members: []spec.Member{{}}}, Program: spec.Service}
		s := New(ctx, Config{Runner: one, At: play.Setting{Baseline: b, Start: func(stage.Launch) (play.Broker, error) {
			runs++
			return nil, errors.New("too many open files")
		}}})
		r := s.RunCell(trial.Trial{Cell: cell.New("start", cell.Before, fault, cell.First, "")})
		if err := one.Fatal(); err != nil || r.Outcome != cell.CouldNotRun || runs != 2 {
			t.Errorf("%s: got %q and error %v after %d runs, want %q after 2", fault, r.Outcome, err, runs, cell.CouldNotRun)
		}
	}
}
