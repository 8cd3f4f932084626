package group

import (
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/twmb/franz-go/pkg/kerr"
)

// ForceRebalance makes the members of a group rebalance. They learn about it with their next heartbeat.
//
// In the classic protocol they join again. In the consumer protocol Kafka revokes only partitions
// that get another owner, so nothing would happen. Here each member has to revoke all of its own first.
func (c *Coordinator) ForceRebalance(id string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	g := c.groups[id]
	switch {
	case g == nil || g.state() == Empty:
		return errorf(kerr.GroupIDNotFound, "there is no consumer group %q with members%s", id, c.listActiveLocked())
	case g.classic != nil:
		g.classic.rebalance()
	default:
		g.consumer.revokeAll()
	}
	return nil
}

// listActiveLocked lists the groups with members for an error.
func (c *Coordinator) listActiveLocked() string {
	const maxListed = 10
	var ids []string
	for id, g := range c.groups {
		if g.state() != Empty {
			ids = append(ids, text.Printable(id))
		}
	}
	if len(ids) == 0 {
		return ", nor any other"
	}
	slices.Sort(ids)
	return "; there are " + strings.Join(ids[:min(maxListed, len(ids))], ", ")
}

// revokeAll starts an epoch in which each member first revokes its partitions. Members of the classic protocol
// join again instead, because the epoch is new.
func (g *consumerGroup) revokeAll() {
	g.epoch++
	for _, m := range g.members {
		m.revokesAll = m.classic == nil
	}
}
