package dependency

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/rediscopy"
)

// This file ends the leases in Redis whose holder is gone, because they may hold for longer than a run lasts. A mark against duplicates
// looks the same, so a key ends only if one process keeps asking for it, commits nothing, and nobody renews it.
// A program that waits for a message instead, as Redisson does, needs a short time to live.

const (
	minAsks     = 3
	maxWatched  = 100_000                // keys
	renewalSlop = 500 * time.Millisecond // by which two readings of one expiry may differ
)

// minAskTime leaves a program the time to give up, and to skip its record. Tests shorten it.
var minAskTime = 8 * time.Second

type watchedKey struct {
	writers  []int // the instances
	isOrphan bool  // a writer has died, or has not got its response

	asks        int // since the last progress
	first, last time.Time
	expiry      time.Time // as it was soon after the first ask
}

type leaseWatch struct {
	mu      sync.Mutex
	keys    map[rediscopy.Key]*watchedKey
	asked   map[rediscopy.Key]*watchedKey // the orphans among them that have asks
	commits int
}

func (w *leaseWatch) ask(c *Call) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.keys == nil {
		w.keys, w.asked = map[rediscopy.Key]*watchedKey{}, map[rediscopy.Key]*watchedKey{}
	}
	for _, key := range c.keys {
		k := w.keys[key]
		if k == nil && (!c.Writes || len(w.keys) == maxWatched) {
			continue
		} else if k == nil {
			k = &watchedKey{}
			w.keys[key] = k
		}
		if c.Writes && !slices.Contains(k.writers, c.Instance) {
			k.writers = append(k.writers, c.Instance)
		}
		if k.isOrphan && w.asked[key] == nil {
			w.asked[key], k.asks, k.first, k.expiry = k, 0, time.Now(), time.Time{}
		}
		k.asks, k.last = k.asks+1, time.Now()
	}
}

// orphan marks the keys of a write whose response is lost.
func (w *leaseWatch) orphan(keys []rediscopy.Key) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, key := range keys {
		if k := w.keys[key]; k != nil {
			k.isOrphan = true
		}
	}
}

// Bury states that the process of an instance has ended.
func (p *Proxy) Bury(instance int) {
	own := p.redisOf()
	if own == nil {
		return
	}
	own.leases.mu.Lock()
	defer own.leases.mu.Unlock()
	clear(own.leases.asked) // a program that keeps crashing asks for its marks at each start
	for _, k := range own.leases.keys {
		k.isOrphan = k.isOrphan || slices.Contains(k.writers, instance)
	}
}

// EndLeases deletes the keys of Redis for which the program waits in vain, and returns their names. commits changes with each progress.
func (p *Proxy) EndLeases(ctx context.Context, commits int) (ended []string) {
	own := p.redisOf()
	if own == nil {
		return nil
	}
	w := &own.leases
	w.mu.Lock()
	defer w.mu.Unlock()
	if commits != w.commits {
		w.commits = commits
		clear(w.asked)
	}
	for key, k := range w.asked {
		isDue := k.asks >= minAsks && k.last.Sub(k.first) >= minAskTime
		if k.asks < 2 || !isDue && !k.expiry.IsZero() {
			continue
		}
		switch expiry := own.Expiry(ctx, key); {
		case expiry.IsZero() || !k.expiry.IsZero() && expiry.Sub(k.expiry).Abs() > renewalSlop:
			delete(w.asked, key)
		case k.expiry.IsZero():
			k.expiry, k.first = expiry, time.Now()
		case own.Delete(ctx, key):
			ended, k.isOrphan, k.writers = append(ended, key.Name), false, nil
			delete(w.asked, key)
		}
	}
	return ended
}
