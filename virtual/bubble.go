package virtual

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// inBubble calls f in virtual time, and reports whether goroutines were left behind. If f takes more real time than limit, it returns an
// error and abandons f, because nothing outside a bubble can stop it.
func inBubble(t *testing.T, limit time.Duration, f func()) (leaked bool, err error) {
	ended := make(chan any, 1)
	var abandoned atomic.Bool
	go func() {
		defer func() { ended <- recover() }()
		synctest.Test(t, func(*testing.T) {
			f()
			if abandoned.Load() {
				select {} // a return would report to t, which may have ended
			}
		})
	}()
	select {
	case panicked := <-ended:
		if panicked == nil {
			return false, nil
		}
		if strings.HasPrefix(fmt.Sprint(panicked), "deadlock:") { // synctest does not export the type
			return true, nil
		}
		return false, fmt.Errorf("virtual time did not start: %v", panicked)
	case <-time.After(limit):
		abandoned.Store(true)
		return false, fmt.Errorf(`the function did not return within %s of real time. Virtual time passes only while all goroutines wait for timers or channels
  if it retries for ever without a pause: return an error that no retry cures, and stop when the context ends
  if it waits for a mutex, as franz-go can with several brokers: run go test -tags synctests
  if it uses the network: connect with b.Dial, or use fencepost.Sweep`, limit)
	}
}
