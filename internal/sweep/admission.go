package sweep

import (
	"context"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/pace"
)

// An admission admits runs to the machine. While that is crowded, a sweep has only one run that is still starting. So it never comes to a halt, and
// several sweeps share the processors. It is safe for concurrent use.
type admission struct {
	isCrowded func() bool // may be nil

	mu                sync.Mutex
	starting          int
	crowded, admitted time.Time // when that was last so
}

// A start shows in the load only after settling. So runs are admitted that far apart, for some time after the machine was crowded.
const (
	settling = 300 * time.Millisecond
	cautious = 5 * time.Second
)

// enter waits for room. The caller has to call started, at the latest when its run ends. Only the first call counts.
func (r *admission) enter(ctx context.Context) (started func()) {
	for !r.admits(ctx) {
		sleep(ctx, pace.SlowTick)
	}
	return sync.OnceFunc(func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.starting--
	})
}

func (r *admission) admits(ctx context.Context) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if ctx.Err() == nil && !r.isOpenLocked() {
		return false
	}
	r.starting, r.admitted = r.starting+1, time.Now()
	return true
}

// await returns when a run would be admitted.
func (r *admission) await(ctx context.Context) {
	for ctx.Err() == nil && !r.isOpen() {
		sleep(ctx, pace.SlowTick)
	}
}

func (r *admission) isOpen() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.isOpenLocked()
}

func (r *admission) isOpenLocked() bool {
	if r.isCrowded != nil && r.isCrowded() {
		r.crowded = time.Now()
	}
	isTight := time.Since(r.crowded) < settling || time.Since(r.crowded) < cautious && time.Since(r.admitted) < settling
	return r.starting == 0 || !isTight
}
