package sweep

import (
	"fmt"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play/runner"
)

// controls are the runs without faults that cells ask for, and share.
type controls struct {
	mu    sync.Mutex
	tries map[string][]*runner.Pending // by the baseline and the input
}

// beginControl queues a control, unless another cell has. A control that has failed is played again, up to maxTries times.
func (s *scheduler) beginControl(run runner.Run) *runner.Pending {
	run.Trial.Purpose = trial.Control
	// A baseline has the same Run as its guess, so the controls of the head start count.
	c, key := s.controls, fmt.Sprintln(run.At.Baseline.Run, run.Trial.InputEnd, run.Trial.LeftOut, run.Trial.Pair)
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := len(c.tries[key]); n > 0 {
		if last := c.tries[key][n-1]; !last.HasFailed() || n == maxTries {
			return last
		}
	}
	next := s.runner.Begin(s.ctx, run)
	c.tries[key] = append(c.tries[key], next)
	return next
}
