package schedule

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/baseline"
	"github.com/fencepostmq/fencepost/internal/sweep/compare"
	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/model/trial"
	"github.com/fencepostmq/fencepost/internal/sweep/play"
	"github.com/fencepostmq/fencepost/internal/sweep/play/runner"
)

// controls are the runs without faults that cells ask for, and share.
type controls struct {
	mu    sync.Mutex
	tries map[string][]*runner.Pending // by the baseline, the script, the input and the wait
}

// beginControl queues a control, unless another cell has. A control that has failed is played again, up to maxTries times.
func (s *Scheduler) beginControl(run runner.Run) *runner.Pending {
	run.Trial.Purpose = trial.Control
	// A baseline has the same Run as its guess, so the controls of the head start count.
	c, key := s.controls, fmt.Sprintln(run.At.Baseline.Run, run.Trial.InputEnd, run.Trial.LeftOut, run.Trial.Pair, run.At.Spec.Wait, fmt.Sprintf("%p", run.Script))
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := len(c.tries[key]); n > 0 {
		if last := c.tries[key][n-1]; !last.HasFailed() || n == maxTries {
			return last
		}
	}
	next := s.Runner.Begin(s.ctx, run)
	c.tries[key] = append(c.tries[key], next)
	return next
}

// control returns the outputs of a run without faults, or nil if it fails.
func (s *Scheduler) control(run runner.Run) compare.Run {
	r := s.recordControl(run)
	if r == nil {
		return nil
	}
	return r.Outputs
}

// recordControl returns nil if the run fails.
func (s *Scheduler) recordControl(run runner.Run) *recording.Recording {
	run.Check = func(r *recording.Recording) error {
		if r.Ending != recording.Completed {
			return errors.New("the control has not completed")
		}
		return nil
	}
	r, err := s.beginControl(run).Wait()
	if err != nil {
		return nil
	}
	return r
}

// heldBack returns how many records a service leaves unwritten without faults, if its input lacks the last one.
// For example, a consumer writes 15 records in batches of 5, so no other run without faults shows that it needs full batches.
func (s *Scheduler) heldBack(b *baseline.Baseline) int {
	end := b.BeforeLastOutput()
	if end == 0 {
		return 0
	}
	r := s.recordControl(s.runOf(b, play.BatchControl, trial.Trial{InputEnd: end}))
	if r == nil || r.Outputs == nil {
		return 0
	}
	return b.CountWaiting(recording.ProgressOf(r))
}

// lateOutputs plays a service without faults, as with a longer --wait. It returns nil if that fails.
func (s *Scheduler) lateOutputs(b *baseline.Baseline, wait time.Duration) *recording.Late {
	patient := *b
	patient.Spec = new(*b.Spec)
	patient.Spec.Wait, patient.Spec.Timers.Late = wait, wait
	outputs := s.control(s.runOf(&patient, play.WholeControl, trial.Trial{}))
	if outputs == nil {
		return nil
	}
	return &recording.Late{Wait: wait, Outputs: outputs}
}
