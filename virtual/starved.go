package virtual

import (
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/ended"
)

// This file keeps a busy machine from excusing an error. In real time, a function that gives up at once may seem to have waited.

const (
	pulseInterval = 10 * time.Millisecond
	// longestPulse is the gap between two pulses from which the process counts as not running.
	longestPulse = 100 * time.Millisecond
)

// A gap is a time in which this process did not run.
type gap struct{ from, to time.Time }

// watchForGaps returns a function that ends the watch.
func watchForGaps() (stop func() []gap) {
	done, found := make(chan struct{}), make(chan []gap)
	last := time.Now()
	go func() {
		var gaps []gap
		pulse := time.NewTicker(pulseInterval)
		defer pulse.Stop()
		for isDone := false; !isDone; {
			select {
			case <-pulse.C:
			case <-done:
				isDone = true
			}
			now := time.Now()
			if now.Sub(last) > longestPulse {
				gaps = append(gaps, gap{last, now})
			}
			last = now
		}
		found <- gaps
	}()
	return func() []gap {
		close(done)
		return <-found
	}
}

// wasStarved reports whether the function has not waited long enough since the fault, if the gaps don't count.
func (r *result) wasStarved() bool {
	fired := r.reaction.FiredAt
	waited := r.returnedAt.Sub(fired)
	for _, g := range r.gaps {
		waited -= max(0, min(g.to.Sub(fired), g.to.Sub(g.from)))
	}
	return waited < ended.Patience
}

// playConfirmed is play, with a second run if only real time excuses the function's error.
func (r run) playConfirmed(t *testing.T) (*result, error) {
	first, err := r.play(t)
	if err != nil || !r.realTime {
		return first, err
	}
	if d, _, _ := first.decide(*r.cell); !d.HasOnlyWaited {
		return first, nil
	}
	second, err := r.play(t)
	if err == nil {
		second.isWaitUnproven = first.wasStarved() && second.wasStarved()
	}
	return second, err
}
