package commandtest

import (
	"context"
	"testing"
	"time"
)

// Timeout is how long a test waits for a client. It is long enough for a busy machine.
const Timeout = 5 * time.Minute

// Context returns a context that ends after Timeout.
func Context(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), Timeout)
	t.Cleanup(cancel)
	return ctx
}

// WaitUntil fails the test if a condition does not become true.
func WaitUntil(t testing.TB, condition string, holds func() bool) {
	t.Helper()
	ctx := Context(t)
	again := time.NewTicker(time.Millisecond)
	defer again.Stop()
	for !holds() {
		select {
		case <-again.C:
		case <-ctx.Done():
			t.Fatalf("timed out waiting until %s", condition)
		}
	}
}
