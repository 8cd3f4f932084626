package virtual

import (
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

	waited  time.Duration
	lastHit int64 // at the end of the last period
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
	if faults == nil || w.waited >= maxRealLimits*w.period {
		return false
	}
	earlier := w.lastHit
	w.lastHit = faults.LastHit.Load()
	return w.lastHit != earlier
}
