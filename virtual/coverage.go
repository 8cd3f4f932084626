package virtual

import (
	"sync/atomic"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/verdict"
)

// A coverage notes whether the cells of a sweep have tested anything. It is safe for concurrent use.
type coverage struct{ hasReached, hasMissed atomic.Bool }

func (r *result) isReached() bool { return !r.reaction.FiredAt.IsZero() && !r.reaction.AwaitsRefresh }

func (c *coverage) add(played cell.Cell, r *result, s *settings) {
	if r.isReached() {
		c.hasReached.Store(true)
	} else if !s.Allows(played, cell.NotReached, &r.verdict) {
		c.hasMissed.Store(true)
	}
}

// check fails a test in which cells have run, and no fault has happened.
func (c *coverage) check(t *testing.T) {
	t.Helper()
	if c.hasMissed.Load() && !c.hasReached.Load() {
		t.Errorf("fencepost: %s: no fault happened, so the sweep has tested nothing; select more cells, or send the same requests in every call", verdict.ResultUndecided.Word())
	}
}
