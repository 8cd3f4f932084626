package group

import (
	"math"
	"time"
)

// An offset expires only if its commit had a retention time, and only while its group has no members. Kafka looks for such offsets
// in its periodic cleanup, which may come at any moment. So that a test shows the loss, it also comes when the last member leaves,
// and before the first one joins.

// expiry returns storedOffset.expires for a commit.
func expiry(now int64, retentionMillis *int64) int64 {
	if retentionMillis == nil {
		return 0
	}
	return now + min(max(*retentionMillis, 0), math.MaxInt64-now)
}

// ExpireOffsets deletes the offsets that the next cleanup would delete.
func (c *Coordinator) ExpireOffsets() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.expireAllLocked()
}

func (c *Coordinator) expireAllLocked() {
	for id := range c.groups {
		c.expireLocked(id)
	}
}

func (c *Coordinator) expireLocked(id string) {
	g := c.groups[id]
	if g == nil || g.state() != Empty {
		return
	}
	now := time.Now().UnixMilli()
	for topic, partitions := range g.offsets {
		for number, o := range partitions {
			p := Partition{topic, number}
			if isDue := o.expires != 0 && o.expires <= now; isDue && !g.hasPending(p) {
				c.deleteOffsetLocked(g, p)
			}
		}
	}
}
