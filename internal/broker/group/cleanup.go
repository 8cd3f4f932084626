package group

import "time"

// As in Kafka, a periodic cleanup deletes the groups that have neither members nor offsets. So a group that has just become
// empty can still be listed and described. The cleanup also runs when a new group would exceed maxGroups.

// cleanupInterval is the default of Kafka's offsets.retention.check.interval.ms.
const cleanupInterval = 10 * time.Minute

// scheduleCleanupLocked lets the cleanup run periodically while there are groups.
func (c *Coordinator) scheduleCleanupLocked() {
	if c.cleanup.running != nil || len(c.groups) == 0 {
		return
	}
	c.startTimerLocked(&c.cleanup, cleanupInterval, func() {
		c.cleanup.stop()
		c.expireAllLocked()
		c.deleteUnusedLocked()
		c.scheduleCleanupLocked()
	})
}

// Close stops the cleanup. It must be called after the last request.
func (c *Coordinator) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cleanup.stop()
}

func (c *Coordinator) deleteUnusedLocked() {
	for _, g := range c.groups {
		if g.isUnused() {
			c.deleteLocked(g)
		}
	}
}

func (g *group) isUnused() bool {
	if len(g.offsets) > 0 || len(g.pending) > 0 {
		return false
	}
	if g.kind() == Share {
		return false // Kafka never expires one (KAFKA-19016), and package share has its offsets
	}
	if g.classic != nil && len(g.classic.pendingIDs) > 0 {
		return false // a client is about to join with its new member id
	}
	return g.state() == Empty
}
