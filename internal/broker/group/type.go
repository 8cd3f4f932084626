package group

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
)

// A Type is the protocol of a group. In all but Classic the coordinator assigns, see consumerGroup.
type Type uint8

// The types of groups.
const (
	Classic  Type = iota
	Consumer      // KIP-848
	Share         // KIP-932
	Streams       // KIP-1071
)

// String returns the name that Kafka's responses use.
func (t Type) String() string { return [...]string{"classic", "consumer", "share", "streams"}[t] }

func (g *group) kind() Type {
	if g.consumer == nil {
		return Classic
	}
	return g.consumer.kind
}

// Check returns GROUP_ID_NOT_FOUND with Kafka's text unless there is a group of this type.
func (c *Coordinator) Check(id string, want Type) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.checkLocked(id, want)
}

func (c *Coordinator) checkLocked(id string, want Type) error {
	switch g := c.groups[id]; {
	case g == nil:
		return errorf(kerr.GroupIDNotFound, "Group %s not found.", id)
	case g.kind() != want:
		return errorf(kerr.GroupIDNotFound, "Group %s is not a %s group.", id, want)
	}
	return nil
}

// heartbeatGroupLocked returns the group of a heartbeat. If a member joins, it creates the group, or converts a classic one.
func (c *Coordinator) heartbeatGroupLocked(kind Type, r *ConsumerHeartbeatRequest) (*consumerGroup, error) {
	g := c.groups[r.Group]
	switch name := kind.String(); {
	case g == nil && r.Epoch > joinEpoch:
		return nil, errorf(kerr.GroupIDNotFound, "%s group %s not found.", strings.ToUpper(name[:1])+name[1:], r.Group)
	case r.Epoch != joinEpoch:
	case g == nil:
		if err := c.createAsLocked(r.Group, kind); err != nil {
			return nil, err
		}
	case g.classic != nil && (kind == Consumer || kind == Streams && g.state() == Empty) && g.upgrade(r.Topics):
		g.consumer.kind = kind
	}
	if err := c.checkLocked(r.Group, kind); err != nil {
		return nil, err
	}
	consumer := c.groups[r.Group].consumer
	consumer.sessionTimeout = r.SessionTimeout
	return consumer, nil
}

// createAsLocked creates a group that does not exist. Its type is not Classic.
func (c *Coordinator) createAsLocked(id string, kind Type) error {
	g, err := c.createLocked(id)
	if err == nil {
		g.classic, g.consumer = nil, newConsumerGroup(c, g)
		g.consumer.kind = kind
	}
	return err
}
