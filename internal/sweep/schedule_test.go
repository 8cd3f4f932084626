package sweep

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/fencepostmq/fencepost/internal/sweep/stage"
)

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
			s := scheduler{at: Setting{Spec: &Spec{}, Baseline: &Baseline{}, Start: func(stage.Launch) (Broker, error) {
				runs++
				return nil, c.err
			}}}
			r, _, err := s.try(t.Context(), Trial{Cell: newCell("start", before, faultBacklog, first, ""), fault: backlogFault})
			if err != nil || r.Outcome != CouldNotRun || runs != c.runs {
				t.Errorf("got %q and error %v after %d runs, want %q after %d", r.Outcome, err, runs, CouldNotRun, c.runs)
			}
		})
	}
}
