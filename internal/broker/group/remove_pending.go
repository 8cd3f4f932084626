package group

// RemovePending forgets the clients that got a member id with MEMBER_ID_REQUIRED and have not joined with it, so
// that no rebalance waits for them. No Kafka request lists them.
func (c *Coordinator) RemovePending(id string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if g := c.groups[id]; g != nil && g.classic != nil {
		g.classic.removePendingIDs()
		g.classic.completeIfAllJoined()
	}
}
