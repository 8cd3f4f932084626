package sweep

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

// TestRunThatFails has --effects fail at the end of a run.
func TestRunThatFails(t *testing.T) {
	for _, c := range []struct {
		fault   string
		reached bool
		want    Outcome
	}{
		{faultPause, true, Undecided},
		{faultPause, false, NotReached},
		{faultKill, true, CouldNotRun},
	} {
		rec := &Recording{Cell: newCell("fetch", after, c.fault, first, ""), Reached: c.reached, Error: "--effects ended with exit code 5"}
		r := Judge(rec, &Baseline{Service: true}, Excuses{})
		if r.Outcome != c.want || r.Breaks != (c.want == CouldNotRun) || !strings.Contains(r.Report+r.Note, rec.Error) {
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
			s := scheduler{at: Setting{Start: func(stage.Launch) (Broker, error) {
				runs++
				return nil, c.err
			}}}
			r, _, err := s.try(t.Context(), &Baseline{Spec: &Spec{members: new(Program).readMembers()}}, Trial{Cell: newCell("start", before, faultBacklog, first, ""), fault: backlogFault})
			if err != nil || r.Outcome != CouldNotRun || runs != c.runs {
				t.Errorf("got %q and error %v after %d runs, want %q after %d", r.Outcome, err, runs, CouldNotRun, c.runs)
			}
		})
	}
}
