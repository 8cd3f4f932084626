package group

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A Snapshot is a group of any type at one moment. It has more than Kafka's responses, such as the generation of a classic group.
type Snapshot struct {
	State   State
	Epoch   int32 // or the generation
	Members []MemberSnapshot
	Offsets []OffsetSnapshot
}

// A MemberSnapshot is a member in a Snapshot.
type MemberSnapshot struct {
	MemberID         string
	InstanceID       *string
	ClientID         string
	ClientHost       string
	SubscribedTopics []string
	Assignment       map[string][]int32
}

// An OffsetSnapshot is a committed offset with the time of its request.
type OffsetSnapshot struct {
	PartitionOffset
	Committed time.Time
}

// Snapshot returns a copy of a group, or nil if there is none.
func (c *Coordinator) Snapshot(id string) *Snapshot {
	c.mu.Lock()
	defer c.mu.Unlock()
	g := c.groups[id]
	if g == nil {
		return nil
	}
	s := &Snapshot{State: g.state()}
	if g.classic != nil {
		s.Epoch = g.classic.generation
		for _, m := range g.classic.members {
			s.Members = append(s.Members, m.snapshot())
		}
	} else {
		s.Epoch, s.Members = g.consumer.epoch, g.consumer.memberSnapshots()
	}
	for i, m := range s.Members {
		if m.InstanceID != nil {
			s.Members[i].InstanceID = new(*m.InstanceID)
		}
	}
	for topic, partitions := range g.offsets {
		for n, o := range partitions {
			s.Offsets = append(s.Offsets, OffsetSnapshot{PartitionOffset{Partition{topic, n}, o.CommittedOffset}, time.UnixMilli(o.committed)})
		}
	}
	return s
}

// snapshot has no topics and partitions for a member that is no consumer, such as a worker of Kafka Connect.
func (m *classicMember) snapshot() MemberSnapshot {
	s := MemberSnapshot{MemberID: m.id, InstanceID: m.instanceID, ClientID: m.clientID, ClientHost: m.clientHost, Assignment: map[string][]int32{}}
	if len(m.protocols) > 0 {
		s.SubscribedTopics, _ = decodeSubscription(m.protocols[0].Metadata)
	}
	var assignment kmsg.ConsumerMemberAssignment
	if assignment.ReadFrom(m.assignment) == nil {
		for _, t := range assignment.Topics {
			s.Assignment[t.Topic] = t.Partitions
		}
	}
	return s
}

func (g *consumerGroup) memberSnapshots() (all []MemberSnapshot) {
	for _, m := range g.members {
		s := MemberSnapshot{m.id, m.instanceID, m.clientID, m.clientHost, slices.Clone(m.topicNames), map[string][]int32{}}
		for _, t := range m.assigned.byTopic() {
			if name := g.topics.names[t.TopicID]; name != "" { // else it was deleted
				s.Assignment[name] = t.Partitions
			}
		}
		all = append(all, s)
	}
	return all
}
