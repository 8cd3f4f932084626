package kafkatest

import (
	"os"
	"testing"
)

// IsFull reports whether the long variants of tests run, too. .ci/full asks for them.
func IsFull() bool { return os.Getenv("FENCEPOST_FULL") == "true" }

// SkipUnlessFull skips the long variant of a test.
func SkipUnlessFull(t testing.TB) {
	t.Helper()
	if !IsFull() {
		t.Skip("runs with FENCEPOST_FULL=true")
	}
}
