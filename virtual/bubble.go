package virtual

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

// inBubble calls f in virtual time, and returns the goroutines that were left behind. If f exceeds its limit, it returns an
// error and abandons f, because nothing outside a bubble can stop it.
func inBubble(t *testing.T, limit *watchdog, f func()) (left goroutines, err error) {
	bubble, ended := make(chan string, 1), make(chan any, 1)
	var abandoned atomic.Bool
	go func() {
		defer func() { ended <- recover() }()
		synctest.Test(t, func(*testing.T) {
			bubble <- ownBubble()
			f()
			if abandoned.Load() {
				select {} // a return would report to t, which may have ended
			}
		})
	}()
	panicked, hasEnded := limit.await(ended)
	switch {
	case !hasEnded:
		abandoned.Store(true)
		return nil, limit.failure(goroutinesOf(<-bubble))
	case panicked == nil:
		return nil, nil
	case strings.HasPrefix(fmt.Sprint(panicked), "deadlock:"): // synctest does not export the type
		return goroutinesOf(<-bubble), nil
	}
	return nil, fmt.Errorf("virtual time did not start: %v", panicked)
}
