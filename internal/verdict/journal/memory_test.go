package journal

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/fixture"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// TestMemoryOfFullHistory checks the limits that docs/verdict.md states. Each batch is rejected, so the history can forget none, and the
// log takes no memory.
func TestMemoryOfFullHistory(t *testing.T) {
	tier.Need(t, tier.Full)
	if fixture.RaceEnabled() {
		t.Skip("too slow with the race detector, which has nothing to find in one goroutine")
	}
	const maxHistory, maxVerdict = 150e6, 800e6
	for _, size := range []int{1, 1000} {
		t.Run(fmt.Sprint("batches of ", size), func(t *testing.T) {
			s := newSetup(t, Options{}, "error NOT_LEADER_OR_FOLLOWER before produce times=all")
			client, values, before := s.peer("service"), make([]string, size), liveHeap()
			for n := 0; n < 2*DefaultHistorySize; n += size {
				for i := range values {
					values[i] = fmt.Sprint("order-", n+i)
				}
				client.send(plain(values...))
			}
			history := liveHeap() - before
			t.Logf("the history takes %d MB", history/1e6)
			if history > maxHistory {
				t.Errorf("want at most %.0f MB", maxHistory/1e6)
			}
			fixture.CheckAllocated(t, maxVerdict, func() {
				if v := s.verdict(); len(v.Limits) == 0 {
					t.Errorf("the history is not full: %v", v)
				}
			})
		})
	}
}

func liveHeap() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}
