package virtual

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/fencepostmq/fencepost/internal/fault"
)

// A watchdog limits the real time of one run. It waits longer while the run retries through a fault and its virtual time passes.
// For example, a client with a backoff of 10 ms compresses its record 300 times in an outage of 3 s, which is slow on a busy machine.
// A client without a backoff stops the virtual time, so its retries do not count.
type watchdog struct {
	period time.Duration
	faults atomic.Pointer[fault.Injector] // nil until the broker runs

	waited   time.Duration
	lastHit  int64 // at the end of the last period
	retrying bool  // in the last period
}

// await returns the next value of ended, or false if the run has exceeded its limit.
func (w *watchdog) await(ended <-chan any) (value any, ok bool) {
	for {
		select {
		case value := <-ended:
			return value, true
		case <-time.After(w.period):
			if !w.extend() {
				return nil, false
			}
		}
	}
}

// extend ends a period, and reports whether the run gets another.
func (w *watchdog) extend() bool {
	w.waited += w.period
	faults := w.faults.Load()
	if faults == nil {
		return false
	}
	lastHit := faults.LastHit.Load()
	w.retrying, w.lastHit = lastHit != w.lastHit, lastHit
	return w.retrying && w.waited < maxRealLimits*w.period
}

// failure explains why the run with these goroutines has exceeded its limit.
func (w *watchdog) failure(all goroutines) error {
	const exceeded = "the run did not end within %s of real time\n%s"
	if w.retrying { // so the time passes, and no goroutine is to blame
		return fmt.Errorf(exceeded, w.waited,
			"the client was still retrying\nto do: send fewer or smaller records, raise its backoff, or leave the cell out with kafkatest.SweepSkip")
	}
	return fmt.Errorf(exceeded, w.waited, all.whyTimeStops())
}
