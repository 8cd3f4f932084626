package kafkatest

import (
	"runtime"
	"runtime/debug"
	"slices"
	"testing"
)

// Allocated returns how many bytes the whole process allocates while f runs.
func Allocated(f func()) int64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return int64(after.TotalAlloc - before.TotalAlloc)
}

// CheckAllocated fails the test if the process allocates more than limit bytes while f
// runs. The race detector makes sync.Pool drop items and growing buffers take twice
// their size, so under it the limit is three times as high.
func CheckAllocated(t *testing.T, limit int64, f func()) {
	t.Helper()
	if RaceEnabled() {
		limit *= 3
	}
	got := Allocated(f)
	t.Logf("allocated %d kB of %d kB", got>>10, limit>>10)
	if got > limit {
		t.Errorf("allocated %d kB, want at most %d kB", got>>10, limit>>10)
	}
}

// RaceEnabled reports whether the test was built with the race detector.
func RaceEnabled() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}
