package virtual

import (
	"fmt"
	"runtime"
	"time"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/kafkatest"
)

// NoForcedGC turns off the two garbage collections with which [Sweep] empties each [sync.Pool] between two runs in virtual time.
// They are slow if the test has a large heap.
//
// Do not use it with sarama, or with other code that keeps channels or timers in a pool, because the test binary would crash.
func NoForcedGC() kafkatest.SweepOption {
	return func(s *cell.Settings[kafkatest.Option]) { s.NoForcedGC = true }
}

// slowGC is the time in collections from which a sweep names NoForcedGC.
const slowGC = 3 * time.Second

// pools empties each sync.Pool of the process, unless it is nil. sarama keeps channels in one. A channel that leaves
// its bubble crashes the process, and a channel from outside stops the time.
type pools struct{ spent time.Duration }

func (p *pools) empty() {
	if p == nil {
		return
	}
	began := time.Now()
	runtime.GC()
	runtime.GC() // a pool keeps its items for one more collection
	p.spent += time.Since(began)
}

// advice returns "" unless the collections have been slow.
func (p *pools) advice() string {
	if p == nil || p.spent < slowGC {
		return ""
	}
	return fmt.Sprintf("garbage collections between the runs took %s; virtual.NoForcedGC() turns them off, "+
		"which is safe unless a sync.Pool has channels or timers, as in sarama", p.spent.Round(time.Second))
}
