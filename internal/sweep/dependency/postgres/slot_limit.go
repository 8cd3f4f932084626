package postgres

import (
	"context"
	"strconv"
	"sync"
	"time"
)

// This file keeps the runs at a time within the replication slots that the server has free.

// slotInterval is the time between two looks of a run that waits for slots.
const slotInterval = 100 * time.Millisecond

// A slotLimit counts the clones that may use slots.
type slotLimit struct {
	mu     sync.Mutex
	clones int // that are not released yet
	perRun int // the most slots that one of them has had
	free   int // for all of them, at the last look
}

// slotCountQuery returns how many slots the clones of a Source can have together, and the most that one has. A slot needs a sender, too.
const slotCountQuery = `
WITH own AS (SELECT count(*) AS n FROM pg_replication_slots WHERE starts_with(database, $1) GROUP BY database)
SELECT least(current_setting('max_replication_slots')::int, nullif(current_setting('max_wal_senders')::int, 0))
	- (SELECT count(*) FROM pg_replication_slots) + coalesce(sum(n), 0), coalesce(max(n), 0) FROM own`

// countSlotsLocked keeps the last counts if the server does not respond.
func (s *Source) countSlotsLocked(ctx context.Context) {
	rows, err := query(ctx, s.conn, slotCountQuery, s.id+"_")
	if err != nil {
		return
	}
	free, _ := strconv.Atoi(rows[0][0])
	most, _ := strconv.Atoi(rows[0][1])
	s.slots.mu.Lock()
	defer s.slots.mu.Unlock()
	s.slots.free, s.slots.perRun = free, max(s.slots.perRun, most)
}

// MaxClones implements database.Limited.
func (s *Source) MaxClones() int {
	s.slots.mu.Lock()
	defer s.slots.mu.Unlock()
	return s.slots.maxClonesLocked()
}

func (l *slotLimit) maxClonesLocked() int {
	if l.perRun == 0 {
		return 0
	}
	return max(1, l.free/l.perRun)
}

// awaitSlots waits until the server has slots for one more clone. The caller has to call slotLimit.leave unless there is an error.
func (s *Source) awaitSlots(ctx context.Context) error {
	for {
		s.creating.Lock()
		s.countSlotsLocked(ctx)
		s.creating.Unlock()
		hasEntered := s.slots.enter()
		if hasEntered {
			return nil
		}
		select {
		case <-time.After(slotInterval):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// enter counts one more clone, and reports whether there is room for it.
func (l *slotLimit) enter() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if limit := l.maxClonesLocked(); limit > 0 && l.clones >= limit {
		return false
	}
	l.clones++
	return true
}

// leave counts one clone less. slots is how many it has used.
func (l *slotLimit) leave(slots int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.clones, l.perRun = l.clones-1, max(l.perRun, slots)
}
